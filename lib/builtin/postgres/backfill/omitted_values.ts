/**
 * Gives whole rows to the stages on the way to a mirror. An update omits each large value (TOAST) that it has not
 * changed, so the source reads those values by the key of the row. It does so only when queries see the update. A value
 * is therefore never too old, and the last change of a row is exact.
 */
import postgres from "postgres";
import { systemClock } from "../../../base/clock.ts";
import { pause } from "../../../base/pause.ts";
import type { SinksBehind } from "../../../connector/facts.ts";
import { BatchBuilder } from "../../../data/batch_builder.ts";
import type { BatchParts } from "../../../mirror/backfill/mirror_read.ts";
import { readAgain } from "../../../mirror/backfill/progress.ts";
import { chunkBytes, chunkEventBytes } from "../../../mirror/limits.ts";
import { fullIdentityAdvice } from "../../../mirror/stops.ts";
import {
  postgresOmittedKeysMax,
  postgresOmittedWaitMs,
  postgresStatusMs,
  postgresWriterPollMs,
} from "../limits.ts";
import { notSent, type Tuple } from "../wire/pgoutput.ts";
import type { KnownTable } from "./catalog.ts";
import { Chunk } from "./chunk.ts";
import {
  type CopierParts,
  lacksValues,
  type PostgresCopier,
} from "./copier.ts";
import type { DescribedTable } from "./described_table.ts";
import { type PartialUpdate, PartialUpdates } from "./partial_updates.ts";

interface Parts extends CopierParts {
  readonly copier: PostgresCopier;
  readonly signal: AbortSignal;
  readonly inTime: <T>(work: Promise<T>) => Promise<T>;
}

/** For the first of some updates. An update without a payload stays as it is. */
type Payloads = readonly (Uint8Array | undefined)[];

/** `text` and `varchar`. A change between them causes no new copy of the table. */
const textTypes = [25, 1043];

export class OmittedValues {
  readonly #parts: Parts;
  #sinks: SinksBehind | undefined;
  #sinksDueMs = 0;
  #updates: PartialUpdates | undefined;
  /** The size of a row in the last answer. */
  readonly #rowBytes = new WeakMap<DescribedTable, number>();
  /** The tables that have had a lasting obstacle since their last answer. No change waits for them. */
  readonly #blocked = new WeakSet<DescribedTable>();
  /** The tables whose values were not read because of another sink. */
  readonly #skipped = new WeakSet<DescribedTable>();

  constructor(parts: Parts) {
    this.#parts = parts;
  }

