/** Runs the periodic checks of a flow: stuck pipelines, reset and fresh partitions, expired credit, and new room. */
import { onBeat } from "../../../base/scheduler.ts";
import { housekeepingMs } from "../../limits.ts";
import type { SessionHost } from "../admission/session_host.ts";
import type { SourceSession } from "../admission/source_session.ts";
import { endCrossedWaits } from "../pipelines/crossed_waits.ts";

/** Returns a function that stops the checks. */
export function startHousekeeping(
  { context, sources, pipelines, crowding }: SessionHost,
  sessions: ReadonlySet<SourceSession>,
): () => void {
  const tickLater = (): () => void =>
    onBeat(context.ports.scheduler).after(housekeepingMs, () => {
      pipelines.checkProgress();
      sources.closeResets();
      sources.forgetFresh();
      crowding.look();
      const { usedRuns } = pipelines;
      endCrossedWaits(usedRuns, context.tracker);
      for (const { stages } of usedRuns) {
        for (const stage of stages) {
          if (stage.room.lacksOutputRoom) stage.wake();
        }
      }
      context.flushAcks();
      for (const session of sessions) session.update();
      cancelTick = tickLater();
    });
  let cancelTick = tickLater();
  return () => cancelTick();
}
