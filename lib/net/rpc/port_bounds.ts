/** What a gRPC port of a router, a sidecar or a connector can hold under a memory limit. */
import { systemClock } from "../../base/clock.ts";
import type { Log } from "../../base/log.ts";
import { memoryBounds } from "../../base/memory_limit.ts";
import type { PortBounds } from "../http2/server.ts";
import { RareWarnings } from "../rare_warnings.ts";

export interface PortRefusal {
  readonly reason: string;
  /** By the monotonic clock. */
  readonly atMs: number;
}

let latest: PortRefusal | undefined;

/** When a port of this thread has last refused a connection or a call for their number. */
export function latestPortRefusal(): PortRefusal | undefined {
  return latest;
}

/** Empty without a memory limit. `isUrgent` is as in `CrowdOptions`. */
export function portBounds(
  log: Log,
  isUrgent: (path: string) => boolean = () => false,
): PortBounds {
  const { waitingBytes, connections } = memoryBounds();
  if (connections === Infinity) return {};
  const warnings = new RareWarnings(systemClock, log);
  const refused = (reason: string): void => {
    latest = { reason, atMs: systemClock.monotonicMs() };
    warnings.warn("Clients refused", { reason });
  };
  return {
    heldBytesMax: waitingBytes,
    crowd: { connectionsMax: connections, isUrgent, refused },
  };
}
