/**
 * Copies tables in chunks while their changes flow. It reads a chunk, writes a marker into the WAL, and
 * gives the rows out when the marker arrives. Everything that the stream does not show takes effect at
 * a marker: a new table, a change of the catalog, and the start and the end of a copy.
 */
import postgres from "postgres";
import { systemClock } from "../../../../base/clock.ts";
import type { Log } from "../../../../base/log.ts";
import {
  type ChunkRead,
  copyAgain,
  copyAll,
  isWanted,
  mayLackRows,
  readAgain,
  type Running,
} from "../../../../mirror/copy/progress.ts";
import type { Wait } from "../../../../mirror/copy/reporter.ts";
import { chunkRetryMs, copyLateMs } from "../../../../mirror/limits.ts";
import { lockTimeout, type Sql } from "../database.ts";
import { postgresWriterPollMs } from "../limits.ts";
import { notSent, type Tuple } from "../wire/pgoutput.ts";
import type { Catalog, KnownTable } from "./catalog.ts";
import { Chunk, isSameKey, keyOf } from "./chunk.ts";
import type { ChunkReader } from "./chunk_reader.ts";
import { type CopyState, follow, withDetails } from "./copy_state.ts";
import { type DescribedTable, describeKnown } from "./described_table.ts";
import { type Message, writeMessage } from "./messages.ts";
import { Visibility } from "./visibility.ts";

/** What waits for a marker. */
export interface Step {
  readonly marker: string;
  /** The catalog as it was before the marker was written. */
  readonly tables: ReadonlyMap<number, KnownTable>;
  read?: Read | undefined;
}

export interface Arrival extends Step {
  /** The tables that were not altered since. */
  readonly settled: readonly KnownTable[];
  readonly before: CopyState;
}

export type Read = ChunkRead & {
  readonly table: DescribedTable;
  readonly chunk: Chunk;
};

/** Says when `advance` must be called again. With `holds`, no change may pass until then. */
export interface Pause {
  readonly ms: number;
  readonly holds?: boolean;
}

export interface CopierParts {
  readonly sql: Sql;
  readonly catalog: Catalog;
  readonly reader: ChunkReader;
  readonly slot: string;
  readonly log: Log;
}

export class Copier {
  state: CopyState;
  #waitsFor: string | undefined;
  #markedMs = 0;
  readonly visibility: Visibility;
  /** The tables whose notice is due, although the catalog has not changed. The next marker clears them. */
  readonly toAnnounce = new Set<number>();
  readonly #parts: CopierParts;
  #step: Step | undefined;
  #arrived: Step | undefined;
  /** The catalog that `state` is known to fit. */
  #followed: Step["tables"] | undefined;
  #hasMarked = false;
  #isDone = false;
  #retryMs = 0;
  #failure: string | undefined;
  #wasRange = false;

  constructor(parts: CopierParts, state: CopyState) {
    this.#parts = parts;
    this.state = state;
    this.visibility = new Visibility(parts.sql);
  }

