/**
 * Replays dead letters, a limited number at a time. A dead letter is deleted only when its record
 * is settled. If the caller leaves, no further ones are started, and those in flight finish.
 *
 * Several dead letters can be made of one source record. A replay from the source sends that record
 * once, and its outcome counts for all of them.
 */
import { createHash } from "node:crypto";
import type { MessageInit } from "../../../proto/codec.ts";
import {
  type ReplayResult,
  ReplayStatus,
} from "../../../proto/messages/dead_letters.ts";
import { Code, ConveyorError, hasCode } from "../../base/errors.ts";
import { pause } from "../../base/pause.ts";
import type { Scheduler } from "../../base/scheduler.ts";
import { isUnrouted } from "../../base/released_texts.ts";
import type { Replay, ReplayOutcome } from "../flow/admission/replayer.ts";
import { codeName } from "../flow/failure.ts";
import type { Flow } from "../flow/front/flow.ts";
import { sourceLineage } from "../flow/lineage.ts";
import {
  letterReplayBytesMax,
  letterReplayPauseMs,
  letterReplaysAtOnce,
  letterReplaysMax,
  replayedSourcesMax,
} from "../limits.ts";
import type { KvDeadLetters } from "./kv_dead_letters.ts";
import type { KeptLetter, LetterFilter } from "./letter.ts";
import type { IndexedLetter } from "./letter_index.ts";
import { portions } from "./letter_reader.ts";

/** The store of the dead letters. */
export type ReplayedLetters = Pick<
  KvDeadLetters,
  "get" | "hold" | "lastId" | "release" | "settle" | "slices"
>;

/** The flow that replays them. */
export type ReplayPort = Pick<Flow, "replay">;

export interface LetterReplayParts {
  readonly letters: ReplayedLetters;
  readonly flow: ReplayPort;
  readonly scheduler: Scheduler;
  /** Changes a dead letter for its replay. The stored one changes only if it fails again. */
  readonly mend?: Mend | undefined;
}

export type Mend = (letter: KeptLetter) => MendedLetter;
type MendedLetter = KeptLetter & Pick<Replay, "goal">;

type Result = MessageInit<ReplayResult>;

/** A held dead letter, and its bytes in the store. */
interface Read {
  readonly letter: KeptLetter;
  readonly bytes: number;
}

/** One call for a replay. */
export class LetterReplay {
  readonly #parts: LetterReplayParts;
  readonly #fromSource: boolean;
  readonly #signal: AbortSignal;
  /** The replays from the source, by a digest of pipeline and record. */
  readonly #sent: Map<string, Promise<ReplayOutcome>> = new Map();
  #results: Result[] = [];
  #failed: { readonly reason: unknown } | undefined;
  #inFlight = 0;
  #bytes = 0;
  #waitingForRoom = 0;
  #wake: (() => void) | undefined;

  constructor(
    parts: LetterReplayParts,
    fromSource: boolean,
    signal: AbortSignal,
  ) {
    this.#parts = parts;
    this.#fromSource = fromSource;
    this.#signal = signal;
  }

  /** Yields the result of each dead letter that `filter` selects, as soon as it is known. */
  async *run(filter: LetterFilter): AsyncGenerator<Result, void, void> {
    const { letters } = this.#parts;
    // Dead letters that the replay itself produces have higher ids, and are left for the next
    // replay.
    const { lastId } = letters;
    const missing = new Set(filter.ids);
    const wave: Read[] = [];
    try {
      for await (const slice of letters.slices(filter)) {
        for (const { id } of slice) missing.delete(id);
        for (const some of portions(slice.filter(({ id }) => id <= lastId))) {
          if (this.#isOver) break;
          await this.#readInto(wave, some);
          if (!this.#fills(1)) continue;
          await this.#begin(wave.splice(0));
          while (this.#fills(0.5)) yield* await this.#next();
        }
      }
    } finally {
      await this.#begin(wave);
    }
    while (this.#inFlight > 0 || this.#results.length > 0) {
      yield* await this.#next();
    }
    if (this.#failed) throw this.#failed.reason;
    for (const deadLetterId of missing) {
      yield { deadLetterId, status: ReplayStatus.NotFound };
    }
  }

  get #isOver(): boolean {
    return this.#signal.aborted || this.#failed !== undefined;
  }

  /** True if the held dead letters take this share of their limit. */
  #fills(share: number): boolean {
    return this.#inFlight >= share * letterReplaysMax ||
      this.#bytes >= share * letterReplayBytesMax;
  }

  /** Holds and reads dead letters. An unreadable letter gets its result at once. */
  async #readInto(wave: Read[], some: readonly IndexedLetter[]): Promise<void> {
    const { letters } = this.#parts;
    const read = await Promise.all(some.map(async ({ id, bytes }) => {
      if (!letters.hold(id)) {
        this.#results.push(refused(id, "it is in use by another call"));
        return [];
      }
      try {
        const letter = await letters.get(id);
        if (letter) return [{ letter, bytes }];
        this.#results.push({ deadLetterId: id, status: ReplayStatus.NotFound });
      } catch (reason) {
        if (reason instanceof ConveyorError) {
          this.#results.push(refused(id, reason.message, reason.code));
        } else this.#failed ??= { reason };
      }
      letters.release(id);
      return [];
    }));
    for (const each of read.flat()) {
      wave.push(each);
      this.#inFlight++;
      this.#bytes += each.bytes;
    }
  }

  /** Starts the dead letters in order, and without reads in between, so that the stages get large batches. */
  async #begin(wave: readonly Read[]): Promise<void> {
    const { letters, scheduler } = this.#parts;
    for (const [at, { letter, bytes }] of wave.entries()) {
      if (at > 0 && at % letterReplaysAtOnce === 0) {
        await new Promise<void>((resolve) => scheduler.soon(resolve));
        while (this.#waitingForRoom > 0 && !this.#isOver) {
          await pause(letterReplayPauseMs, this.#signal, scheduler);
        }
      }
      const ended = (): void => {
        this.#inFlight--;
        this.#bytes -= bytes;
        this.#wake?.();
      };
      if (this.#isOver) {
        letters.release(letter.id);
        ended();
        continue;
      }
      this.#send(letter).then(
        (result) => this.#results.push(result),
        (reason) => this.#failed ??= { reason },
      ).finally(ended);
    }
  }

