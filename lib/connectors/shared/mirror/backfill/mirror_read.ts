/**
 * One read of a source with `existing_rows`. It puts changes, chunks and notices into one order, and gives each a
 * cursor with the state of the copy.
 *
 * The abstract members are what a database supplies.
 */
import { abortable } from "../../../../base/abortable.ts";
import { systemClock } from "../../../../base/clock.ts";
import { pause } from "../../../../base/pause.ts";
import { answerOf } from "../../connection/session_writer.ts";
import type {
  ReadEvent,
  ReadRecords,
  ReadStart,
  SourceEvent,
  StageContext,
} from "../../contract/contract.ts";
import type { BatchBuilder } from "../../../../core/records/batch_builder.ts";
import type { Block } from "../../../../core/records/blocks/block.ts";
import { chunkBytesMax, copyStepTimeoutMs } from "../limits.ts";
import { ChangeMarks } from "./change_marks.ts";
import { Commits, commitTable, type Reached } from "./commits.ts";
import type { Arrival, Copier, Forms, Pause, Read } from "./copier.ts";
import { floorWarning, liftedState } from "./floor.ts";
import {
  afterRead,
  begin,
  cursorWith,
  type Job,
  nextGroup,
  type Running,
} from "./progress.ts";
import { CopyRecords, type StreamPosition } from "./records.ts";
import { SentTables } from "./sent_tables.ts";

export interface ReadParts {
  readonly stage: StageContext;
  readonly start: Pick<ReadStart, "signal" | "until" | "unsettled">;
  /** Names the server in errors. */
  readonly server: string;
  /** A cursor without records moves at most this often. */
  readonly progressMs: number;
}

/** Yields the records of a batch in parts, and returns the last part. */
export type BatchParts = AsyncGenerator<BatchBuilder, BatchBuilder>;

export abstract class MirrorRead<F extends Forms> {
  abstract readonly copier: Copier<F>;
  protected readonly records: CopyRecords;
  protected readonly commits: Commits;
  protected readonly marks: ChangeMarks<F>;
  protected readonly stage: StageContext;
  /** The cursor of the last event. Records that are not in the server's log repeat it. */
  protected cursor = "";
  /** From this time on, the cursor moves even without a record. */
  protected progressDueMs = 0;
  readonly #parts: ReadParts;
  readonly #sent: SentTables;
  readonly #announcedJobs = new WeakSet<Job>();
  /** The next step, if it has begun while the rows of the last one are sent. */
  #ahead: Promise<Pause | undefined> | undefined;
  /** The copy whose chunk was sent last, with the rows that the host has got. */
  #sending: Running | undefined;

  constructor(parts: ReadParts) {
    const stage = this.stage = parts.stage;
    this.#parts = parts;
    this.records = new CopyRecords(stage);
    this.commits = new Commits(stage);
    this.marks = new ChangeMarks(this.commits);
    this.#sent = new SentTables(stage);
  }

  /** A stored cursor counts only whole steps, and one step can have 200,000 rows. */
  readonly rowsSettled = (stored: Running): number => {
    const sent = this.#sending;
    const isSame = sent?.table === stored.table &&
      sent.partition === stored.partition && sent.since === stored.since;
    const unsettled = this.#parts.start.unsettled?.() ?? Infinity;
    return Math.max(stored.rows, isSame ? sent.rows - unsettled : 0);
  };

  /** Waits for the stream, and yields its gaps and at most one batch of changes. It stops at a barrier. */
  protected abstract pass(waitMs?: number): AsyncIterable<ReadEvent>;
  /** Replaces a batch of changes that lack values. It can change the copier's state. */
  protected complete?(batch: BatchBuilder): BatchParts | undefined;
  protected abstract placeAt(position: string): StreamPosition;
  /** The place behind all that has passed. Undefined if the state is ahead of it. */
  protected abstract streamCursor(): string | undefined;
  /** A place behind all changes that have passed. It has the commit of an open transaction. */
  protected abstract reached(): Reached;
  /** Prepares the records of a step. Each place is not before the last one, and behind all earlier records if a copy begins or ends. */
  protected abstract enter(arrival: Arrival<F>): Promise<() => StreamPosition>;
  /** Adds a notice for each table whose last one is outdated. `settled` is given if the tables are of a step's catalog. */
  protected abstract announce(
    tables: readonly F["table"][],
    state: F["state"],
    place: StreamPosition,
    settled?: Arrival<F>["settled"],
  ): Promise<void>;
  /** The next `announce` of this table adds a notice. */
  protected abstract forget(table: number): void;

