/**
 * Stores the dead letters of one stage. A record is settled when its dead letter is stored. If the store has no room,
 * dead letters wait here. If too many wait, the stage stops taking records.
 *
 * A replay makes room, so it never waits for room. Take a full store, and the dead letter x that waits here:
 *
 *   a, b and c are replayed, so the stage takes records again.
 *   a fails again. It goes before x, because it takes the place of its original.
 *   b fails in two parts, and the second finds no room. Its replay is refused, and the original stays.
 *   c passes, and x gets its room.
 */
import type { SourceAccount } from "../acks/budget.ts";
import { type Giver, markOf } from "../acks/receipts.ts";
import { type Failure, failureOf } from "../failure.ts";
import { noChecksum } from "../../../base/content_checksum.ts";
import { sourceLineage } from "../lineage.ts";
import type { RecordBuffer } from "../record_buffer.ts";
import type { FailedRecord } from "../ports.ts";
import { backoffMs } from "../../../base/retry.ts";
import { asConveyorError } from "../../../base/errors.ts";
import { letterBytesAtOnce, lettersAtOnceMax } from "../../limits.ts";
import type { StageScope } from "./stage_scope.ts";
import { RecordState } from "../../../../proto/messages/trace.ts";
import type { Sighting } from "../traces/sighting.ts";
import { errorsAfterReplay } from "../replay_errors.ts";
import { noteError } from "./stage_errors.ts";
import { chosenSinks } from "./chosen_sinks.ts";

/** Dead letters that wait to be stored, and their bytes. Above either, the stage waits. */
const lettersWaitingMax = 1_000;
const letterBytesWaitingMax = 16 * 1024 * 1024;
/** If a larger source record was split, only the first of its dead letters in a row keeps it. */
const letterSourceRepeatedBytesMax = 16 * 1024;

interface Tried {
  readonly attempts: number;
  /** In ms since the epoch. */
  readonly firstFailureMs: number | undefined;
}

interface Waiting {
  /** True if the record counts as processed only when it is stored. Until then it would pass for a written one. */
  readonly isUncounted: boolean;
  readonly slot: number;
  readonly account: SourceAccount;
  readonly sinceMs: number | undefined;
  readonly deadLetter: FailedRecord;
  readonly giver: Giver;
  /** Of its receipt. */
  readonly mark: number;
}

export class DeadLetterQueue {
  readonly #stage: StageScope;
  /** Gives the receipts of records that have failed in the stage. */
  readonly #calls: Giver;
  /** Gives the receipts of records that have passed the stage. */
  readonly #routes: Giver;
  readonly #waiting: Waiting[] = [];
  /** The dead letters of replayed records. They go first. */
  readonly #replayed: Waiting[] = [];
  #bytes = 0;
  #putting = false;
  #failures = 0;
  #trouble: Failure | undefined;
  #cancelTimer: (() => void) | undefined;
  #closed = false;
  /** The source record that the latest dead letter was made of. */
  #lastOrigin = { order: -1, place: 0 };

  constructor(stage: StageScope) {
    this.#stage = stage;
    this.#calls = { ...stage.giver, isLetter: true };
    this.#routes = { ...this.#calls, isUnrouted: true };
  }

  /** Number of dead letters that are not stored yet. */
  get count(): number {
    return this.#waiting.length + this.#replayed.length;
  }

  /** True while dead letters are being stored or about to be. */
  get busy(): boolean {
    return this.#putting || this.count > 0 && this.#failures === 0;
  }

