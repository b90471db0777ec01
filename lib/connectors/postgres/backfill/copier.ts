/** What the loop of a copy needs of PostgreSQL. Its barrier is a marker that it writes into the WAL. */
import postgres from "postgres";
import { systemClock } from "../../../base/clock.ts";
import {
  Copier,
  type Followed,
  type Pause,
  type Range,
  type Read,
} from "../../shared/mirror/backfill/copier.ts";
import {
  copyAll,
  copyEach,
  mayLackRows,
  readAgain,
  type RowKey,
} from "../../shared/mirror/backfill/progress.ts";
import type { CopiedRows } from "../../shared/mirror/backfill/records.ts";
import type { StageContext } from "../../shared/contract/contract.ts";
import { lockTimeout, type Sql } from "../database.ts";
import { postgresWriterPollMs } from "../limits.ts";
import { lacksValues, type Tuple } from "../wire/pgoutput.ts";
import type { Catalog, KnownTable } from "./catalog.ts";
import { Chunk, isSameKey, keyOf } from "./chunk.ts";
import type { ChunkReader } from "./chunk_reader.ts";
import { type CopyState, follow, withDetails } from "./copy_state.ts";
import {
  copiedRows,
  type DescribedTable,
  describeKnown,
} from "./described_table.ts";
import { type Message, writeMessage } from "./messages.ts";
import type { Answer } from "./row_connection.ts";
import { Visibility } from "./visibility.ts";

export interface PostgresForms {
  readonly state: CopyState;
  readonly known: KnownTable;
  readonly table: DescribedTable;
  readonly rows: CopiedRows & { readonly chunk: Chunk };
}

export interface CopierParts {
  readonly sql: Sql;
  readonly catalog: Catalog;
  readonly reader: ChunkReader;
  readonly slot: string;
  readonly stage: StageContext;
}

/** Names a random text in the memory of the stage, which ends with its pipeline. */
const pipelineName = "pipeline";

export class PostgresCopier extends Copier<PostgresForms> {
  readonly visibility: Visibility;
  readonly #parts: CopierParts;
  /** The last marker, and the catalog as it was before that was written. */
  #marker:
    | { readonly id: string; readonly tables: Catalog["tables"] }
    | undefined;
  #hasArrived = false;
  /** The catalog that `state` is known to fit, and that of the last marker that has arrived. */
  #fitting: Catalog["tables"] | undefined;
  #arrived: Catalog["tables"] | undefined;

  constructor(parts: CopierParts, state: CopyState) {
    super(state, parts.stage.log);
    this.#parts = parts;
    this.visibility = new Visibility(parts.sql);
  }

  get hasArrived(): boolean {
    return this.#hasArrived;
  }

  /** Must come before the first notice. `since` counts only if the state lacks `details`. */
  async beginDetails(since: CopyState["details"]): Promise<void> {
    const { memory } = this.#parts.stage;
    if (!await memory?.load(pipelineName)) {
      await memory?.save(pipelineName, crypto.randomUUID().slice(0, 8));
    }
    const pipeline = await memory?.load(pipelineName);
    this.state = withDetails(this.state, since, pipeline);
  }