  /** The results since the last call. Waits for at least one. */
  async #next(): Promise<readonly Result[]> {
    if (this.#results.length === 0) {
      await new Promise<void>((resolve) => this.#wake = resolve);
    }
    return this.#results.splice(0);
  }

  async #send(letter: KeptLetter): Promise<Result> {
    const { letters, mend } = this.#parts, { id } = letter;
    let settled = false;
    try {
      const { sending, isShared } = this.#start(
        replayOf(mend?.(letter) ?? letter, this.#fromSource),
      );
      const outcome = await sending;
      // If a shared replay failed, it has stored a dead letter for each part that failed.
      settled = outcome.kind === "settled" ||
        isShared && outcome.kind === "failed";
      if (settled) await letters.settle(id);
      return resultOf(id, outcome);
    } catch (error) {
      if (settled || !(error instanceof ConveyorError)) throw error;
      return refused(id, error.message, error.code);
    } finally {
      if (!settled) letters.release(id);
    }
  }

  /** Starts a replay, or joins a running replay of the same source record. */
  #start(
    replay: Replay,
  ): { readonly sending: Promise<ReplayOutcome>; readonly isShared: boolean } {
    if (!this.#fromSource || replay.lineage !== sourceLineage) {
      return { sending: this.#replay(replay), isShared: false };
    }
    const digest = createHash("sha256").update(`${replay.pipelineId}\0`)
      .update(replay.record).digest("base64");
    const shared = this.#sent.get(digest);
    if (shared) return { sending: shared, isShared: true };
    if (this.#sent.size === replayedSourcesMax) {
      this.#sent.delete(this.#sent.keys().next().value!);
    }
    const sending = this.#replay(replay);
    this.#sent.set(digest, sending);
    return { sending, isShared: false };
  }

  /** Starts the replay as soon as there is room for the record. */
  async #replay(replay: Replay): Promise<ReplayOutcome> {
    const { flow, scheduler } = this.#parts;
    for (;;) {
      try {
        return await flow.replay(replay);
      } catch (error) {
        const full = hasCode(error, Code.ResourceExhausted);
        if (!full || this.#signal.aborted) throw error;
        this.#waitingForRoom++;
        await pause(letterReplayPauseMs, this.#signal, scheduler);
        this.#waitingForRoom--;
      }
    }
  }
}

function replayOf(letter: MendedLetter, fromSource: boolean): Replay {
  const { id: letterId, pipelineId, attempts, firstFailureMs } = letter;
  const { record, sourceRecord, lineage, stageId, goal } = letter;
  const history = { letterId, pipelineId, attempts, firstFailureMs };
  if (!fromSource) {
    return {
      ...history,
      record,
      lineage,
      stageId,
      ...sourceRecord && { sourceRecord },
      ...goal && { goal },
      ...isUnrouted(letter.errorMessage) && { isUnrouted: true },
    };
  }
  return {
    ...history,
    record: sourceRecord ?? record,
    lineage: sourceRecord ? sourceLineage : lineage,
    stageId: undefined,
  };
}

function resultOf(deadLetterId: string, outcome: ReplayOutcome): Result {
  switch (outcome.kind) {
    case "settled":
      return { deadLetterId, status: ReplayStatus.Settled };
    case "failed": {
      const { code: errorCode, message: errorMessage } = outcome.failure;
      const status = ReplayStatus.Failed;
      return { deadLetterId, status, errorCode, errorMessage };
    }
    case "given_up":
      return refused(
        deadLetterId,
        "its pipeline was deleted or updated meanwhile",
      );
    default:
      return outcome satisfies never;
  }
}

function refused(
  deadLetterId: string,
  errorMessage: string,
  code: Code = Code.FailedPrecondition,
): Result {
  const status = ReplayStatus.Refused;
  return { deadLetterId, status, errorCode: codeName(code), errorMessage };
}
