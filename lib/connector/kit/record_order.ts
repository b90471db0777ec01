/**
 * Calls a function for each record of a batch, and keeps the order within a key. Different keys run
 * in parallel, and records of one key run one after the other. If a record fails, later records of
 * its key are held back until it has been sent again. Records without a key are ordered within
 * their partition, as in the lanes of a stage.
 */
import { systemClock } from "../../base/clock.ts";
import { Code, ConveyorError, invalidArgument } from "../../base/errors.ts";
import type { CallContext } from "../../net/rpc/handler.ts";
import type { Record } from "../../../proto/messages/common.ts";

/**
 * What to order by: "key" runs records of one key one after the other, "none" runs all in parallel.
 */
export type RecordOrder = "key" | "none";

/**
 * Result for a record that a batch function has held back because an earlier record of its key
 * failed. The router sends both again in order, and counts no attempt for this one.
 */
export const notTried: unique symbol = Symbol("not tried");

/** Error of a held-back record for routers that do not know `notTried`. */
export const heldBack: Error = new Error(
  "not tried, since an earlier record of the same key failed",
);

/** Options of `inOrder`. */
export interface BatchWork {
  /** Largest number of records processed at the same time. */
  readonly concurrency: number;
  readonly order: RecordOrder;
  /**
   * Whether the caller understands results that say "not tried". If not, every record needs a real
   * result.
   */
  readonly acceptsNotTried: boolean;
  readonly call: Pick<CallContext, "signal" | "timeLeftMs">;
}

/**
 * Calls `work` for each record and resolves with the results, in the order of `records`. The result
 * of a record that was not tried is undefined. `isOpen` says whether the record of a result will be
 * sent again: then later ones of its key must wait.
 *
 * If `work` throws, or half of the caller's time is over, no further record is started. If the
 * caller understands "not tried", the results so far are returned, so no work is repeated.
 * Otherwise the promise rejects with the thrown error.
 */
export async function workInOrder<R>(
  records: readonly Record[],
  { concurrency, order, acceptsNotTried, call }: BatchWork,
  work: (record: Record) => Promise<R>,
  isOpen: (result: R) => boolean,
): Promise<(R | undefined)[]> {
  const results = new Array<R | undefined>(records.length).fill(undefined);
  // Records can be held back only if the caller understands "not tried".
  const lines = order === "key" && acceptsNotTried
    ? linesOf(records)
    : records.map((_, at) => [at]);
  const { signal, timeLeftMs = Infinity } = call;
  const startMs = systemClock.monotonicMs();
  const isLate = (): boolean =>
    acceptsNotTried && systemClock.monotonicMs() - startMs > timeLeftMs / 2;
  let next = 0;
  let begun = 0;
  let thrown: { readonly error: unknown } | undefined;
  const worker = async (): Promise<void> => {
    while (next < lines.length) {
      for (const at of lines[next++]!) {
        // At least one record is tried. Otherwise a slow one never would be.
        if (thrown || signal.aborted || begun++ > 0 && isLate()) return;
        try {
          const result = await work(records[at]!);
          results[at] = result;
          if (acceptsNotTried && isOpen(result)) break;
        } catch (error) {
          thrown ??= { error };
        }
      }
    }
  };
  await Promise.all(
    Array.from({ length: Math.min(concurrency, lines.length) }, worker),
  );
  const isOfUse = acceptsNotTried &&
    results.some((result) => result !== undefined);
  if (thrown && !isOfUse) throw thrown.error;
  return results;
}

/** Orders the work of a stream. Records of a key run one after the other, even if one fails. */
export class KeyedWork {
  readonly #order: RecordOrder;
  readonly #last: Map<string, Promise<unknown>> = new Map();

  constructor(order: RecordOrder) {
    this.#order = order;
  }

  /** Calls `work` for `record` after the earlier records of its key. */
  run<R>(record: Record, work: () => Promise<R>): Promise<R> {
    if (this.#order === "none") return work();
    const line = lineOf(record);
    const before = this.#last.get(line);
    const result = before === undefined ? work() : before.then(work, work);
    this.#last.set(line, result);
    const forget = (): void => {
      if (this.#last.get(line) === result) this.#last.delete(line);
    };
    result.then(forget, forget);
    return result;
  }
}

/** Whether the error means that the service cannot work now, so that no record is to blame. */
export function isOutage(error: unknown): boolean {
  return error instanceof ConveyorError && error.code === Code.Unavailable;
}

export function orderOption(order: unknown): RecordOrder {
  if (order === undefined || order === "key") return "key";
  if (order === "none") return "none";
  throw invalidArgument("order", 'must be "key" or "none"', order);
}

/** Groups the indexes of records by key, under the index of the first record. */
function linesOf(records: readonly Record[]): readonly (readonly number[])[] {
  const lines = new Map<string, number[]>();
  for (const [at, record] of records.entries()) {
    const name = lineOf(record);
    const line = lines.get(name);
    if (line) line.push(at);
    else lines.set(name, [at]);
  }
  return [...lines.values()];
}

/** Converts bytes to a string, one character per byte, so that any key can be a map key. */
const latin1 = new TextDecoder("latin1");

function lineOf({ key, id }: Record): string {
  return key.length > 0
    ? `key ${latin1.decode(key)}`
    : `${id?.partition} ${id?.sourceId}`;
}
