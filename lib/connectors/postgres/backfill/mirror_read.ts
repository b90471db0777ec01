/** What a read with `existing_rows` needs of PostgreSQL's stream. */
import { systemClock } from "../../../base/clock.ts";
import { pause } from "../../../base/pause.ts";
import { pollMs } from "../../../base/poll.ts";
import type { BatchBuilder } from "../../../core/records/batch_builder.ts";
import type { Reached } from "../../shared/mirror/backfill/commits.ts";
import type { Arrival } from "../../shared/mirror/backfill/copier.ts";
import {
  type BatchParts,
  MirrorRead,
} from "../../shared/mirror/backfill/mirror_read.ts";
import { copyAll } from "../../shared/mirror/backfill/progress.ts";
import type { StreamPosition } from "../../shared/mirror/backfill/records.ts";
import { CopyReporter } from "../../shared/mirror/backfill/reporter.ts";
import type {
  ReadEvent,
  ReadGap,
  ReadStart,
  SourceEvent,
  StageContext,
} from "../../shared/contract/contract.ts";
import { wantsBlocks } from "../../shared/source/blocks.ts";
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
import { connectionsOf } from "../pool.ts";
import type { Position } from "../changes/position.ts";
import type { WalStream } from "../wire/wal_stream.ts";
import { Announcer } from "./announcer.ts";
import { Catalog, catalogSettings, type KnownTable } from "./catalog.ts";
import { ChunkReader } from "./chunk_reader.ts";
import { PostgresCopier, type PostgresForms } from "./copier.ts";
import { type CopyState, rulesOf, stateOf } from "./copy_state.ts";
import type { DescribedTable } from "./described_table.ts";
import { MirrorValues } from "./mirror_values.ts";
import { OmittedValues } from "../changes/omitted_values.ts";
import { StreamTables } from "./stream_tables.ts";
import { hasLostPartition } from "./table_marks.ts";

/** The source of a mirror waits this long for the rest of a transaction. Then it yields the changes that it has. */
const postgresCommitWaitMs = 10;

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

export class PostgresRead extends MirrorRead<PostgresForms> {
  readonly copier: PostgresCopier;
  readonly observer: StreamTables;
  readonly reporter: CopyReporter;
  readonly #sql: Sql;
  readonly #catalog: Catalog;
  readonly #announcer: Announcer;
  readonly #reader: ChunkReader;
  readonly #omitted: OmittedValues<DescribedTable>;
  #stream!: Stream;
  /** The changes of the last `pass`. */
  #count = 0;

