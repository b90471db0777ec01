/**
 * A source copies in steps. It reads the catalog and a chunk, lets its stream reach a place behind both, and
 * corrects the chunk by the changes that pass. This file makes the records of a step that has arrived: the
 * notices of tables, the rows, the end of a copy, and the start of the next one.
 */
import type { Log } from "../../base/log.ts";
import type { StageMemory, TableName } from "../../connector/contract.ts";
import type { BatchBuilder } from "../../data/batch_builder.ts";
import {
  afterRead,
  begin,
  type ChunkRead,
  type CopyProgress,
  type Job,
} from "./progress.ts";
import type { CopiedRows, CopiedTable, CopyRecords, Place } from "./records.ts";
import { SentTables } from "./sent_tables.ts";

interface Identified extends TableName {
  readonly id: number;
}

/** `Known` is a table as the catalog has it. */
export interface StepSource<Known, Table> {
  state: CopyProgress;
  /** The tables whose notice is due, although the catalog has not changed. */
  readonly toAnnounce: Set<number>;
  describe(table: Known): Table;
}

export interface ArrivedStep<Known, Table> {
  /** The tables that were not altered since the step read the catalog. */
  readonly settled: readonly Known[];
  /** The state before it followed that catalog. */
  readonly before: CopyProgress;
  readonly hasNewCatalog: boolean;
  readonly read?:
    | ChunkRead & { readonly table: Table; readonly rows: CopiedRows }
    | undefined;
  /** Is not before the last place. The start of a copy must lie behind all earlier records of its table. */
  nextPlace(): Place;
  /** The next `announce` of this table adds a notice. */
  forget(table: number): void;
  /** Adds a notice for each table whose last one is outdated. */
  announce(tables: readonly Table[], areSettled: boolean): Promise<void>;
}

export class CopySteps<Known extends Identified, Table extends CopiedTable> {
  readonly #source: StepSource<Known, Table>;
  readonly #records: CopyRecords;
  readonly #log: Log;
  readonly #sent: SentTables;
  readonly #announcedJobs = new WeakSet<Job>();

  constructor(
    source: StepSource<Known, Table>,
    records: CopyRecords,
    log: Log,
    memory?: StageMemory,
  ) {
    this.#source = source;
    this.#records = records;
    this.#log = log;
    this.#sent = new SentTables(log, memory);
  }

  /** The source may store its state when all these records are settled. */
  async *recordsOf(
    step: ArrivedStep<Known, Table>,
  ): AsyncGenerator<BatchBuilder> {
    const source = this.#source, records = this.#records, { read } = step;
    await this.#sent.follow(source.state, step.settled);
    await this.#announceChanges(step);
    if (read) {
      const { table, rows } = read;
      await step.announce([table], false);
      yield* records.rows(table, rows, step.nextPlace());
      const place = step.nextPlace();
      source.state = afterRead(source.state, read, rows.count);
      if ("of" in read && read.isLast && !read.of.partition) {
        records.notice(table, { kind: "copied", since: read.of.since }, place);
        this.#log.info("Table copied", {
          table: table.name,
          rows: read.of.rows + rows.count,
        });
      }
    }
    await this.#beginNext(step);
    const rest = records.take();
    if (rest) yield rest;
  }

  async #announceChanges(step: ArrivedStep<Known, Table>): Promise<void> {
    const source = this.#source, { state, toAnnounce } = source;
    const { before, settled } = step;
    // A target that lacks rows must learn of each queued copy before the first one begins.
    for (const job of state.queue) {
      if (job.partition || this.#announcedJobs.has(job)) continue;
      this.#announcedJobs.add(job);
      toAnnounce.add(job.table);
    }
    if (
      !step.hasNewCatalog && toAnnounce.size === 0 &&
      before.tables === state.tables
    ) return;
    for (const id of toAnnounce) step.forget(id);
    toAnnounce.clear();
    // A table must leave its name before a new table takes it.
    const isNew = ({ id }: Known): number => id in before.tables ? 0 : 1;
    const ordered = settled.toSorted((a, b) => isNew(a) - isNew(b));
    await step.announce(ordered.map((it) => source.describe(it)), true);
  }

  /** The start comes before the first chunk is read, so that each change in the chunk's time follows it. */
  async #beginNext(step: ArrivedStep<Known, Table>): Promise<void> {
    const source = this.#source, { running, queue: [job] } = source.state;
    if (running || !job) return;
    const known = step.settled.find(({ id }) => id === job.table);
    if (!known) return;
    const place = step.nextPlace();
    if (!job.partition) {
      const table = source.describe(known);
      // A target may have lost the table.
      step.forget(table.id);
      await step.announce([table], true);
      this.#records.notice(table, { kind: "copy" }, place);
    }
    source.state = begin(source.state, place.position);
  }
}
