/**
 * One read of a source with `existing_rows`. It puts changes, chunks and notices into one order, and
 * gives each a cursor with the state of the copy.
 */
import { abortable } from "../../../../base/abortable.ts";
import { systemClock } from "../../../../base/clock.ts";
import { pause } from "../../../../base/pause.ts";
import { pollMs } from "../../../../base/poll.ts";
import type { BatchBuilder } from "../../../../data/batch_builder.ts";
import { cursorWith } from "../../../../mirror/copy/progress.ts";
import { CopyRecords, type Place } from "../../../../mirror/copy/records.ts";
import { CopyReporter } from "../../../../mirror/copy/reporter.ts";
import { CopySteps } from "../../../../mirror/copy/steps.ts";
import { copyStepTimeoutMs } from "../../../../mirror/limits.ts";
import { answerOf } from "../../../connection/session_writer.ts";
import type {
  ReadEvent,
  ReadGap,
  ReadStart,
  StageContext,
} from "../../../contract.ts";
import { isLevelOpen } from "../../../sink/router_level.ts";
import type { ChangeRecords } from "../changes/change_records.ts";
import { changeType } from "../changes/change_type.ts";
import {
  connect,
  disconnect,
  serverOf,
  type Settings,
  type Sql,
} from "../database.ts";
import { slotOf, type SourceOptions } from "../definition.ts";
import { slotDistance } from "../changes/lag.ts";
import { postgresStatusMs } from "../limits.ts";
import type { Position } from "../changes/position.ts";
import type { WalStream } from "../wire/wal_stream.ts";
import { Announcer } from "./announcer.ts";
import { Catalog, catalogSettings, type KnownTable } from "./catalog.ts";
import { ChunkReader } from "./chunk_reader.ts";
import { type Arrival, Copier, type Step } from "./copier.ts";
import { type CopyState, rulesOf, stateOf } from "./copy_state.ts";
import { copiedRows, type DescribedTable } from "./described_table.ts";
import { StreamTables } from "./stream_tables.ts";
import { hasLostPartition } from "./table_marks.ts";

export interface Stream {
  readonly wal: WalStream;
  readonly changes: ChangeRecords;
  readonly slotStart: Position;
  /** The gaps that were found beside the stream. */
  readonly gaps: ReadGap[];
  readonly start: ReadStart;
  /** Why matching tables are not published, by their names. */
  readonly unpublished: () => ReadonlyMap<string, string> | undefined;
}

/** Names a random text in the memory of the stage, which ends with its pipeline. */
const pipelineName = "pipeline";

export class MirrorRead {
  readonly observer: StreamTables;
  readonly reporter: CopyReporter;
  readonly #options: SourceOptions;
  readonly #stage: StageContext;
  readonly #signal: AbortSignal;
  readonly #sql: Sql;
  readonly #catalog: Catalog;
  readonly #reader: ChunkReader;
  readonly #copier: Copier;
  readonly #records: CopyRecords;
  readonly #announcer: Announcer;
  #announcedTables: Step["tables"] | undefined;
  readonly #steps: CopySteps<KnownTable, DescribedTable>;
  /** The cursor of the last event. Records that are not in the WAL repeat it. */
  #cursor = "";
  #place!: Place;
  #sendsDetails = false;
  #unpublished: Stream["unpublished"] | undefined;

