/** The events of a read that repeats settled records for a repair. */
import { Code, ConveyorError, hasCode, messageOf } from "../../base/errors.ts";
import type { Reader, ReadEvent, ReadStart } from "../contract.ts";

/**
 * Ends at the `stored` cursor, or at the present end of the source if that cursor does not come again. Throws DataLoss
 * if the source no longer has the records.
 */
export async function* rereadEvents(
  reader: Reader,
  start: ReadStart,
  stored: string | undefined,
): AsyncGenerator<ReadEvent> {
  try {
    for await (
      const event of start.cursor === stored
        ? []
        : reader.read({ ...start, isReread: true })
    ) {
      if (event.kind === "gap") throw new Error(event.what);
      const isLast = passes(event, stored);
      yield event;
      if (event.kind === "end") return;
      if (isLast) break;
    }
  } catch (error) {
    if (hasCode(error, Code.Unavailable)) throw error;
    throw new ConveyorError(Code.DataLoss, messageOf(error));
  }
  yield { kind: "end" };
}

function passes(event: ReadEvent, cursor: string | undefined): boolean {
  if (event.kind === "progress") return event.cursor === cursor;
  if (event.kind !== "records") return false;
  for (let i = 0; i < event.batch.count; i++) {
    if (event.cursorAfter(i) === cursor) return true;
  }
  return false;
}
