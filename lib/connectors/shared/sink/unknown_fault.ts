/** A failed write for which the driver cannot tell whether a record or the server is at fault. */
import { Code, ConveyorError, hasCode } from "../../../base/errors.ts";
import type { Writer } from "../contract/contract.ts";
import { unchangedRetriesMax } from "./limits.ts";

/** With this code the stage halves the batch until one record fails alone. `on_error` decides about that record. */
export const unknownFault = Code.Aborted;

/**
 * For a server that knows a repeated batch, but not its halves. A batch that failed or timed out may
 * be stored. So the stage first sends it again unchanged, and halves it only if that fails too.
 */
export function repeatingBeforeHalving(
  write: Writer["write"],
): Writer["write"] {
  let failuresInARow = 0;
  return async (batch, call) => {
    try {
      const failures = await write(batch, call);
      failuresInARow = 0;
      return failures;
    } catch (error) {
      const isHalved = batch.count > 1 &&
        hasCode(error, unknownFault, Code.DeadlineExceeded);
      if (!isHalved || ++failuresInARow > unchangedRetriesMax) throw error;
      throw new ConveyorError(Code.Unavailable, error.message);
    }
  };
}

/** True if the server is away or slow, so that waiting can help. */
export function isOutage(error: unknown): boolean {
  return hasCode(error, Code.Unavailable, Code.DeadlineExceeded);
}