  /** `settings` decide the text of values. */
  constructor(
    options: SourceOptions,
    stage: StageContext,
    settings: Settings,
    state: CopyState,
    signal: AbortSignal,
  ) {
    const slot = slotOf(options, stage), { log, memory } = stage;
    this.#options = options;
    this.#stage = stage;
    this.#signal = signal;
    const sql = this.#sql = connect(options, catalogSettings);
    const catalog = this.#catalog = new Catalog(sql, options, slot, {
      log,
      load: (name) => memory?.load(name),
      save: (name, text) => memory?.save(name, text),
    });
    catalog.copied = state.tables;
    const reader = this.#reader = new ChunkReader(options, settings);
    this.#copier = new Copier({ sql, catalog, reader, slot, log }, state);
    this.observer = new StreamTables(this.#copier, catalog);
    this.#records = new CopyRecords(stage);
    this.#announcer = new Announcer(catalog, this.#records);
    this.#steps = new CopySteps(this.#copier, this.#records, log, memory);
    this.reporter = new CopyReporter({
      distance: (cursor) => slotDistance(sql, slot, cursor),
      tables: () => catalog.tables.values(),
      leftOut: () => [...this.#unpublished?.() ?? [], ...catalog.leftOut],
      waitsFor: () => this.#copier.waitsFor,
    });
  }

  async *events(stream: Stream): AsyncGenerator<ReadEvent> {
    const close = (): Promise<unknown> =>
      Promise.all([disconnect(this.#sql), this.#reader.close()]);
    this.#signal.addEventListener("abort", close);
    const { cursor = "" } = stream.start;
    this.reporter.cursor = stateOf(cursor)?.offset === this.#copier.state.offset
      ? cursor
      : "";
    this.#unpublished = stream.unpublished;
    try {
      yield* this.reporter.during(
        this.#events(stream),
        this.#stage.memory,
        this.#signal,
      );
    } finally {
      this.#signal.removeEventListener("abort", close);
      await close();
    }
  }

  async *#events(stream: Stream): AsyncGenerator<ReadEvent> {
    const { wal, changes, slotStart, gaps } = stream;
    const copier = this.#copier, catalog = this.#catalog;
    await this.#checkLevel(stateOf(stream.start.cursor) ? "later" : "always");
    this.#cursor = cursorWith(copier.state, changes.cursor(slotStart));
    for (let progressDueMs = 0, count = 0; !this.#signal.aborted;) {
      if (systemClock.monotonicMs() >= catalog.dueMs) {
        await this.#checkLevel("later");
        await this.#answer(catalog.refresh());
        // This forgets the transactions that have passed.
        await this.#answer(copier.visibility.hidden());
      }
      const wait = await this.#answer(copier.advance());
      // The first marker of this read follows all changes that the server had at its start.
      if (stream.start.until && copier.isDone && gaps.length === 0) {
        changes.progress(slotStart);
        yield this.#progress(stream);
        return yield* wal.finish();
      }
      if (wait?.holds) await pause(wait.ms, this.#signal);
      else {
        await wal.ready(count, wait?.ms);
        wal.read(changes.add);
        const hasGap = gaps.length > 0;
        while (gaps.length > 0) yield gaps.shift()!;
        count = yield* this.#changes(changes);
        if (hasGap) copier.restart();
        const relation = this.observer.undescribed;
        if (relation) yield* this.#describe(changes);
        const step = copier.takeArrived();
        if (step) yield* this.#atMarker(step, stream);
      }
      if (systemClock.monotonicMs() >= progressDueMs) {
        progressDueMs = systemClock.monotonicMs() + pollMs(postgresStatusMs);
        changes.progress(slotStart);
        yield this.#progress(stream);
      }
    }
  }

  async #checkLevel(since: CopyState["details"]): Promise<void> {
    const { memory } = this.#stage;
    if (this.#sendsDetails || !await isLevelOpen(4, this.#stage)) return;
    if (!await memory?.load(pipelineName)) {
      await memory?.save(pipelineName, crypto.randomUUID().slice(0, 8));
    }
    this.#copier.sendDetails(since, await memory?.load(pipelineName));
    this.#sendsDetails = true;
  }

  /** Yields the changes that were read, after the notices that they need. Returns their number. */
  async *#changes(changes: ChangeRecords): AsyncGenerator<ReadEvent, number> {
    const records = changes.take();
    if (!records) return 0;
    const { tables, states, position } = this.observer.takeFacts();
    const { batch, cursorAfter: inStream } = records, { count } = batch;
    this.#place = placeOf(changes, position);
    await this.#announce([...tables], states[0]!.state);
    yield* this.#taken();
    const cursorAfter = (i: number): string =>
      cursorWith(states.findLast(({ from }) => from <= i)!.state, inStream(i));
    this.#cursor = cursorAfter(count - 1);
    yield { kind: "records", batch, cursorAfter };
    return count;
  }

  async *#describe(changes: ChangeRecords): AsyncGenerator<ReadEvent> {
    const { observer } = this, relation = observer.undescribed!;
    const catalog = this.#catalog, known = catalog.tables.get(relation.id);
    if (
      observer.isNew(relation) ||
      known && !await this.#answer(catalog.isCurrent(known))
    ) {
      // The transaction that made a type must be visible before the catalog has the type.
      while (await this.#answer(this.#copier.visibility.hidden())) {
        await pause(postgresStatusMs / 10, this.#signal);
        yield { kind: "idle" };
      }
      await this.#answer(catalog.learn(relation.columns));
    }
    changes.replace(observer.describe(relation));
  }

  async *#atMarker(
    { tables, settled, before, read }: Arrival,
    stream: Stream,
  ): AsyncGenerator<ReadEvent> {
    const copier = this.#copier;
    let later = 0;
    const nextPlace = (): Place =>
      this.#place = placeOf(stream.changes, this.observer.position(++later));
    nextPlace();
    if (before.tables !== copier.state.tables) {
      this.observer.describeAgain(settled).forEach(stream.changes.update);
      this.#warnOfPartitions(settled, before);
    }
    const batches = this.#steps.recordsOf({
      settled,
      before,
      hasNewCatalog: tables !== this.#announcedTables,
      read: read && { ...read, rows: copiedRows(read.table, read.chunk) },
      nextPlace,
      forget: (id) => this.#announcer.forget(id),
      announce: (described, areSettled) =>
        this.#announce(
          described,
          copier.state,
          areSettled ? tables : undefined,
        ),
    });
    this.#announcedTables = tables;
    for await (const batch of batches) yield this.#event(batch);
    if (read) this.#reader.release();
    yield this.#progress(stream);
  }

  /** Adds a notice for each table whose last one is outdated. */
  async #announce(
    tables: readonly DescribedTable[],
    state = this.#copier.state,
    atMarker?: Step["tables"],
  ): Promise<void> {
    const catalog = this.#catalog;
    if (tables.some(({ columns }) => catalog.types.hasEnum(columns))) {
      await this.#answer(catalog.refreshLabels());
    }
    const changed = tables.filter((table) =>
      this.#announcer.announce(
        table,
        state,
        this.#place,
        atMarker?.get(table.id),
      )
    );
    if (changed.length > 0) {
      await this.#stage.types?.announce(changeType(changed));
    }
  }

  /** Without the option, a user may not expect that a target has more rows than the source. */
  #warnOfPartitions(tables: readonly KnownTable[], before: CopyState): void {
    const options = this.#options;
    if (options.old_partitions || !rulesOf(options, before).keepsPartitions) {
      return;
    }
    for (const table of tables) {
      const { id, schema, name } = table, seen = before.tables[id];
      if (!seen || !hasLostPartition(seen, table)) continue;
      this.#stage.log.warn(
        "A partition was dropped or detached, and its rows stay at the target, because an earlier version began this mirror. " +
          'Set "old_partitions" to remove or keep',
        { table: `${schema}.${name}` },
      );
    }
  }

  *#taken(): Generator<ReadEvent> {
    const batch = this.#records.take();
    if (batch) yield this.#event(batch);
  }

  #event(batch: BatchBuilder): ReadEvent {
    const cursor = this.#cursor;
    return { kind: "records", batch, cursorAfter: () => cursor };
  }

  #progress({ changes, slotStart }: Stream): ReadEvent {
    const cursor = cursorWith(this.#copier.state, changes.cursor(slotStart));
    if (cursor === this.#cursor) return { kind: "idle" };
    return { kind: "progress", cursor: this.#cursor = cursor };
  }

  #answer<T>(work: Promise<T>): Promise<T> {
    return answerOf(
      serverOf(this.#options),
      copyStepTimeoutMs,
      abortable(work, this.#signal),
    );
  }
}

function placeOf(changes: ChangeRecords, position: string): Place {
  const { lsn, eventTime } = changes.commit();
  return { position, metadata: { "postgres.lsn": lsn }, eventTime };
}