  /** `settings` decide the text of values. */
  constructor(
    options: SourceOptions,
    stage: StageContext,
    settings: Settings,
    state: CopyState,
    start: ReadStart,
  ) {
    const progressMs = pollMs(postgresStatusMs);
    super({ stage, start, server: serverOf(options), progressMs });
    const slot = slotOf(options, stage), { log, memory } = stage;
    const sql = this.#sql = connect(options, catalogSettings);
    const catalog = this.#catalog = new Catalog(sql, options, slot, {
      log,
      load: (name) => memory?.load(name),
      save: (name, text) => memory?.save(name, text),
    });
    catalog.copied = state.tables;
    const reader = this.#reader = new ChunkReader(options, settings, {
      connections: connectionsOf(options),
    });
    const parts = { sql, catalog, reader, slot, stage };
    const copier = this.copier = new PostgresCopier(parts, state);
    const finder = new MirrorValues({
      ...parts,
      copier,
      inTime: (work) => this.inTime(work),
    });
    const omitted = this.#omitted = new OmittedValues(
      finder,
      stage,
      start.signal,
    );
    this.observer = new StreamTables(copier, catalog, this.marks, omitted);
    this.#announcer = new Announcer(catalog, this.records);
    this.reporter = new CopyReporter({
      distance: (cursor) => slotDistance(sql, slot, cursor),
      tables: () => catalog.tables.values(),
      leftOut: () => [...this.#stream.unpublished() ?? [], ...catalog.leftOut],
      waitsFor: () => copier.waitsFor,
      rowsSettled: this.rowsSettled,
    });
  }

  async *events(stream: Stream): AsyncGenerator<SourceEvent> {
    const { copier, reporter } = this, { cursor = "", signal } = stream.start;
    const close = (): Promise<unknown> =>
      Promise.all([
        disconnect(this.#sql),
        copier.close(),
        this.#reader.close(),
      ]);
    signal.addEventListener("abort", close);
    this.#stream = stream;
    if (stateOf(cursor)?.offset === copier.state.offset) {
      reporter.cursor = cursor;
    }
    try {
      yield* reporter.during(this.#events(), this.stage.memory, signal);
    } finally {
      signal.removeEventListener("abort", close);
      await close();
    }
  }

  protected async *pass(waitMs?: number): AsyncGenerator<ReadEvent> {
    const { wal, changes, gaps } = this.#stream, { copier } = this;
    await wal.ready(this.#count, waitMs);
    await this.#omitted.check();
    wal.read(changes.add);
    if (this.commits.areSent) await this.#readToCommit();
    const hasGap = gaps.length > 0;
    while (gaps.length > 0) yield gaps.shift()!;
    const records = changes.take();
    this.#count = records?.batch.count ?? 0;
    if (records) yield records;
    if (hasGap) copier.state = copyAll(copier.state);
    if (this.observer.isAwaited && !changes.isInTransaction) {
      this.observer.isAwaited = false;
      this.progressDueMs = 0;
    }
    if (this.observer.undescribed) yield* this.#describe();
  }

  protected override complete(batch: BatchBuilder): BatchParts | undefined {
    return this.#omitted.complete(batch);
  }

  protected streamCursor(): string {
    const { changes, slotStart } = this.#stream;
    changes.progress(slotStart);
    return changes.cursor(slotStart);
  }

  /** The transaction of a marker has no changes. */
  protected reached(): Reached {
    return {
      place: this.placeAt(this.observer.position()),
      isInTransaction: this.#stream.changes.isInTransaction &&
        !this.copier.hasArrived,
    };
  }

  protected enter(
    { settled, before }: Arrival<PostgresForms>,
  ): Promise<() => StreamPosition> {
    const { observer } = this;
    if (before.tables !== this.copier.state.tables) {
      const tables = [...settled.values()];
      observer.describeAgain(tables).forEach(this.#stream.changes.update);
      this.#warnOfPartitions(tables, before);
    }
    let later = 0;
    return Promise.resolve(() => this.placeAt(observer.position(++later)));
  }

  protected async announce(
    tables: readonly DescribedTable[],
    state: CopyState,
    place: StreamPosition,
    settled?: Catalog["tables"],
  ): Promise<void> {
    const catalog = this.#catalog;
    if (tables.some(({ columns }) => catalog.types.hasEnum(columns))) {
      await this.inTime(catalog.refreshLabels());
    }
    const changed = tables.filter((table) =>
      this.#announcer.announce(table, state, place, settled?.get(table.id))
    );
    if (changed.length > 0) {
      await this.stage.types?.announce(changeType(changed));
    }
  }

  protected forget(table: number): void {
    this.#announcer.forget(table);
  }

  async *#events(): AsyncGenerator<SourceEvent> {
    const { wal, changes, slotStart, gaps, start } = this.#stream;
    await this.copier.beginDetails(stateOf(start.cursor) ? "later" : "always");
    this.#reader.wantsLines = await wantsBlocks(this.stage);
    yield* this.run(changes.cursor(slotStart), () => gaps.length === 0);
    if (!start.signal.aborted) yield* wal.finish();
  }

  /** The server sends each message alone. Without their commit, the target would have to keep the changes. */
  async #readToCommit(): Promise<void> {
    const { wal, changes } = this.#stream;
    const endMs = systemClock.monotonicMs() + postgresCommitWaitMs;
    while (changes.awaitsCommit && systemClock.monotonicMs() < endMs) {
      await wal.ready(0, postgresCommitWaitMs);
      wal.read(changes.add);
    }
  }

  async *#describe(): AsyncGenerator<ReadEvent> {
    const { observer } = this, relation = observer.undescribed!;
    const catalog = this.#catalog, known = catalog.tables.get(relation.id);
    if (
      observer.isNew(relation) ||
      known && !catalog.sees(this.copier.visibility.open) &&
        (await this.inTime(catalog.outdated([known]))).length > 0
    ) {
      // The transaction that made a type must be visible before the catalog has the type.
      while (await this.inTime(this.copier.visibility.hidden())) {
        await pause(postgresStatusMs / 10, this.#stream.start.signal);
        yield { kind: "idle" };
      }
      await this.inTime(catalog.learn(relation.columns));
    }
    this.#stream.changes.replace(observer.describe(relation));
  }

  /** Without the option, a user may not expect that a target has more rows than the source. */
  #warnOfPartitions(tables: readonly KnownTable[], before: CopyState): void {
    const options = this.#catalog.options;
    if (options.old_partitions || !rulesOf(options, before).keepsPartitions) {
      return;
    }
    for (const table of tables) {
      const { id, schema, name } = table, seen = before.tables[id];
      if (!seen || !hasLostPartition(seen, table)) continue;
      this.stage.log.warn(
        "A partition was dropped or detached, and its rows stay at the target, which is the default of this mirror. " +
          'Set "old_partitions" to remove or keep',
        { table: `${schema}.${name}` },
      );
    }
  }

  protected placeAt(position: string): StreamPosition {
    const { lsn, eventTime } = this.#stream.changes.commit();
    return { position, metadata: { "postgres.lsn": lsn }, eventTime };
  }
}