  get waitsFor(): Wait | undefined {
    const isLate = systemClock.monotonicMs() - this.#markedMs > copyLateMs;
    if (this.#step && isLate) return { waitsFor: "earlier changes to be read" };
    const waitsFor = this.#waitsFor;
    return waitsFor ? { waitsFor, isBlocked: true } : undefined;
  }

  /** True if the last `advance` found all markers arrived, and nothing to copy. */
  get isDone(): boolean {
    return this.#isDone;
  }

  get hasArrived(): boolean {
    return this.#arrived !== undefined;
  }

  /** Writes the next marker, if one is needed and none is on its way. */
  async advance(): Promise<Pause | undefined> {
    this.#isDone = false;
    if (this.#step) return undefined;
    if (this.toAnnounce.size > 0) this.#hasMarked = false;
    const { catalog, sql } = this.#parts, { state } = this;
    const { tables } = catalog;
    const step: Step = { marker: crypto.randomUUID(), tables };
    const fits = this.#hasMarked && (tables === this.#followed ||
      follow(state, [...tables.values()], catalog.options) === state);
    if (fits) this.#followed = tables;
    if (fits && (state.running || state.again.length > 0)) {
      const read = await this.#read();
      if ("ms" in read) return read;
      step.read = read;
    } else if (fits && state.queue.length === 0) {
      this.#waitsFor = undefined;
      this.#isDone = true;
      return void await this.#parts.reader.close();
    }
    this.#step = step;
    this.#hasMarked = true;
    this.#markedMs = systemClock.monotonicMs();
    this.#waitsFor = undefined;
    await writeMessage(sql, { marker: step.marker });
    return undefined;
  }

  /**
   * Returns the step whose marker has arrived, once. Its catalog is in `state` then, but for the tables that
   * were altered meanwhile. Their changes may have passed the marker, so they wait for the next one.
   */
  takeArrived(): Arrival | undefined {
    const arrived = this.#arrived, before = this.state;
    if (!arrived) return undefined;
    this.#step = this.#arrived = this.#waitsFor = undefined;
    const { catalog } = this.#parts, all = [...arrived.tables.values()];
    const { settled = [], unsettled = [] } = Object.groupBy(
      all,
      (it) => isSame(it, catalog.tables.get(it.id)) ? "settled" : "unsettled",
    );
    if (arrived.tables !== this.#followed) {
      const ids = unsettled.map(({ id }) => id);
      this.state = follow(before, settled, catalog.options, ids);
      if (this.state !== before) this.visibility.awaitWriters();
    }
    const step = { ...arrived, settled, before };
    return step.read && isWanted(this.state, step.read)
      ? step
      : { ...step, read: undefined };
  }

  /** All routers read the details of notices. */
  sendDetails(since: CopyState["details"], pipeline: string | undefined): void {
    this.state = withDetails(this.state, since, pipeline);
    this.#followed = undefined;
  }

  /** Copies all tables again. */
  restart(): void {
    this.state = copyAll(this.state);
  }

  message(message: Message): void {
    if ("marker" in message) {
      if (message.marker === this.#step?.marker) this.#arrived = this.#step;
    } else if (message.slot !== this.#parts.slot) return;
    else if ("keys" in message) {
      if (message.keys.length === 0) {
        return void this.toAnnounce.add(message.table);
      }
      const size = this.#parts.catalog.tables.get(message.table)?.key.length;
      const keys = message.keys.filter(({ length }) => length === size);
      this.state = readAgain(this.state, message.table, keys);
    } else if (message.tables) {
      this.state = message.tables.reduce(copyAgain, this.state);
    } else this.restart();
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
    const step = this.#step;
    if (step?.read?.table.id !== table.id) return;
    const { chunk } = step.read;
    if (!hasSameColumns(step.read.table, table)) step.read = undefined;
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

  async #read(): Promise<Read | Pause> {
    const { catalog, log } = this.#parts;
    const leftMs = this.#retryMs - systemClock.monotonicMs();
    if (leftMs > 0) return { ms: leftMs };
    const writer = await this.visibility.earlierWriter();
    if (writer) {
      this.#waitsFor = `the end of transaction ${writer}`;
      return { ms: postgresWriterPollMs };
    }
    const hidden = await this.visibility.hidden();
    if (hidden !== undefined) {
      this.#waitsFor = `a standby to confirm transaction ${hidden}`;
      return { ms: postgresWriterPollMs, holds: true };
    }
    const { running, again } = this.state;
    // Both kinds take turns.
    const range = again.length === 0 || !this.#wasRange ? running : undefined;
    const table = catalog.tables.get((range ?? again[0]!).table)!;
    this.#wasRange = range !== undefined;
    try {
      const read = await this.#query(table, range);
      this.#failure = undefined;
      if (await catalog.isCurrent(table)) return read;
    } catch (error) {
      if (!(error instanceof postgres.PostgresError)) throw error;
      const name = `${table.schema}.${table.name}`;
      this.#retryMs = systemClock.monotonicMs() + chunkRetryMs;
      this.#waitsFor = error.code === lockTimeout
        ? `a lock on ${name}`
        : `the server to let it read ${name}: ${error.message}`;
      // The first failure may come from a migration that the catalog does not show yet.
      if (error.code !== lockTimeout && this.#failure === this.#waitsFor) {
        log.error(`The copy waits for ${this.#waitsFor}`);
        this.#retryMs += 10 * chunkRetryMs;
      }
      this.#failure = this.#waitsFor;
    }
    await catalog.refresh();
    return { ms: 1 };
  }

  async #query(known: KnownTable, of: Running | undefined): Promise<Read> {
    const { reader } = this.#parts;
    const table = this.describe(known);
    if (of) {
      const rows = await reader.range(known, of);
      const chunk = new Chunk(rows, table);
      return { table, chunk, of, last: chunk.lastKey(), isLast: rows.isLast };
    }
    const all = this.state.again.filter((each) => each.table === known.id);
    const rows = await reader.keys(known, all.map(({ key }) => key));
    const asked = all.slice(0, rows.starts.length);
    return { table, chunk: new Chunk(rows, table), asked };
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

function lacksValues({ columns }: DescribedTable, row: Tuple): boolean {
  for (let i = 0; i < columns.length; i++) {
    if (row[columns[i]!.index] === notSent) return true;
  }
  return false;
}