  /** True if the stage must not take records. */
  get blocks(): boolean {
    if (this.#failures > 0 && this.#stage.run.replays > 0) return false;
    return this.#failures > 0 || this.count >= lettersWaitingMax ||
      this.#bytes >= letterBytesWaitingMax;
  }

  /** Why dead letters cannot be stored. Undefined if they can. */
  get trouble(): Failure | undefined {
    return this.#trouble;
  }

  /** Makes record `i` of `buffer` a dead letter. `tried` is set if the record has failed in a lane. */
  add(
    buffer: RecordBuffer,
    i: number,
    failure: Failure & Pick<FailedRecord, "sentTo">,
    tried?: Tried,
  ): void {
    const { run, settings } = this.#stage;
    const slot = buffer.slots[i]!;
    this.#noteFailed(slot, failure);
    const replay = run.context.replays.get(slot);
    const deadLetter = this.letterOf(buffer, i, failure, tried);
    this.#bytes += bytesOf(deadLetter);
    const account = run.context.tracker.accountOf(slot);
    run.context.budget.addOutputs(account, bytesOf(deadLetter));
    const isUncounted = tried !== undefined && settings.kind !== "relay";
    const sinceMs = buffer.queuedMs;
    const queue = replay ? this.#replayed : this.#waiting;
    const giver = tried ? this.#calls : this.#routes;
    const mark = markOf(buffer, i);
    queue.push({
      slot,
      account,
      sinceMs,
      deadLetter,
      isUncounted,
      giver,
      mark,
    });
    if (replay && queue.length === 1) this.tryNow();
    else this.#put();
  }

  /** The dead letter that `add` would store. */
  letterOf(
    buffer: RecordBuffer,
    i: number,
    failure: Failure & Pick<FailedRecord, "sentTo">,
    tried?: Tried,
  ): FailedRecord {
    const { attempts = 0, firstFailureMs } = tried ?? {};
    const { run, settings } = this.#stage;
    const nowMs = run.context.ports.clock.nowMs();
    const slot = buffer.slots[i]!;
    const replay = run.context.replays.get(slot);
    const lineage = buffer.lineageOf(i);
    const sourceRecord = lineage === sourceLineage
      ? undefined
      : replay?.sourceRecord ?? this.#sourceRecordOf(slot);
    const checksum = run.context.tracker.checksumOf(slot);
    const onlySinks = chosenSinks(run.context, slot);
    const cause = {
      lineage,
      stageId: settings.id,
      errorCode: failure.code,
      errorMessage: failure.message,
    };
    return {
      record: buffer.view.record(i),
      ...checksum !== noChecksum && { checksum },
      ...sourceRecord && { sourceRecord },
      ...failure.sentTo && { sentTo: failure.sentTo },
      ...onlySinks && { onlySinks },
      pipelineId: run.pipeline.id,
      ...cause,
      ...replay?.cause && errorsAfterReplay(replay.cause, cause),
      attempts: attempts + (replay?.attempts ?? 0),
      firstFailureMs: replay?.firstFailureMs ?? firstFailureMs ?? nowMs,
      lastFailureMs: nowMs,
      replayOf: replay?.letterId,
    };
  }

  /** Settles a record whose dead letter the caller has stored. */
  settleStored(
    slot: number,
    mark: number,
    deadLetter: FailedRecord,
    failure: Failure,
  ): void {
    this.#noteFailed(slot, failure);
    this.#noteStored({ slot, mark, deadLetter, giver: this.#calls });
    this.#stage.run.settle(Uint32Array.of(slot));
  }

  /** Ends the pause after a refusal. */
  tryNow(): void {
    this.#cancelTimer?.();
    this.#cancelTimer = undefined;
    this.#put();
  }

  /** Finds the records in these slots. */
  *find(slots: ReadonlySet<number>): Iterable<Sighting> {
    for (
      const { slot, sinceMs, deadLetter } of this.#waiting.concat(
        this.#replayed,
      )
    ) {
      if (slots.has(slot)) {
        const { attempts, record } = deadLetter;
        const read = () => record;
        yield { slot, state: RecordState.Waiting, sinceMs, attempts, read };
      }
    }
  }

