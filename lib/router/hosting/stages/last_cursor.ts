/**
 * Stores the cursor of an ended read through a stall or an election. The Worker forgets that cursor when its driver
 * closes, as after a pause or an edit, and the next read would repeat settled records.
 *
 * The pull lasts meanwhile, so this router still holds the partition, and its next pull waits. Each save is a usual
 * one, which yields to a reset, a restore and a later read.
 */
import { abortable } from "../../../base/abortable.ts";
import { systemClock } from "../../../base/clock.ts";
import { log } from "../../../base/log.ts";
import { inTime, pause } from "../../../base/pause.ts";
import type { ReadRequest } from "../../../core/pull/local_source.ts";
import { cursorSaveMs } from "../../../sdk/cursors/limits.ts";

/** Time for further saves of the last cursor. Then the router logs a warning, and the next read can repeat records. */
const lastCursorMs = 30_000;

/** `saveAgain` resolves with true while the cursor is not stored. `closing` aborts when the router must leave the partition. Never rejects. */
export async function storeLastCursor(
  { sourceId, partition }: Pick<ReadRequest, "sourceId" | "partition">,
  saveAgain: () => Promise<boolean>,
  closing: AbortSignal,
): Promise<void> {
  const endMs = systemClock.monotonicMs() + lastCursorMs;
  const leftMs = () => endMs - systemClock.monotonicMs();
  let isUnsaved = false;
  while (!closing.aborted && leftMs() > 0) {
    const answer = abortable(saveAgain(), closing).catch(() => undefined);
    const isSaving = await inTime(leftMs(), answer);
    if (isSaving === false) return;
    if (isSaving === undefined) break;
    isUnsaved = true;
    await pause(cursorSaveMs, closing);
  }
  if (!isUnsaved) return;
  log.warn("Last cursor not stored: the next read can repeat records", {
    source: sourceId,
    partition,
  });
}
