/** Limits the time in which a pull that no longer reads may finish its records. */
import { log } from "../../base/log.ts";
import type { Scheduler } from "../../base/scheduler.ts";
import { pullLeaveMs } from "../limits.ts";
import type { SourcePull } from "./source_pull.ts";

/**
 * Closes the pull after `timeoutMs`. Returns the function that cancels this.
 *
 * While `isEdited` is true, a new version of the source reads the same partition next. It would read the records in
 * flight again under new numbers. They stay in the flow anyway, so the pull waits for them however long they take.
 */
export function closeLatePull(
  pull: SourcePull,
  timeoutMs: number,
  scheduler: Scheduler,
  isEdited: () => boolean,
): () => void {
  const { sourceId: source, partition } = pull.target;
  let isLogged = false;
  const closeAfter = (ms: number): () => void => {
    // The pull also needs time to save its cursor after its last record.
    const { hasRecords } = pull;
    return scheduler.after(ms, () => {
      if (!hasRecords || !isEdited()) return void pull.close();
      cancel = closeAfter(pullLeaveMs);
      if (isLogged) return;
      isLogged = true;
      log.warn("Edited source waits for its records in flight", {
        source,
        partition,
      });
    });
  };
  let cancel = closeAfter(Math.max(timeoutMs, pullLeaveMs));
  return () => cancel();
}
