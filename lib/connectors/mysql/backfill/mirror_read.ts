/** What a read with `existing_rows` needs of the binlog. */
import { systemClock } from "../../../base/clock.ts";
import { positionText } from "../../../core/records/table_change.ts";
import type { Reached } from "../../shared/mirror/backfill/commits.ts";
import type { Arrival } from "../../shared/mirror/backfill/copier.ts";
import {
  aheadWarning,
  Delivered,
} from "../../shared/mirror/backfill/delivered.ts";
import { MirrorRead } from "../../shared/mirror/backfill/mirror_read.ts";
import { mirrorGap } from "../../shared/mirror/backfill/operator.ts";
import { afterGap, hasCopy } from "../../shared/mirror/backfill/progress.ts";
import type { StreamPosition } from "../../shared/mirror/backfill/records.ts";
import type {
  ReadEvent,
  ReadStart,
  SourceEvent,
  StageContext,
} from "../../shared/contract/contract.ts";
import { ChangedValues } from "../changed_values.ts";
import { GtidSet } from "../binlog/gtid_set.ts";
import type { ChangeStream } from "../changes/change_stream.ts";
import { cursorIn, cursorText } from "../changes/cursor.ts";
import { primaryOf } from "../changes/gaps.ts";
import { serverLogOf } from "../changes/server_log.ts";
import type { Connection } from "../connection.ts";
import { serverOf } from "../faults.ts";
import { mysqlProgressMs } from "../limits.ts";
import type { SourceOptions } from "../source_definition.ts";
import { MySqlCopier, type MySqlForms } from "./copier.ts";
import type { CopyState } from "./copy_state.ts";
import type { DescribedTable } from "./described_table.ts";
import { commitOf, StepPositions } from "./positions.ts";
import type { ServerRules } from "./rules.ts";
import { StreamTables } from "./stream_tables.ts";

export class MySqlRead extends MirrorRead<MySqlForms> {
  readonly copier: MySqlCopier;
  readonly observer: StreamTables;
  readonly #db: Connection;
  readonly #positions: StepPositions;
  readonly #delivered: Delivered;
  /** The text of each table's last notice. */
  readonly #announced = new Map<
    number,
    { readonly text: string; readonly hasCopy: boolean }
  >();
  readonly #changed: ChangedValues;
  #stream!: ChangeStream;

  constructor(
    state: CopyState,
    db: Connection,
    options: SourceOptions,
    rules: ServerRules,
    stage: StageContext,
    start: ReadStart,
  ) {
    const progressMs = mysqlProgressMs / 4;
    super({ stage, start, server: serverOf(options), progressMs });
    this.copier = new MySqlCopier(state, db, options, rules, stage);
    this.observer = new StreamTables(
      this.copier,
      rules,
      db.serverId,
      this.marks,
      stage.log,
    );
    this.#db = db;
    this.#changed = new ChangedValues(stage);
    this.#positions = new StepPositions(stage);
    this.#delivered = new Delivered(stage.memory);
  }

  /** `cursor` has the state with which this read was made. */
  async *events(
    stream: ChangeStream,
    { cursor, signal, atEnd }: ReadStart,
  ): AsyncGenerator<SourceEvent> {
    const { copier } = this, stored = copier.state;
    this.#stream = copier.stream = stream;
    await this.#positions.load(stored);
    yield* this.#passGaps(stream.open(cursor));
    const log = await this.inTime(serverLogOf(this.#db));
    const isAhead = await this.#delivered.begin(stored, primaryOf(log));
    atEnd?.(() => this.#delivered.end(`${this.#sent()}`));
    // After a gap, the copy has begun already.
    if (isAhead && copier.state.offset === stored.offset) {
      this.stage.log.warn(aheadWarning, { server_id: log.server });
      this.#copyAll();
    }
    // The rest of this transaction comes before the first step, and can start a cascade.
    if (stream.isInTransaction) await this.inTime(copier.loadCatalog());
    yield* this.run(cursorText(stream.cursor));
    if (!signal.aborted) yield { kind: "end" };
  }

  protected pass(): AsyncIterable<ReadEvent> {
    return this.#passGaps(this.#stream.step());
  }

  protected placeAt(position: string): StreamPosition {
    const seconds = BigInt(Math.floor(systemClock.nowMs() / 1_000));
    return { position, metadata: {}, eventTime: { seconds, nanos: 0 } };
  }

  /** The state may have followed a statement that the cursor does not cover yet. */
  protected streamCursor(): string | undefined {
    const { isInTransaction, cursor } = this.#stream;
    return isInTransaction ? undefined : cursorText(cursor);
  }

  /** The next commit lies between a transaction and the steps behind it. */
  protected reached(): Reached {
    const { isInTransaction, transaction: open, cursor } = this.#stream;
    const commit = commitOf(this.copier.state, (open?.start ?? cursor).number) +
      (isInTransaction ? 0 : 1);
    const place = this.placeAt(positionText(BigInt(commit), open?.rows ?? 0));
    return { place, isInTransaction };
  }

  protected async enter(
    { reads, hasNewCatalog }: Arrival<MySqlForms>,
  ): Promise<() => StreamPosition> {
    const { state, toAnnounce } = this.copier, stream = this.#stream;
    const isPlain = !hasNewCatalog && toAnnounce.size === 0 &&
      reads.length > 0 && reads.every((it) => "of" in it && !it.isLast);
    const place = this.placeAt(
      await this.#positions.next(state, stream.cursor.number, !isPlain),
    );
    if (hasNewCatalog) stream.describeAgain();
    for (const { known, rows } of reads) {
      known.columns.forEach((column, n) =>
        this.#changed.add(known, column, rows.changed[n])
      );
    }
    this.#changed.report();
    return () => place;
  }

  protected announce(
    tables: readonly DescribedTable[],
    state: CopyState,
    place: StreamPosition,
  ): Promise<void> {
    for (const table of tables) {
      const last = this.#announced.get(table.id),
        isCopied = hasCopy(state, table.id);
      const text = table.text + JSON.stringify(table.notice);
      this.#announced.set(table.id, { text, hasCopy: isCopied });
      if (text === last?.text && (isCopied || !last.hasCopy)) continue;
      this.records.notice(table, {
        ...table.notice,
        ...isCopied && { hasCopy: true },
      }, place);
    }
    return Promise.resolve();
  }

  protected forget(table: number): void {
    this.#announced.delete(table);
  }

  /** After a gap, all tables are copied again. */
  async *#passGaps(
    events: AsyncIterable<ReadEvent>,
  ): AsyncGenerator<ReadEvent> {
    let hasGap = false;
    for await (const event of events) {
      hasGap ||= event.kind === "gap";
      yield event.kind === "gap" ? mirrorGap(event, this.stage) : event;
    }
    if (hasGap) this.#copyAll();
  }

  /** The finished transactions, and the last transaction if only its start was sent. */
  #sent(): GtidSet {
    const { last } = cursorIn(this.cursor) ?? {};
    return this.#stream.cursor.done.union(GtidSet.parse(last?.gtid ?? ""));
  }

  #copyAll(): void {
    const stream = this.#stream;
    this.#delivered.forget();
    // An earlier read may have passed this gap, and died before it stored its cursor.
    const { state } = this.copier;
    this.copier.restart(
      afterGap(
        state,
        this.#positions.commit - commitOf(state, stream.cursor.number),
      ),
    );
    stream.describeAgain();
  }
}
