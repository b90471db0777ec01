/**
 * Calls a function for each record of a batch, and keeps the order within a key. Different keys run
 * in parallel, and records of one key run one after the other. If a record fails, later records of
 * its key are held back until it has been sent again. Records without a key are ordered within
 * their partition, as in the lanes of a stage. A function that never waits gets all records in the
 * order of their batch.
 */
import { systemClock } from "../base/clock.ts";
import { invalidArgument } from "../base/errors.ts";
import type { CallContext } from "../net/rpc/handler.ts";
import type { Record } from "../../proto/messages/common.ts";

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
  const isKeyed = order === "key" && acceptsNotTried;
  const lines = isKeyed ? records.map(lineOf) : records.map((_, at) => at);
  const { signal, timeLeftMs = Infinity } = call;
  const startMs = systemClock.monotonicMs();
  const isLate = (): boolean =>
    acceptsNotTried && systemClock.monotonicMs() - startMs > timeLeftMs / 2;
  const held = new Set<Line>();
  let thrown: { readonly error: unknown } | undefined;
  const attempt = async (at: number): Promise<void> => {
    if (thrown || signal.aborted || held.has(lines[at]!)) return;
    // At least one record is tried. Otherwise a slow one never would be.
    if (at > 0 && isLate()) return;
    try {
      const result = results[at] = await work(records[at]!);
      if (isKeyed && isOpen(result)) held.add(lines[at]!);
    } catch (error) {
      thrown ??= { error };
    }
  };
  const { from, waiting } = isKeyed
    ? await untilOneWaits(records.length, attempt)
    : { from: 0, waiting: undefined };
  const groups = groupsOf(lines, from);
  let next = 0;
  const worker = async (): Promise<void> => {
    while (next < groups.length) {
      for (const at of groups[next++]!) {
        await (at === from && waiting || attempt(at));
      }
    }
  };
  await Promise.all(
    Array.from({ length: Math.min(concurrency, groups.length) }, worker),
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

export function orderOption(order: unknown): RecordOrder {
  if (order === undefined || order === "key") return "key";
  if (order === "none") return "none";
  throw invalidArgument("order", 'must be "key" or "none"', order);
}

/** The records of a line run one after the other. */
type Line = string | number;

/**
 * Attempts the records one after the other, until one takes longer than this turn of the event loop.
 * Resolves with its index and its attempt, or with `count` if none did.
 */
async function untilOneWaits(
  count: number,
  attempt: (at: number) => Promise<void>,
): Promise<{ from: number; waiting: Promise<void> | undefined }> {
  let from = 0;
  let waiting: Promise<void> | undefined;
  let isTurnOver = false;
  const { promise, resolve } = Promise.withResolvers<void>();
  const turn = setImmediate(() => {
    isTurnOver = true;
    resolve();
  });
  const attemptAll = async (): Promise<void> => {
    for (; from < count; from++) {
      await (waiting = attempt(from));
      if (isTurnOver) return;
    }
    clearImmediate(turn);
  };
  await Promise.race([attemptAll(), promise]);
  return { from, waiting };
}

/** Groups the indexes from `from` on by their line, in the order of each line's first record. */
function groupsOf(
  lines: readonly Line[],
  from: number,
): readonly (readonly number[])[] {
  const groups = new Map<Line, number[]>();
  for (let at = from; at < lines.length; at++) {
    const group = groups.get(lines[at]!);
    if (group) group.push(at);
    else groups.set(lines[at]!, [at]);
  }
  return [...groups.values()];
}

/** Converts bytes to a string, one character per byte, so that any key can be a map key. */
const latin1 = new TextDecoder("latin1");

function lineOf({ key, id }: Record): string {
  return key.length > 0
    ? `key ${latin1.decode(key)}`
    : `${id?.partition} ${id?.sourceId}`;
}