  /** Follows the edits of the pipeline. If an edit makes it need whole rows, the router begins a new read. */
  async check(): Promise<void> {
    const nowMs = systemClock.monotonicMs();
    if (nowMs < this.#sinksDueMs) return;
    this.#sinks = await this.#parts.stage.sinksBehind?.();
    this.#sinksDueMs = nowMs + postgresStatusMs;
  }

  /** Sees the open record of the batch. */
  note(
    batch: BatchBuilder,
    view: DataView,
    table: DescribedTable,
    after: Tuple,
  ): void {
    if (!this.#sinks?.needWholeRows || !lacksValues(table, after)) return;
    // Another sink would keep a value of a later time in its history.
    if (!this.#sinks.areMirrors) {
      return this.#warn(
        this.#skipped,
        table,
        "The source does not read the value, because one of its sinks is no mirror",
      );
    }
    (this.#updates ??= new PartialUpdates()).add(batch, view, table, after);
  }

  /** Undefined if the batch needs no values. */
  complete(batch: BatchBuilder): BatchParts | undefined {
    const updates = this.#updates;
    this.#updates = undefined;
    return updates && this.#completed(batch, updates);
  }

  async *#completed(batch: BatchBuilder, updates: PartialUpdates): BatchParts {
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
  #keyCount(table: DescribedTable, tables: number): number {
    if (this.#blocked.has(table)) return postgresOmittedKeysMax;
    const rowBytes = this.#rowBytes.get(table) ?? chunkBytes;
    const count = Math.ceil(chunkBytes / tables / rowBytes);
    return Math.min(count, postgresOmittedKeysMax);
  }

  /** If an obstacle lasts, the changes go on, and the copier brings these rows later. */
  async #read(
    updates: PartialUpdates,
    wanted: readonly PartialUpdate[],
  ): Promise<Payloads> {
    const { copier, signal, inTime } = this.#parts;
    const { table } = wanted[0]!;
    const endMs = systemClock.monotonicMs() + postgresOmittedWaitMs;
    for (let ms = 1;; ms = Math.min(2 * ms, postgresWriterPollMs)) {
      const found = await inTime(this.#query(updates, wanted));
      if (typeof found !== "string") return found;
      if (this.#blocked.has(table) || systemClock.monotonicMs() >= endMs) {
        const keys = wanted.map(({ key }) => key);
        copier.state = readAgain(copier.state, table.id, keys);
        this.#warn(
          this.#blocked,
          table,
          `The source cannot read the value now (${found}), and copies the row later`,
        );
        return wanted.map(() => undefined);
      }
      await pause(ms, signal);
    }
  }

  /** A text names an obstacle. */
  async #query(
    updates: PartialUpdates,
    wanted: readonly PartialUpdate[],
  ): Promise<Payloads | string> {
    const { copier, catalog, reader } = this.#parts;
    const { table } = wanted[0]!;
    const hidden = await copier.visibility.hidden();
    if (hidden) return `no standby has confirmed transaction ${hidden}`;
    const known = catalog.tables.get(table.id);
    const places = known && placesIn(known, table);
    if (!places) return wanted.map(() => undefined);
    reader.keepOpen();
    const answer = await reader.keys(known, wanted.map(({ key }) => key))
      .catch((error) => {
        if (error instanceof postgres.PostgresError) return error.message;
        throw error;
      });
    // After a migration, a name can stand for another column.
    if ((await catalog.outdated([known])).length > 0) {
      await catalog.refresh();
      return "the table was altered";
    }
    if (typeof answer === "string") return answer;
    const chunk = new Chunk([answer], copier.describe(known));
    const payloads = wanted.slice(0, chunk.count).map((update, i) => {
      const view = chunk.read(i)!;
      if (chunk.isAbsent) return undefined;
      const cells = places.map((n) => chunk.row[n] ?? notSent);
      return updates.payloadOf(update, { view, cells });
    });
    this.#rowBytes.set(table, answer.bytes / chunk.count);
    this.#blocked.delete(table);
    answer.release();
    return payloads;
  }

  /** `told` has the tables that have had this warning. */
  #warn(
    told: WeakSet<DescribedTable>,
    table: DescribedTable,
    reason: string,
  ): void {
    const { catalog, stage } = this.#parts;
    const known = catalog.tables.get(table.id);
    if (!known || told.has(table)) return;
    told.add(table);
    stage.log.warn(
      "An update omits an unchanged large value, so a column that a function computes from it can be wrong. " +
        `${reason}. To give functions whole rows, run ${
          fullIdentityAdvice(known)
        }`,
      { table: table.name },
    );
  }
}

/**
 * The present place of each column of a change, or -1 if the column is gone or has another type. Undefined if the
 * table has another key now. A new key or type makes the source copy the table.
 */
function placesIn(
  known: KnownTable,
  { columns, numbers, key }: DescribedTable,
): number[] | undefined {
  const places = columns.map(({ type }, n) =>
    known.columns.findIndex((now) =>
      now.number === numbers?.[n] &&
      (now.type === type ||
        textTypes.includes(now.type) && textTypes.includes(type))
    )
  );
  const hasSameKey = key.length === known.key.length &&
    key.every((column, k) =>
      known.columns.find(({ name }) => name === known.key[k])?.number ===
        numbers?.[columns.indexOf(column)]
    );
  return hasSameKey ? places : undefined;
}