  /** Removes all waiting dead letters. Calls `each` with the slot of each. */
  takeUnfinished(each: (slot: number) => void): void {
    this.close();
    for (const queue of [this.#waiting, this.#replayed]) {
      for (const { slot } of this.#remove(queue, queue.length)) each(slot);
    }
  }

  close(): void {
    this.#closed = true;
    this.#cancelTimer?.();
    this.#cancelTimer = undefined;
  }

  #noteFailed(slot: number, failure: Failure): void {
    const { run: { context, pipeline }, settings } = this.#stage;
    noteError(this.#stage, failure);
    context.tracker.watched.missed(slot, pipeline.stages[settings.index]!);
    const replay = context.replays.get(slot);
    if (replay !== undefined) replay.failure = failure;
  }

  /** After an edit, the record skips the stage, or a replay would repeat it. */
  #noteStored(
    { slot, mark, deadLetter, giver }: Pick<
      Waiting,
      "slot" | "mark" | "deadLetter" | "giver"
    >,
  ): void {
    const { run: { context }, counters } = this.#stage;
    context.tracker.receiptWriter.note(giver, [slot], mark);
    counters.deadLettered++;
    context.counters.deadLettered++;
    context.tracer?.deadLettered(slot, deadLetter);
    context.deadLetterLog.note(deadLetter);
  }

  /** The batch of a record is kept until its ack anyway. A large record that was split is copied for its first part only. */
  #sourceRecordOf(slot: number): Uint8Array | undefined {
    const { batch, place } = this.#stage.run.context.tracker.originOf(slot);
    const last = this.#lastOrigin;
    this.#lastOrigin = { order: batch.order, place };
    const isRepeated = last.order === batch.order && last.place === place;
    const isLarge = batch.recordAt(place).length > letterSourceRepeatedBytesMax;
    return isRepeated && isLarge ? undefined : batch.sourceRecordAt(place);
  }

  #put(): void {
    if (this.#putting || this.#cancelTimer || this.#closed) return;
    const queue = this.#replayed.length > 0 ? this.#replayed : this.#waiting;
    const batch = this.#nextBatch(queue);
    if (batch.length === 0) return;
    const { context, pipeline } = this.#stage.run;
    this.#putting = true;
    const letters = batch.map(({ deadLetter }) => deadLetter);
    context.ports.deadLetters.put(letters, pipeline.deadLetter).then(
      (stored) => this.#stored(queue, stored),
      (error) => this.#refused(queue, error),
    );
  }

  #nextBatch(queue: readonly Waiting[]): Waiting[] {
    let bytes = 0;
    let count = 0;
    while (count < queue.length && count < lettersAtOnceMax) {
      bytes += bytesOf(queue[count]!.deadLetter);
      if (count > 0 && bytes > letterBytesAtOnce) break;
      count++;
    }
    return queue.slice(0, count);
  }

  #stored(queue: Waiting[], count: number): void {
    this.#putting = false;
    if (this.#closed) return;
    const { counters } = this.#stage;
    const batch = this.#remove(queue, count);
    counters.processed += batch.filter((it) => it.isUncounted).length;
    for (const letter of batch) this.#noteStored(letter);
    this.#settle(queue, batch);
  }

  #settle(queue: readonly Waiting[], batch: readonly Waiting[]): void {
    const { run } = this.#stage;
    // A replayed dead letter does not show that the others have room.
    if (queue === this.#waiting || this.#waiting.length === 0) {
      this.#failures = 0;
      this.#trouble = undefined;
    }
    run.settle(Uint32Array.from(batch, ({ slot }) => slot));
    this.#put();
    this.#stage.wake();
    run.callEnded();
  }

  #remove(queue: Waiting[], count: number): readonly Waiting[] {
    const batch = queue.splice(0, count);
    const { budget } = this.#stage.run.context;
    for (const { account, deadLetter } of batch) {
      this.#bytes -= bytesOf(deadLetter);
      budget.removeOutputs(account, bytesOf(deadLetter));
    }
    return batch;
  }

  #refused(queue: Waiting[], thrown: unknown): void {
    this.#putting = false;
    if (this.#closed) return;
    const error = asConveyorError(thrown);
    const { run, settings } = this.#stage;
    const { scheduler, random } = run.context.ports;
    const replay = run.context.replays.get(queue[0]!.slot);
    if (replay && error.problem?.kind === "dead_letters_full") {
      replay.refusal = error;
      return this.#settle(queue, this.#remove(queue, 1));
    }
    this.#failures++;
    this.#trouble = failureOf(error);
    noteError(this.#stage, this.#trouble);
    this.#cancelTimer = scheduler.after(
      backoffMs(settings.retry, this.#failures, random),
      () => this.tryNow(),
    );
    if (!replay && this.#replayed.length > 0) this.tryNow();
    if (run.replays > 0) this.#stage.wake();
    run.callEnded();
  }
}

function bytesOf({ record, sourceRecord }: FailedRecord): number {
  return record.length + (sourceRecord?.length ?? 0);
}
