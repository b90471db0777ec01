/**
 * Calls a function for each record of a batch, and keeps the order within a key. Different keys run
 * in parallel, and records of one key run one after the other. If a record fails, later records of
 * its key are held back until it has been sent again. Records without a key are ordered within
 * their partition, as in the lanes of a stage. A function that never waits gets all records in the
 * order of their batch.
 */
import { systemClock } from "../base/clock.ts";
import { invalidArgument } from "../base/errors.ts";
import { ByteWriter } from "../core/records/byte_writer.ts";
import type { CallContext } from "../core/net/rpc/handler.ts";
import type { Record } from "../../proto/messages/common.ts";

/**
 * What to order by: "key" runs records of one key one after the other, "none" runs all in parallel.
 */
export type RecordOrder = "key" | "none";

/**
 * Result for a record that a batch function has held back because an earlier record of its key
 * failed. The router sends both again in order, and counts no attempt for this one.
 */
export const notTried: unique symbol = Symbol.for("not tried");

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
  work: (record: Record) => R | Promise<R>,
  isOpen: (result: R) => boolean,
): Promise<(R | undefined)[]> {
  const results = new Array<R | undefined>(records.length).fill(undefined);
  // Records can be held back only if the caller understands "not tried".
  const isKeyed = order === "key" && acceptsNotTried;
  const lines = isKeyed ? new BatchLines(records) : undefined;
  const lineAt = (at: number): Line => lines?.of(at) ?? at;
  const { signal, timeLeftMs = Infinity } = call;
  const startMs = systemClock.monotonicMs();
  const isLate = (): boolean =>
    acceptsNotTried && systemClock.monotonicMs() - startMs > timeLeftMs / 2;
  const held = new Set<Line>();
  let thrown: { readonly error: unknown } | undefined;
  const keep = (at: number, result: R): void => {
    results[at] = result;
    if (isKeyed && isOpen(result)) held.add(lineAt(at));
  };
  const stop = (error: unknown): void => {
    thrown ??= { error };
  };
  const attempt: Attempt = (at) => {
    if (thrown || signal.aborted) return;
    if (held.size > 0 && held.has(lineAt(at))) return;
    // At least one record is tried. Otherwise a slow one never would be.
    if (at > 0 && isLate()) return;
    try {
      lines?.begin(at);
      const result = work(records[at]!);
      if (result instanceof Promise) {
        return result.then((value) => keep(at, value), stop);
      }
      keep(at, result);
    } catch (error) {
      stop(error);
    }
  };
  let open = untilPromise(0, records.length, attempt);
  if (open && isKeyed) {
    open = await untilOneWaits(open, records.length, attempt);
  }
  if (open) {
    const { at: from, ended } = open;
    await inParallel(
      groupsOf(from, records.length, lineAt),
      concurrency,
      (at) => at === from ? ended : attempt(at),
    );
  }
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

/** Names the lines of a batch only when a record waits or fails. Until then, the records run in turn. */
class BatchLines {
  readonly #records: readonly Record[];
  #lines: readonly string[] | undefined;
  #current = 0;
  /** The current record as it was before its function, which can change it. */
  readonly #key = new ByteWriter();
  #id: Record["id"];

  constructor(records: readonly Record[]) {
    this.#records = records;
  }

  /** Call this before the function gets the record. */
  begin(at: number): void {
    if (this.#lines) return;
    const { key, id } = this.#records[at]!;
    this.#current = at;
    this.#id = id && { ...id };
    this.#key.length = 0;
    this.#key.raw(key);
  }

  /** The line of the current record, or of a later one. */
  of(at: number): string {
    this.#lines ??= [
      { key: this.#key.written, id: this.#id },
      ...this.#records.slice(this.#current + 1),
    ].map(lineOf);
    return this.#lines[at - this.#current]!;
  }
}

/** Works on the record with this index. Returns a promise if the work has not ended yet. Never fails. */
type Attempt = (at: number) => Promise<void> | undefined;

interface OpenAttempt {
  readonly at: number;
  readonly ended: Promise<void>;
}

/** Attempts the records from `from` on, until one returns a promise. */
function untilPromise(
  from: number,
  count: number,
  attempt: Attempt,
): OpenAttempt | undefined {
  for (let at = from; at < count; at++) {
    const ended = attempt(at);
    if (ended) return { at, ended };
  }
}

/** Attempts the records after `first` one after the other, until one takes longer than this turn of the event loop. */
async function untilOneWaits(
  first: OpenAttempt,
  count: number,
  attempt: Attempt,
): Promise<OpenAttempt | undefined> {
  let open: OpenAttempt | undefined = first;
  let isTurnOver = false;
  const { promise, resolve } = Promise.withResolvers<void>();
  const turn = setImmediate(() => {
    isTurnOver = true;
    resolve();
  });
  const attemptAll = async (): Promise<void> => {
    while (open) {
      await open.ended;
      if (isTurnOver) return;
      open = untilPromise(open.at + 1, count, attempt);
    }
    clearImmediate(turn);
  };
  await Promise.race([attemptAll(), promise]);
  return open;
}

/** Runs up to `concurrency` groups at a time, each in its order. */
async function inParallel(
  groups: readonly (readonly number[])[],
  concurrency: number,
  attempt: Attempt,
): Promise<void> {
  let next = 0;
  const worker = async (): Promise<void> => {
    while (next < groups.length) {
      for (const at of groups[next++]!) await attempt(at);
    }
  };
  await Promise.all(
    Array.from({ length: Math.min(concurrency, groups.length) }, worker),
  );
}

/** Groups the indexes from `from` on by their line, in the order of each line's first record. */
function groupsOf(
  from: number,
  count: number,
  lineAt: (at: number) => Line,
): readonly (readonly number[])[] {
  const groups = new Map<Line, number[]>();
  for (let at = from; at < count; at++) {
    const line = lineAt(at);
    const group = groups.get(line);
    if (group) group.push(at);
    else groups.set(line, [at]);
  }
  return [...groups.values()];
}

/** Converts bytes to a string, one character per byte, so that any key can be a map key. */
const latin1 = new TextDecoder("latin1");

function lineOf({ key, id }: Pick<Record, "key" | "id">): string {
  return key.length > 0
    ? `key ${latin1.decode(key)}`
    : `${id?.partition} ${id?.sourceId}`;
}
