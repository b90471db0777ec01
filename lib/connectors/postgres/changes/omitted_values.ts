/**
 * Gives whole rows to functions, services and conditions. An update omits each large value (TOAST) that it has not
 * changed, so the source reads those values by the key of the row. It does so only when queries see the update. A value
 * is therefore never too old, and the last change of a row is exact.
 */
import { systemClock } from "../../../base/clock.ts";
import { pause } from "../../../base/pause.ts";
import type { StageContext } from "../../shared/contract/contract.ts";
import { BatchBuilder } from "../../../core/records/batch_builder.ts";
import type { BatchParts } from "../../shared/mirror/backfill/mirror_read.ts";
import { chunkBytes, chunkEventBytes } from "../../shared/mirror/limits.ts";
import { postgresStatusMs, postgresWriterPollMs } from "../limits.ts";
import { lacksValues, type Tuple } from "../wire/pgoutput.ts";
import {
  type PartialUpdate,
  PartialUpdates,
  type UpdatedTable,
} from "./partial_updates.ts";

/** Keys of one query for the values that updates have omitted. More go into the next. */
const postgresOmittedKeysMax = 1_000;
/** Changes wait this long for the values that updates have omitted. With `existing_rows`, they then pass, and their rows are copied later. */
const postgresOmittedWaitMs = 10_000;

/** For the first of some updates. An update without a payload stays as it is. */
type Payloads = readonly (Uint8Array | undefined)[];

export interface FoundValues {
  readonly payloads: Payloads;
  /** The size of their rows. */
  readonly bytes: number;
}

/** All `wanted` updates have the same table. */
export interface ValueFinder<T extends UpdatedTable> {
  /** A text names an obstacle. */
  find(
    updates: PartialUpdates<T>,
    wanted: readonly PartialUpdate<T>[],
  ): Promise<FoundValues | string>;
  /** Called if an obstacle lasts. Unless it throws, the updates go on without their values. */
  giveUp(
    wanted: readonly PartialUpdate<T>[],
    obstacle: string,
    isRepeated: boolean,
  ): void;
}

export class OmittedValues<T extends UpdatedTable> {
  /** True if a later stage needs the values. */
  areNeeded = false;
  readonly #finder: ValueFinder<T>;
  readonly #stage: StageContext;
  readonly #signal: AbortSignal;
  #checkDueMs = 0;
  #updates: PartialUpdates<T> | undefined;
  /** The size of a row in the last answer. */
  readonly #rowBytes = new WeakMap<T, number>();
  /** The tables that have had a lasting obstacle since their last answer. No change waits for them. */
  readonly #blocked = new WeakSet<T>();

  constructor(
    finder: ValueFinder<T>,
    stage: StageContext,
    signal: AbortSignal,
  ) {
    this.#finder = finder;
    this.#stage = stage;
    this.#signal = signal;
  }

  /** Follows the edits of the pipeline. If an edit makes a mirror need whole rows, the router begins a new read. */
  async check(): Promise<void> {
    const nowMs = systemClock.monotonicMs();
    if (nowMs < this.#checkDueMs) return;
    const sinks = await this.#stage.sinksBehind?.();
    this.areNeeded = sinks?.needWholeRows ?? false;
    this.#checkDueMs = nowMs + postgresStatusMs;
  }

  /** Sees the open record of the batch. */
  note(batch: BatchBuilder, view: DataView, table: T, after: Tuple): void {
    if (!this.areNeeded || !lacksValues(table, after)) return;
    (this.#updates ??= new PartialUpdates()).add(batch, view, table, after);
  }

  /** Undefined if the batch needs no values. */
  complete(batch: BatchBuilder): BatchParts | undefined {
    const updates = this.#updates;
    this.#updates = undefined;
    return updates && this.#completed(batch, updates);
  }

  async *#completed(
    batch: BatchBuilder,
    updates: PartialUpdates<T>,
  ): BatchParts {
    const unread = Map.groupBy(updates.all, ({ table }) => table);
    const tableAt = new Map(updates.all.map((it) => [it.index, it.table]));
    const payloads = new Map<number, Uint8Array | undefined>();
    let part = new BatchBuilder();
    for (let i = 0; i < batch.count; i++) {
      if (part.payload.length >= chunkEventBytes) {
        yield part;
        part = new BatchBuilder();
      }
      const table = tableAt.get(i);
      if (table && !payloads.has(i)) {
        const own = unread.get(table)!;
        const wanted = own.slice(0, this.#keyCount(table, unread.size));
        for (const payload of await this.#read(updates, wanted)) {
          payloads.set(own.shift()!.index, payload);
        }
      }
      part.addFrom(batch, i, payloads.get(i));
      payloads.delete(i);
    }
    batch.release();
    return part;
  }

  /** The tables of a batch share the memory of one chunk. The first query of a table measures one row. */
  #keyCount(table: T, tables: number): number {
    if (this.#blocked.has(table)) return postgresOmittedKeysMax;
    const rowBytes = this.#rowBytes.get(table) ?? chunkBytes;
    const count = Math.ceil(chunkBytes / tables / rowBytes);
    return Math.min(count, postgresOmittedKeysMax);
  }

  async #read(
    updates: PartialUpdates<T>,
    wanted: readonly PartialUpdate<T>[],
  ): Promise<Payloads> {
    const { table } = wanted[0]!;
    const endMs = systemClock.monotonicMs() + postgresOmittedWaitMs;
    for (let ms = 1;; ms = Math.min(2 * ms, postgresWriterPollMs)) {
      const found = await this.#finder.find(updates, wanted);
      if (typeof found !== "string") {
        this.#rowBytes.set(table, found.bytes / found.payloads.length);
        this.#blocked.delete(table);
        return found.payloads;
      }
      const isBlocked = this.#blocked.has(table);
      if (isBlocked || systemClock.monotonicMs() >= endMs) {
        this.#finder.giveUp(wanted, found, isBlocked);
        this.#blocked.add(table);
        return wanted.map(() => undefined);
      }
      await pause(ms, this.#signal);
    }
  }
}
