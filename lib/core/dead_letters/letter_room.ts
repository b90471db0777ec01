/**
 * Limits the number and the bytes of dead letters. Room is reserved before a dead letter is
 * written, so that parallel writes cannot exceed a limit together. A pipeline gets only a share of
 * the room that the other pipelines have left, so it cannot stop them.
 */
import type { Clock } from "../../base/clock.ts";
import { Code, ConveyorError, quote } from "../../base/errors.ts";
import { answers } from "../../base/released_texts.ts";
import type { LetterIndex } from "./letter_index.ts";
import { LetterUsage } from "./letter_usage.ts";

/** The part of a node's room for dead letters that a pipeline can use, after the other pipelines have taken theirs. */
const pipelineLetterShare = 0.8;

/** The limits of a store. */
export interface LetterRoomBounds {
  /** For all pipelines together. */
  readonly lettersMax: number;
  /** Bytes of all dead letters. */
  readonly bytesMax: number;
  /** For a pipeline that sets no limit. */
  readonly pipelineLettersMax: number;
}

/** Why there is no room; undefined if there is room. */
export type Refusal = ConveyorError | undefined;

export class LetterRoom {
  /** Dead letters that are being written. */
  readonly reserved: LetterUsage = new LetterUsage();
  readonly #stored: LetterUsage;
  readonly #bounds: LetterRoomBounds;
  readonly #clock: Clock;
  #shutUntilMs = -Infinity;

  constructor(index: LetterIndex, bounds: LetterRoomBounds, clock: Clock) {
    this.#stored = index.usage;
    this.#bounds = bounds;
    this.#clock = clock;
  }

  get isShut(): boolean {
    return this.#clock.monotonicMs() < this.#shutUntilMs;
  }

  /** Refuses all new dead letters for this time. */
  shut(ms: number): void {
    this.#shutUntilMs = this.#clock.monotonicMs() + ms;
  }

  /** For one dead letter. `pipelineMax` is the limit of its pipeline. */
  refusalOfOne(
    pipelineId: string,
    bytes: number,
    pipelineMax: bigint | undefined,
  ): Refusal {
    const { lettersMax, bytesMax, pipelineLettersMax } = this.#bounds;
    const own = this.#used(pipelineId), all = this.#used();
    const full = (reason: string) =>
      noRoom(`pipeline ${quote(pipelineId)}`, reason);
    const most = Number(pipelineMax ?? pipelineLettersMax);
    if (own.count >= most) return full(`it has ${most}, which is its limit`);
    const refusal = this.refusalOfStore(bytes);
    if (refusal) return refusal;
    const isOverShare = (used: number, free: number) =>
      used >= pipelineLetterShare * (used + free);
    const kept = "and the rest of the room is kept for other pipelines";
    if (isOverShare(own.count, lettersMax - all.count)) {
      return full(`it has ${own.count}, ${kept}`);
    }
    // A large dead letter must not take the rest, unless it is the first of its pipeline.
    const needed = own.count === 0 ? 0 : bytes;
    return isOverShare(own.bytes + needed, bytesMax - all.bytes - needed)
      ? full(`its dead letters have ${own.bytes} bytes, ${kept}`)
      : undefined;
  }

  /** By the limits of the whole store alone. */
  refusalOfStore(bytes: number): Refusal {
    const { lettersMax, bytesMax } = this.#bounds;
    const all = this.#used();
    if (this.isShut) {
      return noRoom("any pipeline", "the router is being removed", "");
    }
    const reason = all.count >= lettersMax
      ? `there are ${lettersMax}, which is the limit`
      : all.bytes + bytes > bytesMax
      ? `its ${bytes} bytes would exceed the limit of ${bytesMax}`
      : undefined;
    return reason === undefined ? undefined : noRoom("any pipeline", reason);
  }

  #used(pipelineId?: string): { count: number; bytes: number } {
    const a = this.#stored.of(pipelineId), b = this.reserved.of(pipelineId);
    return { count: a.count + b.count, bytes: a.bytes + b.bytes };
  }
}

function noRoom(
  whose: string,
  reason: string,
  advice = "; replay or discard some",
): ConveyorError {
  const what = `${answers.noLetterRoom} ${whose}: ${reason}`;
  return new ConveyorError(Code.ResourceExhausted, what + advice, {
    problem: { kind: "dead_letters_full", text: what },
  });
}