  /** With `until`, it ends when nothing is left to copy. Its first step follows all changes that the server had at its start. */
  protected async *run(
    streamCursor: string,
    mayEnd = (): boolean => true,
  ): AsyncGenerator<SourceEvent> {
    const { copier } = this, { signal, until } = this.#parts.start;
    this.cursor = cursorWith(copier.state, streamCursor);
    while (!signal.aborted) {
      const wait = await (this.#ahead ?? this.inTime(copier.advance()));
      this.#ahead = undefined;
      if (until && copier.isDone && mayEnd()) return yield this.#progress();
      if (wait?.holds) await pause(wait.ms, signal);
      else if (!copier.hasArrived) {
        await this.commits.check();
        for await (const event of this.pass(wait?.ms)) {
          if (event.kind === "records") yield* this.#changes(event);
          else yield event;
        }
        this.#addCommit();
        yield* this.#taken();
      }
      if (copier.hasArrived) {
        yield* this.#step(await this.inTime(copier.arrive()));
      }
      if (systemClock.monotonicMs() >= this.progressDueMs) {
        this.progressDueMs = systemClock.monotonicMs() + this.#parts.progressMs;
        yield this.#progress();
      }
    }
  }

  protected inTime<T>(work: Promise<T>): Promise<T> {
    const { server, start } = this.#parts;
    return answerOf(server, copyStepTimeoutMs, abortable(work, start.signal));
  }

  /** Yields changes after the notices that they need. */
  async *#changes(
    { batch, cursorAfter: inStream }: ReadRecords,
  ): AsyncGenerator<ReadEvent> {
    const { commits, marks, cursor: before } = this;
    const tables = [...marks.tables.values()], states = marks.states.splice(0);
    const place = commits.sending(this.placeAt(marks.position));
    marks.tables.clear();
    await this.announce(tables, states[0]!.state, place);
    yield* this.#taken();
    const cursorAfter = (i: number): string =>
      cursorWith(states.findLast(({ from }) => from <= i)!.state, inStream(i));
    const parts = this.complete?.(batch);
    if (parts) {
      const end = inStream(batch.count - 1);
      batch = yield* this.#allButLast(parts);
      this.cursor = cursorWith(this.copier.state, end);
    } else {
      this.cursor = cursorAfter(batch.count - 1);
      if (!commits.areSent) {
        return yield { kind: "records", batch, cursorAfter };
      }
    }
    this.#addCommit(batch);
    // `verify` takes a cursor behind a transaction as proof that the target shows it. So it waits for the notice.
    const { cursor } = this, last = batch.count - 1;
    yield {
      kind: "records",
      batch,
      cursorAfter: (i) => i === last ? cursor : before,
    };
  }

