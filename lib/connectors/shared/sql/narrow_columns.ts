/**
 * Finds the changes of a database that a table must not refuse for good. The source has stored such a row, so a column
 * that is too narrow or NOT NULL is a fault of the table. Later changes would pass a dead letter, and its replay would
 * restore old values.
 */
import { Code, ConveyorError } from "../../../base/errors.ts";
import type { StageContext } from "../contract/contract.ts";
import { unknownFault } from "../sink/unknown_fault.ts";
import type { TableOptions } from "./options.ts";

class NarrowColumn extends ConveyorError {}

/** The refusal of a row. `isOfColumn` is true if the type of a column or its NOT NULL is the reason. */
export function valueRefusal(
  message: string,
  isOfColumn: boolean,
): ConveyorError {
  const Refusal = isOfColumn ? NarrowColumn : ConveyorError;
  return new Refusal(Code.InvalidArgument, message);
}

/** True if changes of a database replace the table's rows. With `version`, a replay restores no old values. */
export async function followsChanges(
  { on_conflict, version }: TableOptions,
  { feeders }: StageContext,
): Promise<boolean> {
  return on_conflict === "update" && !version &&
    await feeders?.() === "changes";
}

/** The error to throw for a refused change. Undefined if it may become a dead letter. */
export function refusedChange(refusal: Error): Error | undefined {
  if (!(refusal instanceof NarrowColumn)) return undefined;
  return new ConveyorError(
    unknownFault,
    `Later changes wait until the table takes this row, so let its column hold the source's values: ${refusal.message}`,
  );
}
