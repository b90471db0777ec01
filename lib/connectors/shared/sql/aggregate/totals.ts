// Pure: no I/O, no clock, no randomness.
/**
 * The totals of one row, and their stored form in `_conveyor_state`.
 *
 * With `{ mean: avg(json.total), orders: count }`, the totals 2, 0.5 and null give the state `[[2,"2.5"],[3],MARK]`.
 * Each value has the number of its inputs, and their sum, minimum or maximum. The columns get 1.25 and 3.
 * A write goes on from the state, so a column that rounds causes no drift.
 */
import {
  averageOf,
  type Decimal,
  decimalOf,
  decimalText,
  isBelow,
  sumOf,
} from "./decimal.ts";
import type { Value } from "./options.ts";

/** What one record gives to one value. A count gets true, and undefined is SQL's NULL. */
export type Input = Decimal | true | undefined;

type StoredTotal = readonly [count: number, result?: string];

interface Total {
  readonly kind: Value["kind"];
  count: number;
  result: Decimal | undefined;
}

export class Totals {
  readonly #totals: readonly Total[];

  constructor(values: readonly Value[]) {
    this.#totals = values.map(({ kind }) => ({
      kind,
      count: 0,
      result: undefined,
    }));
  }

  add(inputs: readonly Input[]): void {
    for (let at = 0; at < inputs.length; at++) {
      const input = inputs[at], total = this.#totals[at]!;
      if (input === undefined) continue;
      total.count++;
      if (input !== true) total.result = joined(total, input);
    }
  }

  /** The next state of a row, and the text of each value's column. `mark` is the `tableMark`. */
  addedTo(
    mark: string,
    state = "[]",
  ): { state: string; values: (string | null)[] } {
    const before: readonly StoredTotal[] = JSON.parse(state);
    const stored = this.#totals.map((total, at): StoredTotal => {
      const [counted, text] = before[at] ?? [0], count = counted + total.count;
      const result = text === undefined
        ? total.result
        : joined(total, decimalOf(text, Infinity)!);
      return result ? [count, decimalText(result)] : [count];
    });
    const values = stored.map(([count, text], at) => {
      const { kind } = this.#totals[at]!;
      if (kind === "count") return `${count}`;
      if (kind !== "avg" || text === undefined) return text ?? null;
      // The text has no trailing zeros, so the digits do not depend on the borders of batches.
      return decimalText(averageOf(decimalOf(text, Infinity)!, count));
    });
    return { state: JSON.stringify([...stored, mark]), values };
  }
}

function joined({ kind, result }: Total, input: Decimal): Decimal {
  if (result === undefined) return input;
  if (kind === "min") return isBelow(input, result) ? input : result;
  if (kind === "max") return isBelow(result, input) ? input : result;
  return sumOf(result, input);
}