  message(message: Message): void {
    if ("marker" in message) {
      if (!this.step || message.marker !== this.#marker!.id) return;
      this.#hasArrived = true;
      this.visibility.excuse();
    } else if (message.slot !== this.#parts.slot) return;
    else if ("keys" in message) {
      if (message.keys.length === 0) {
        return void this.toAnnounce.add(message.table);
      }
      const size = this.#parts.catalog.tables.get(message.table)?.key.length;
      const keys = message.keys.filter(({ length }) => length === size);
      this.state = readAgain(this.state, message.table, keys);
    } else if (message.tables) {
      this.state = copyEach(this.state, message.tables);
    } else this.state = copyAll(this.state);
  }

  /** Corrects the waiting chunk by a change. A truncate has no rows. */
  change(
    view: DataView,
    table: DescribedTable,
    before?: Tuple,
    after?: Tuple,
  ): void {
    const { key } = table;
    const isPartial = after !== undefined && lacksValues(table, after);
    const isMoved = before !== undefined && after !== undefined &&
      !isSameKey(view, key, before, view, key, after);
    // The row may have moved from ahead of the copy to behind it, and no target can make it of this change.
    if (isPartial && isMoved && mayLackRows(this.state, table.id)) {
      this.state = readAgain(this.state, table.id, [keyOf(view, key, after)]);
    }
    const read = this.step?.reads.get(table.id);
    if (!read) return;
    const { chunk } = read.rows;
    if (!hasSameColumns(read.table, table)) this.step!.reads.delete(table.id);
    else if (!before && !after) chunk.clear();
    else if (isPartial && !isMoved) chunk.merge(view, table, after);
    else {
      if (before) chunk.drop(view, table, before);
      if (after) chunk.drop(view, table, after);
    }
  }

  describe(table: KnownTable): DescribedTable {
    return describeKnown(table, this.state, this.#parts.catalog);
  }

  protected async look(): Promise<undefined> {
    const { catalog } = this.#parts;
    if (systemClock.monotonicMs() >= catalog.dueMs) {
      await catalog.refresh();
      // This forgets the transactions that have passed.
      await this.visibility.hidden();
    }
    const { tables, options } = catalog, { state } = this;
    // The first marker of a read is always needed.
    if (this.step || !this.#marker || !this.isOutdated) return;
    if (follow(state, [...tables.values()], options) === state) {
      this.#fitting = tables;
    }
  }

  protected get isOutdated(): boolean {
    return this.#parts.catalog.tables !== this.#fitting;
  }

  protected readable(table: number): KnownTable | undefined {
    return this.isOutdated ? undefined : this.#fitting!.get(table);
  }

  protected override async unseen(): Promise<Pause | undefined> {
    const ms = postgresWriterPollMs;
    const writer = await this.visibility.earlierWriter();
    if (writer) return { ms, waitsFor: `the end of transaction ${writer}` };
    const hidden = await this.visibility.hidden();
    const waitsFor = `a standby to confirm transaction ${hidden}`;
    return hidden === undefined ? undefined : { ms, waitsFor, holds: true };
  }

  protected async readRanges(
    ranges: Range<PostgresForms>[],
  ): Promise<Read<PostgresForms>[]> {
    const answers = await this.#parts.reader.ranges(ranges);
    return answers.map((answer, n) => {
      const { known, of } = ranges[n]!,
        read = this.#readOf(known, answer.parts);
      const last = read.rows.chunk.lastKey() ?? of.after;
      return { ...read, of, last, isLast: answer.isLast };
    });
  }

  protected async readKeys(
    known: KnownTable,
    keys: RowKey[],
  ): Promise<Read<PostgresForms>> {
    const { reader } = this.#parts;
    const answer = await reader.keys(known, keys.map(({ key }) => key));
    const asked = keys.slice(0, answer.starts.length);
    return { ...this.#readOf(known, [answer]), asked };
  }

  protected refused(error: unknown): string | undefined {
    if (!(error instanceof postgres.PostgresError)) return undefined;
    this.#parts.catalog.dueMs = 0;
    return error.code === lockTimeout ? "lock" : error.message;
  }

  /** A chunk may be of another table with that name, or have other columns, if the catalog was out of date. */
  protected async setBarrier(
    reads: Map<number, Read<PostgresForms>>,
  ): Promise<void> {
    const { sql, catalog } = this.#parts, id = crypto.randomUUID();
    this.#marker = { id, tables: catalog.tables };
    const [outdated] = await sql.batch([
      catalog.outdated(Array.from(reads.values(), ({ known }) => known)),
      writeMessage(sql, { marker: id }),
    ]);
    for (const table of outdated) reads.delete(table.id);
    if (outdated.length > 0) catalog.dueMs = 0;
  }

  /** The changes of a table that was altered since may have passed the marker. */
  protected follow(): Promise<Followed<PostgresForms>> {
    const { catalog } = this.#parts, { tables } = this.#marker!;
    const { settled = [], unsettled = [] } = Object.groupBy(
      tables.values(),
      (it) => isSame(it, catalog.tables.get(it.id)) ? "settled" : "unsettled",
    );
    if (tables !== this.#fitting) {
      const before = this.state, ids = unsettled.map(({ id }) => id);
      this.state = follow(before, settled, catalog.options, ids);
      if (this.state !== before) this.visibility.awaitWriters();
    }
    const hasNewCatalog = tables !== this.#arrived;
    this.#arrived = tables;
    this.#hasArrived = false;
    return Promise.resolve({
      settled: new Map(settled.map((it) => [it.id, it])),
      hasNewCatalog,
    });
  }

  protected rest(): Promise<void> {
    return this.#parts.reader.rest();
  }

  #readOf(known: KnownTable, parts: readonly Answer[]) {
    const table = this.describe(known), chunk = new Chunk(parts, table);
    const rows = { ...copiedRows(table, chunk), chunk };
    const bytes = Math.max(...parts.map((it) => it.bytes));
    const release = (): void => parts.forEach((it) => it.release());
    return { known, table, rows, bytes, release };
  }
}

function isSame(table: KnownTable, now: KnownTable | undefined): boolean {
  return table === now ||
    table.shape === now?.shape && table.tree.length === now.tree.length &&
      table.tree.every(({ id }, n) => id === now.tree[n]!.id);
}

function hasSameColumns(a: DescribedTable, b: DescribedTable): boolean {
  return a.text === b.text &&
    a.numbers!.every((number, n) => number === b.numbers?.[n]);
}
