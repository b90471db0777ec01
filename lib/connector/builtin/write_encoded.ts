/** Writes the records of a batch that can be encoded, and refuses the others one by one. */
import type { Record } from "../../../proto/messages/common.ts";
import { Code, ConveyorError, messageOf } from "../../base/errors.ts";
import type { notTried } from "../kit/record_order.ts";

type Results = readonly (Error | typeof notTried | undefined)[];

/**
 * `write` gets the items with their records, and may return a result for each. If it throws
 * InvalidArgument for several items, the router sends the batch again in halves.
 */
export async function writeEncoded<Item>(
  records: readonly Record[],
  encode: (record: Record) => Item,
  write: (
    items: readonly Item[],
    records: readonly Record[],
  ) => Promise<Results | void> | void,
): Promise<Results> {
  const items: Item[] = [];
  const refusals = records.map((record) => {
    try {
      items.push(encode(record));
      return undefined;
    } catch (error) {
      return encodingFault(error);
    }
  });
  if (items.length === 0) return refusals;
  let results: Results | void;
  try {
    results = await write(items, records.filter((_, at) => !refusals[at]));
  } catch (error) {
    if (items.length > 1) throw error;
    results = [asRefusal(error)];
  }
  let next = 0;
  return refusals.map((refusal) => refusal ?? results?.[next++]);
}

/** Encoding needs no server, so any error blames the record, even a stack overflow in deep JSON. */
export function encodingFault(error: unknown): ConveyorError {
  return error instanceof ConveyorError ? error : new ConveyorError(
    Code.InvalidArgument,
    `Cannot encode the record: ${messageOf(error)}`,
  );
}

/** Returns an error that blames the record, and throws any other. */
export function asRefusal(error: unknown): ConveyorError {
  if (error instanceof ConveyorError && error.code === Code.InvalidArgument) {
    return error;
  }
  throw error;
}
