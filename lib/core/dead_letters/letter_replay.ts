/**
 * Replays dead letters, a limited number at a time. A dead letter is deleted or replaced only when all parts of
 * its record are settled. If the signal aborts, no further ones are started, and those in flight finish.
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
import { Code, ConveyorError } from "../../base/errors.ts";
import { pause } from "../../base/pause.ts";
import type { Scheduler } from "../../base/scheduler.ts";
import { isUnrouted } from "../../base/released_texts.ts";
import type { Replay, ReplayOutcome } from "../flow/admission/replayer.ts";
import { codeName } from "../flow/failure.ts";
import type { Flow } from "../flow/front/flow.ts";
import { sourceLineage } from "../flow/lineage.ts";
import type { KvDeadLetters } from "./kv_dead_letters.ts";
import type { KeptLetter, LetterFilter } from "./letter.ts";
import type { IndexedLetter } from "./letter_index.ts";
import { portions } from "./letter_reader.ts";
import { memoryBounds } from "../../base/memory_limit.ts";

/** Source records that a replay from the source remembers, to send each once. It forgets the oldest. */
const replayedSourcesMax = 50_000;
/**
 * Dead letters that one call replays at the same time, their bytes, and the pause if there is no room for
 * one. With few at a time, a sink that waits for large batches would write small files.
 */
const letterReplaysMax = 20_000;
const letterReplayBytesMax = 32 * 1024 * 1024;
const letterReplayPauseMs = 20;
/** Replays that start before other work gets its turn. */
const letterReplaysAtOnce = 1_000;

/** The store of the dead letters. */
export type ReplayedLetters =
  & Pick<
    KvDeadLetters,
    "hold" | "lastId" | "read" | "release" | "replace" | "settle" | "slices"
  >
  & Partial<Pick<KvDeadLetters, "cluster">>;

/** The flow that replays them. */
export type ReplayPort = Pick<Flow, "replayFirst">;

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
interface Held {
  readonly id: string;
  readonly bytes: number;
}

/** A held dead letter that has not started. */
interface Read {
  readonly held: Held;
  readonly replay: Replay;
  /** Equal for the dead letters that share one replay from the source. */
  readonly digest: string | undefined;
}

/** The replay of the dead letter `id`. Other dead letters can share it. */
interface Sent {
  readonly id: string;
  readonly outcome: Promise<ReplayOutcome>;
  /** Stores the failure. Until then, the other dead letters must stay. */
  replacing?: Promise<void>;
}