  async *#allButLast(
    parts: BatchParts,
  ): AsyncGenerator<ReadEvent, BatchBuilder> {
    while (true) {
      const { done, value } = await parts.next();
      if (done) return value;
      yield this.#event(value);
    }
  }

  /** In the batch of its changes, the notice reaches the target with them. */
  #addCommit(batch?: BatchBuilder): void {
    const place = this.commits.due(() => this.reached());
    if (!place) return;
    const table = commitTable(this.copier.state.origin);
    this.records.notice(table, { kind: "commit" }, place, batch);
    this.cursor = this.#cursorNow() ?? this.cursor;
  }

  /** Records of one kind follow each other, so that a target can write many tables at once. */
  async *#step(arrival: Arrival<F>): AsyncGenerator<SourceEvent> {
    const { copier } = this, { reads, settled } = arrival;
    const nextPlace = await this.enter(arrival), place = nextPlace();
    await this.#sent.follow(copier.state, [...settled.values()]);
    const announced = await this.#announceChanges(arrival, place);
    await this.announce(reads.map((it) => it.table), copier.state, place);
    for (const read of reads) {
      copier.state = afterRead(copier.state, read, read.rows.count);
    }
    const { running } = copier.state;
    // Two very large rows are not held at once.
    if (running && reads.every(({ bytes }) => bytes <= chunkBytesMax)) {
      (this.#ahead = this.inTime(copier.advance())).catch(() => {});
    }
    yield* this.#rows(reads, nextPlace(), nextPlace());
    if (!running) await this.#beginNext(settled, announced, nextPlace());
    yield* this.#taken();
    yield this.#progress();
  }

  /** Returns tables that have got a notice. */
  async #announceChanges(
    { before, settled, hasNewCatalog }: Arrival<F>,
    place: StreamPosition,
  ): Promise<ReadonlySet<number>> {
    const { copier } = this, { state, toAnnounce } = copier;
    // A target that lacks rows must learn of each queued copy before the first one begins.
    for (const job of state.queue) {
      if (job.partition || this.#announcedJobs.has(job)) continue;
      this.#announcedJobs.add(job);
      toAnnounce.add(job.table);
    }
    const due = new Set(toAnnounce);
    toAnnounce.clear();
    if (hasNewCatalog || due.size > 0 || before.tables !== state.tables) {
      for (const id of due) this.forget(id);
      // A table must leave its name before a new table takes it.
      const isNew = ({ id }: F["known"]): number => id in before.tables ? 0 : 1;
      const tables = [...settled.values()].sort((a, b) => isNew(a) - isNew(b))
        .map((known) => copier.describe(known));
      await this.announce(tables, state, place, settled);
    }
    return due;
  }

  *#rows(
    reads: readonly Read<F>[],
    place: StreamPosition,
    end: StreamPosition,
  ): Generator<SourceEvent> {
    for (const read of reads) {
      const { table, rows } = read;
      let sent = 0;
      for (const part of this.#partsOf(table, rows, place)) {
        sent = Math.min(rows.count, sent + part.count);
        yield this.#event(part);
        if ("of" in read) {
          this.#sending = { ...read.of, rows: read.of.rows + sent };
        }
      }
      read.release?.();
    }
    for (const read of reads) {
      if (!("of" in read) || !read.isLast || read.of.partition) continue;
      const { table, of, rows } = read;
      this.records.notice(table, { kind: "copied", since: of.since }, end);
      this.stage.log.info("Table copied", {
        table: table.name,
        rows: of.rows + rows.count,
      });
    }
  }

  *#partsOf(
    table: F["table"],
    rows: F["rows"],
    place: StreamPosition,
  ): Generator<Block | BatchBuilder> {
    yield* this.records.blocks(table, rows, place);
    yield* this.records.rows(table, rows, place);
  }

  /** The start of a copy comes before its first chunk is read, so that each change in the chunk's time follows it. */
  async #beginNext(
    settled: Arrival<F>["settled"],
    announced: ReadonlySet<number>,
    place: StreamPosition,
  ): Promise<void> {
    const { copier, stage: { memory, log } } = this;
    const lifted = await liftedState(memory, copier.state, place.position);
    if (lifted) {
      log.warn(floorWarning);
      // The next step has the new positions.
      copier.state = lifted;
      return;
    }
    const jobs = nextGroup(copier.state, (id) => settled.get(id)?.rows);
    const tables = jobs.filter((job) => !job.partition)
      .map((job) => copier.describe(settled.get(job.table)!));
    // A target may have lost a table since its last notice.
    for (const { id } of tables) if (!announced.has(id)) this.forget(id);
    await this.announce(tables, copier.state, place, settled);
    for (const it of tables) this.records.notice(it, { kind: "copy" }, place);
    copier.state = begin(copier.state, place.position, jobs.length);
  }

  *#taken(): Generator<ReadEvent> {
    const batch = this.records.take();
    if (batch) yield this.#event(batch);
  }

  #event<Rows extends BatchBuilder | Block>(batch: Rows): ReadEvent<Rows> {
    const { cursor } = this;
    return { kind: "records", batch, cursorAfter: () => cursor };
  }

  #cursorNow(): string | undefined {
    const inStream = this.streamCursor();
    return inStream && cursorWith(this.copier.state, inStream);
  }

  #progress(): ReadEvent {
    const cursor = this.#cursorNow();
    if (!cursor || cursor === this.cursor) return { kind: "idle" };
    return { kind: "progress", cursor: this.cursor = cursor };
  }
}
