/**
 * One read of a source with `existing_rows`. It puts changes, chunks and notices into one order, and gives each a
 * cursor with the state of the copy.
 */
import { abortable } from "../../../../base/abortable.ts";
import { systemClock } from "../../../../base/clock.ts";
import type { BatchBuilder } from "../../../../data/batch_builder.ts";
import { aheadWarning, Delivered } from "../../../../mirror/copy/delivered.ts";
import { mirrorGap } from "../../../../mirror/copy/operator.ts";
import {
  afterGap,
  cursorWith,
  hasCopy,
} from "../../../../mirror/copy/progress.ts";
import { CopyRecords, type Place } from "../../../../mirror/copy/records.ts";
import { CopySteps } from "../../../../mirror/copy/steps.ts";
import { copyStepTimeoutMs } from "../../../../mirror/limits.ts";
import { answerOf } from "../../../connection/session_writer.ts";
import type {
  ReadEvent,
  ReadRecords,
  ReadStart,
  StageContext,
} from "../../../contract.ts";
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
import { Copier, type KnownTable } from "./copier.ts";
import type { CopyState, Rules } from "./copy_state.ts";
import type { DescribedTable } from "./described_table.ts";
import { commitOf, StepPositions } from "./positions.ts";
import { StreamTables } from "./stream_tables.ts";

export class MirrorRead {
  readonly copier: Copier;
  readonly observer: StreamTables;
  readonly #db: Connection;
  readonly #options: SourceOptions;
  readonly #stage: StageContext;
  readonly #records: CopyRecords;
  readonly #steps: CopySteps<KnownTable, DescribedTable>;
  readonly #positions: StepPositions;
  readonly #delivered: Delivered;
  /** The text of each table's last notice. */
  readonly #announced = new Map<
    number,
    { readonly text: string; readonly hasCopy: boolean }
  >();
  readonly #changed: ChangedValues;
  /** The cursor of the last event. Records that are not in the binlog repeat it. */
  #cursor = "";