/** One call for a replay. */
export class LetterReplay {
  readonly #parts: LetterReplayParts;
  readonly #fromSource: boolean;
  readonly #signal: AbortSignal;
  /** The flow gives one sender at most half of its buffer. */
  readonly #bytesMax = Math.min(
    letterReplayBytesMax,
    memoryBounds().bufferBytes / 2,
  );
  /** The replays from the source, by a digest of pipeline and record. */
  readonly #sent: Map<string, Sent> = new Map();
  /** The dead letters that the next write deletes. */
  readonly #settled: Map<Held, Result> = new Map();
  #results: Result[] = [];
  #failed: { readonly reason: unknown } | undefined;
  #inFlight = 0;
  #bytes = 0;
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
    const wave: Read[][] = [];
    await this.#confirmDeletions();
    try {
      for await (const slice of letters.slices(filter)) {
        for (const { id } of slice) missing.delete(id);
        for (const some of portions(slice.filter(({ id }) => id <= lastId))) {
          if (this.#isOver) break;
          wave.push(await this.#read(some));
          if (!this.#fills(1)) continue;
          await this.#begin(wave);
          while (this.#fills(0.5)) yield* await this.#next();
          await this.#confirmDeletions();
        }
      }
    } finally {
      await this.#begin(wave);
    }
    while (this.#inFlight > 0 || this.#results.length > 0) {
      yield* await this.#next();
    }
    await this.#confirmDeletions();
    if (this.#failed) throw this.#failed.reason;
    for (const deadLetterId of missing) {
      yield { deadLetterId, status: ReplayStatus.NotFound };
    }
  }

  get #isOver(): boolean {
    return this.#signal.aborted || this.#failed !== undefined;
  }

  /** Ends the call if spares stay. The loss of this disk would bring their dead letters back, for a second replay. */
  async #confirmDeletions(): Promise<void> {
    if (this.#isOver) return;
    await this.#parts.letters.cluster?.confirmDeletions().catch((reason) => {
      this.#failed ??= { reason };
    });
  }

  /** True if the held dead letters take this share of their limit. */
  #fills(share: number): boolean {
    return this.#inFlight >= share * letterReplaysMax ||
      this.#bytes >= share * this.#bytesMax;
  }

  /** Holds and reads dead letters. An unreadable letter gets its result at once. */
  async #read(some: readonly IndexedLetter[]): Promise<Read[]> {
    const { letters } = this.#parts;
    const free = some.filter(({ id }) => {
      if (letters.hold(id)) return true;
      const result = refused(id, "another replay or call has it");
      this.#results.push({ ...result, isInUse: true });
      return false;
    });
    const readings = await letters.read(free)
      .catch((reason: Error) => free.map(() => reason));
    return free.flatMap((held, at) => {
      const { id } = held, letter = readings[at];
      try {
        if (letter instanceof Error) throw letter;
        if (letter) return [this.#prepare(held, letter)];
        this.#results.push({ deadLetterId: id, status: ReplayStatus.NotFound });
      } catch (reason) {
        this.#refuse(id, reason);
      }
      letters.release(id);
      return [];
    });
  }

  #prepare(held: Held, letter: KeptLetter): Read {
    const { stageId, lineage, errorCode, errorMessage, firstError } = letter;
    const errors = { errorCode, errorMessage, ...firstError && { firstError } };
    const replay = {
      ...replayOf(this.#parts.mend?.(letter) ?? letter, this.#fromSource),
      cause: { stageId, lineage, ...errors },
    };
    const digest = this.#fromSource && replay.lineage === sourceLineage
      ? createHash("sha256").update(`${replay.pipelineId}\0`)
        .update(replay.record).digest("base64")
      : undefined;
    this.#inFlight++;
    this.#bytes += held.bytes;
    return { held, replay, digest };
  }

  /**
   * Starts the dead letters in order, and without reads in between, so that the stages get large batches. It empties
   * `wave` on the way, because the flow has its own copy of each record.
   */
  async #begin(wave: Read[][]): Promise<void> {
    const { scheduler } = this.#parts;
    let started = 0;
    for (const some of wave.splice(0)) {
      if (started >= letterReplaysAtOnce) {
        started = 0;
        await new Promise<void>((resolve) => scheduler.soon(resolve));
      }
      started += some.length;
      while (some.length > 0 && !this.#isOver) {
        try {
          const count = this.#startFirst(some);
          if (count > 0) some.splice(0, count);
          else await pause(letterReplayPauseMs, this.#signal, scheduler);
        } catch (reason) {
          this.#failed ??= { reason };
        }
      }
      for (const { held } of some) this.#release(held);
    }
  }

  /** Starts the first dead letters, or lets them join a replay of the same source record. Returns their number. */
  #startFirst(some: readonly Read[]): number {
    const unsent = some.filter(({ digest }, at) =>
      digest === undefined || !this.#sent.has(digest) &&
        some.findIndex((each) => each.digest === digest) === at
    );
    const started = this.#parts.flow.replayFirst(
      unsent.map(({ replay }) => replay),
    ).map((outcome, at) => ({ id: unsent[at]!.held.id, outcome }));
    let count = 0;
    for (const { held, digest } of some) {
      const shared = digest === undefined ? undefined : this.#sent.get(digest);
      const sent = shared ?? started.shift();
      if (sent === undefined) break;
      if (digest !== undefined) this.#sent.set(digest, sent);
      this.#follow(held, sent);
      count++;
    }
    for (const oldest of this.#sent.keys()) {
      if (this.#sent.size <= replayedSourcesMax) break;
      this.#sent.delete(oldest);
    }
    return count;
  }

  #follow(held: Held, sent: Sent): void {
    const isShared = sent.id !== held.id;
    sent.outcome.then(async (outcome) => {
      if (outcome.kind === "failed") {
        await (sent.replacing ??= this.#parts.letters.replace(sent.id));
      }
      const result = resultOf(held.id, outcome);
      // If a shared replay failed, it has stored a dead letter for each part that failed.
      if (outcome.kind === "settled" || isShared && outcome.kind === "failed") {
        if (this.#settled.size === 0) {
          queueMicrotask(() => this.#deleteSettled());
        }
        this.#settled.set(held, result);
        if (this.#settled.size === letterReplaysAtOnce) {
          void this.#deleteSettled();
        }
      } else {
        this.#results.push(result);
        this.#release(held);
      }
    }).catch((reason) => {
      this.#refuse(held.id, reason);
      this.#release(held);
    });
  }

  async #deleteSettled(): Promise<void> {
    if (this.#settled.size === 0) return;
    const letters = [...this.#settled.keys()];
    const results = [...this.#settled.values()];
    this.#settled.clear();
    try {
      await this.#parts.letters.settle(...letters.map(({ id }) => id));
      this.#results.push(...results);
    } catch (reason) {
      this.#failed ??= { reason };
    }
    for (const held of letters) this.#end(held);
  }

  /** An unexpected error ends the call. */
  #refuse(id: string, reason: unknown): void {
    if (reason instanceof ConveyorError) {
      this.#results.push(refused(id, reason.message, reason.code));
    } else this.#failed ??= { reason };
  }

  #release(held: Held): void {
    this.#parts.letters.release(held.id);
    this.#end(held);
  }

  #end({ bytes }: Held): void {
    this.#inFlight--;
    this.#bytes -= bytes;
    this.#wake?.();
  }

  /** The results since the last call. Waits for at least one. */
  async #next(): Promise<readonly Result[]> {
    if (this.#results.length === 0) {
      await new Promise<void>((resolve) => this.#wake = resolve);
    }
    return this.#results.splice(0);
  }
}

function replayOf(letter: MendedLetter, fromSource: boolean): Replay {
  const { id: letterId, pipelineId, attempts, firstFailureMs } = letter;
  const { record, sourceRecord, lineage, stageId, goal, sentTo } = letter;
  const history = {
    letterId,
    pipelineId,
    attempts,
    firstFailureMs,
    ...letter.checksum && { checksum: letter.checksum },
    ...letter.onlySinks && { onlySinks: letter.onlySinks },
  };
  if (!fromSource) {
    return {
      ...history,
      record,
      lineage,
      stageId,
      ...sourceRecord && { sourceRecord },
      ...goal && { goal },
      ...isUnrouted(letter.errorMessage) && {
        isUnrouted: true,
        ...sentTo && { sentOn: { from: goal ?? stageId, to: sentTo } },
      },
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
