/** The events of a read that repeats settled records for a repair. */
import { asConveyorError, Code, ConveyorError } from "../../../base/errors.ts";
import { isTransient } from "../../../base/retry.ts";
import type {
  Reader,
  ReadStart,
  SourceEvent,
} from "../../../connectors/shared/contract/contract.ts";

/**
 * Ends at the `stored` cursor, or at the present end of the source if that cursor does not come again. Throws DataLoss
 * if the source no longer has the records. If its reader stops early, no `end` comes.
 */
export async function* rereadEvents(
  reader: Reader,
  start: ReadStart,
  stored: string | undefined,
): AsyncGenerator<SourceEvent> {
  if (start.cursor === stored) return yield { kind: "end" };
  try {
    for await (const event of reader.read({ ...start, isReread: true })) {
      if (event.kind === "gap") throw new Error(event.what);
      const isLast = passes(event, stored);
      yield event;
      if (event.kind === "end") return;
      if (isLast) return yield { kind: "end" };
    }
  } catch (error) {
    const { code, message } = asConveyorError(error);
    throw isTransient(code) ? error : new ConveyorError(Code.DataLoss, message);
  }
}

function passes(event: SourceEvent, cursor: string | undefined): boolean {
  if (event.kind === "progress") return event.cursor === cursor;
  if (event.kind !== "records") return false;
  for (let i = 0; i < event.batch.count; i++) {
    if (event.cursorAfter(i) === cursor) return true;
  }
  return false;
}
