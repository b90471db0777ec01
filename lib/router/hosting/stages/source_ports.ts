/** The ports of sources during `apply`: which of them an edit keeps open, and the wait until they take requests. */
import { systemClock } from "../../../base/clock.ts";
import { inTime, pause } from "../../../base/pause.ts";
import { specOf } from "../../../connectors/connectors.ts";
import type { ConnectorSettings } from "../../../core/topology/types.ts";
import type { PortState } from "../worker/worker_calls.ts";

/** How long `apply` waits for the port of a source, and how long if the source has failed to listen. */
const portWaitMs = 7_000;
const portBusyWaitMs = 2_000;
/** The pause between two looks at that port. */
const portLookPauseMs = 10;

/** True if both stages listen in the same way. A reference is compared as text. */
export function haveSamePort(
  before: ConnectorSettings,
  after: ConnectorSettings,
): boolean {
  const { portOptions } = specOf(after) ?? {};
  if (!portOptions || before.name !== after.name) return false;
  const formOf = ({ options }: ConnectorSettings): string => {
    const given = JSON.parse(options || "{}");
    return JSON.stringify([!given.tls, portOptions.map((name) => given[name])]);
  };
  return formOf(before) === formOf(after);
}

/** Resolves with false if the port does not open in time. A busy port gets a moment, because its last source may be closing it. */
export async function untilOpen(
  stateOf: () => Promise<PortState>,
): Promise<boolean> {
  const startMs = systemClock.monotonicMs();
  let state: PortState | undefined;
  for (;;) {
    const waitMs = state === "failed" ? portBusyWaitMs : portWaitMs;
    const leftMs = startMs + waitMs - systemClock.monotonicMs();
    if (leftMs <= 0) return false;
    state = await inTime(leftMs, stateOf());
    if (state === "open") return true;
    await pause(portLookPauseMs);
  }
}