  constructor(
    state: CopyState,
    db: Connection,
    options: SourceOptions,
    rules: Rules,
    stage: StageContext,
  ) {
    this.copier = new Copier(state, db, options, rules, stage);
    this.observer = new StreamTables(this.copier, rules, db.serverId);
    this.#db = db;
    this.#options = options;
    this.#stage = stage;
    this.#changed = new ChangedValues(stage);
    this.#records = new CopyRecords(stage);
    this.#steps = new CopySteps(
      this.copier,
      this.#records,
      stage.log,
      stage.memory,
    );
    this.#positions = new StepPositions(stage.memory);
    this.#delivered = new Delivered(stage.memory);
  }

  /** `cursor` has the state with which this read was made. */
  async *events(
    stream: ChangeStream,
    { cursor, signal, until, atEnd }: ReadStart,
  ): AsyncGenerator<ReadEvent> {
    const { copier, observer } = this, stored = copier.state;
    const inTime = <T>(work: Promise<T>): Promise<T> =>
      answerOf(
        serverOf(this.#options),
        copyStepTimeoutMs,
        abortable(work, signal),
      );
    await this.#positions.load(stored);
    yield* this.#passGaps(stream, stream.open(cursor));
    const log = await inTime(serverLogOf(this.#db));
    const isAhead = await this.#delivered.begin(stored, primaryOf(log));
    atEnd?.(() => this.#delivered.end(`${this.#sent(stream)}`));
    // After a gap, the copy has begun already.
    if (isAhead && copier.state.offset === stored.offset) {
      this.#stage.log.warn(aheadWarning, { server_id: log.server });
      this.#copyAll(stream);
    }
    this.#cursor = cursorWith(copier.state, cursorText(stream.cursor));
    // The rest of this transaction comes before the first step, and can start a cascade.
    if (stream.isInTransaction) await inTime(copier.loadGraph());
    const hasArrived = (): boolean =>
      !stream.isInTransaction && copier.hasArrived(stream.cursor.done);
    for (let progressDueMs = 0; !signal.aborted;) {
      const { isDue } = copier, advances = isDue && !stream.isInTransaction;
      observer.isAwaited = isDue && !advances;
      const mayPass = !advances ||
        await inTime(copier.advance(stream.cursor.done));
      // The first step of this read follows all changes that the server had at its start.
      if (until && advances && copier.isDone) {
        yield this.#progress(stream);
        return yield { kind: "end" };
      }
      if (mayPass && !hasArrived()) {
        yield* this.#passGaps(stream, stream.step());
      }
      if (hasArrived()) yield* this.#atStep(stream);
      if (systemClock.monotonicMs() >= progressDueMs) {
        progressDueMs = systemClock.monotonicMs() + mysqlProgressMs / 4;
        yield this.#progress(stream);
      }
    }
  }

  /** After a gap, all tables are copied again. */
  async *#passGaps(
    stream: ChangeStream,
    events: AsyncIterable<ReadEvent>,
  ): AsyncGenerator<ReadEvent> {
    let hasGap = false;
    for await (const event of events) {
      if (event.kind === "records") yield* this.#changes(event);
      else if (event.kind === "gap") {
        hasGap = true;
        yield mirrorGap(event, this.#stage);
      }
    }
    if (hasGap) this.#copyAll(stream);
  }

  /** The transactions that were read, and one that was sent in part. */
  #sent(stream: ChangeStream): GtidSet {
    const { last } = cursorIn(this.#cursor) ?? {};
    return stream.cursor.done.union(GtidSet.parse(last?.gtid ?? ""));
  }

  #copyAll(stream: ChangeStream): void {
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

  /** Yields changes after the notices that they need. */
  *#changes(
    { batch, cursorAfter: inStream }: ReadRecords,
  ): Generator<ReadEvent> {
    const { tables, states, position } = this.observer.takeFacts();
    this.#announce(tables, states[0]!.state, placeAt(position));
    const notices = this.#records.take();
    if (notices) yield this.#event(notices);
    const cursorAfter = (i: number): string =>
      cursorWith(states.findLast(({ from }) => from <= i)!.state, inStream(i));
    this.#cursor = cursorAfter(batch.count - 1);
    yield { kind: "records", batch, cursorAfter };
  }

  async *#atStep(stream: ChangeStream): AsyncGenerator<ReadEvent> {
    const { copier } = this, { read, ...step } = await copier.arrive();
    const { state, toAnnounce } = copier;
    const isPlain = read && "of" in read && !read.isLast &&
      !step.hasNewCatalog && toAnnounce.size === 0;
    const place = placeAt(
      await this.#positions.next(state, stream.cursor.number, !isPlain),
    );
    if (step.hasNewCatalog) stream.describeAgain();
    const batches = this.#steps.recordsOf({
      ...step,
      read: read && { ...read, table: copier.describe(read.known) },
      nextPlace: () => place,
      forget: (id) => this.#announced.delete(id),
      announce: (tables) =>
        Promise.resolve(this.#announce(tables, copier.state, place)),
    });
    for await (const batch of batches) yield this.#event(batch);
    read?.known.columns.forEach((column, n) =>
      this.#changed.add(read.known, column, read.rows.changed[n])
    );
    this.#changed.report();
    yield this.#progress(stream);
  }

  /** Adds a notice for each table whose last one is outdated. */
  #announce(
    tables: Iterable<DescribedTable>,
    state: CopyState,
    place: Place,
  ): void {
    for (const table of tables) {
      const last = this.#announced.get(table.id),
        isCopied = hasCopy(state, table.id);
      const text = table.text + JSON.stringify(table.notice);
      this.#announced.set(table.id, { text, hasCopy: isCopied });
      if (text === last?.text && (isCopied || !last.hasCopy)) continue;
      this.#records.notice(table, {
        ...table.notice,
        ...isCopied && { hasCopy: true },
      }, place);
    }
  }

  #event(batch: BatchBuilder): ReadEvent {
    const cursor = this.#cursor;
    return { kind: "records", batch, cursorAfter: () => cursor };
  }

  #progress(stream: ChangeStream): ReadEvent {
    // The state may have followed a statement that the cursor does not cover yet.
    if (stream.isInTransaction) return { kind: "idle" };
    const cursor = cursorWith(this.copier.state, cursorText(stream.cursor));
    if (cursor === this.#cursor) return { kind: "idle" };
    return { kind: "progress", cursor: this.#cursor = cursor };
  }
}

function placeAt(position: string): Place {
  const seconds = BigInt(Math.floor(systemClock.nowMs() / 1_000));
  return { position, metadata: {}, eventTime: { seconds, nanos: 0 } };
}
