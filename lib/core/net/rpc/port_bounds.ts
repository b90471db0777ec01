/** What a port of a router, a sidecar or a connector can hold under a memory limit. */
import { systemClock } from "../../../base/clock.ts";
import type { HttpBounds } from "../../../base/http_crowd.ts";
import type { Log } from "../../../base/log.ts";
import { memoryBounds } from "../../../base/memory_limit.ts";
import type { PortBounds } from "../http2/server.ts";
import { tlsConnectionWeight, urgentReserveShare } from "../limits.ts";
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
  const refused = refusalNotes(log);
  return {
    heldBytesMax: waitingBytes,
    crowd: { connectionsMax: connections, isUrgent, refused },
  };
}

/** Undefined without a memory limit. Idle connections and open requests each get half of a port's connections. */
export function httpBounds(
  log: Log,
  hasTls: boolean,
  isUrgent: (path: string) => boolean = () => false,
): HttpBounds | undefined {
  const { connections } = memoryBounds();
  if (connections === Infinity) return undefined;
  const weight = hasTls ? tlsConnectionWeight : 1;
  const clientsMax = Math.ceil(connections / 2 / weight);
  const reserve = clientsMax * urgentReserveShare;
  return { clientsMax, reserve, isUrgent, refused: refusalNotes(log) };
}

function refusalNotes(log: Log): (reason: string) => void {
  const warnings = new RareWarnings(systemClock, log);
  return (reason) => {
    latest = { reason, atMs: systemClock.monotonicMs() };
    warnings.warn("Clients refused", { reason });
  };
}
