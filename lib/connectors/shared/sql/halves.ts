/** A server refuses a statement as a whole. So a batch goes in halves, until the bad row or key fails alone. */
import { systemClock } from "../../../base/clock.ts";
import { Code, ConveyorError } from "../../../base/errors.ts";

/** A call leaves the rest of its batch to the next one. Each of its transactions has ended. */
export class OutOfTime extends ConveyorError {
  constructor() {
    super(Code.Unavailable, "The batch needs more time");
  }
}

/** Returns the result of each half. After `endMs` of the monotonic clock, it leaves the second to the next call. */
export async function inHalves<Item, Result>(
  items: readonly Item[],
  work: (half: readonly Item[]) => Promise<Result>,
  endMs = Infinity,
): Promise<Result[]> {
  const half = items.length >> 1, first = await work(items.slice(0, half));
  // A timeout could cut a COMMIT, and the rows of that transaction would be written again.
  if (systemClock.monotonicMs() > endMs) throw new OutOfTime();
  return [first, await work(items.slice(half))];
}
