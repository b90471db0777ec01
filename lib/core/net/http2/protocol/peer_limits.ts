/**
 * Limits what a peer can cause. Each of these events is normal at times, but many of them have
 * brought servers down. Above a limit, the connection ends.
 */
import { ConnectionError, errorCodes } from "./codes.ts";

/** Streams that a client cancels early, or makes the server cancel: in a burst, and per second. */
export const streamResetsMax = 2_000;
export const streamResetsPerSecond = 200;
/**
 * Frames without effect, such as empty DATA: in a burst, and per second. A higher rate ends the
 * connection.
 */
export const emptyFramesMax = 1_000;
const emptyFramesPerSecond = 100;
/** Unread answers to pings and settings. A higher number ends the connection. */
export const answersWaitingMax = 1_000;

/** A number of events that is refilled over time. Times are arguments, in milliseconds. */
class Budget {
  readonly #max: number;
  readonly #perMs: number;
  #left: number;
  #countedMs = 0;

  constructor(max: number, perSecond: number) {
    this.#max = max;
    this.#perMs = perSecond / 1_000;
    this.#left = max;
  }

  /** Counts one event. Returns false if there were too many. */
  spend(nowMs: number): boolean {
    const refilled = this.#left + (nowMs - this.#countedMs) * this.#perMs;
    this.#left = Math.min(this.#max, refilled) - 1;
    this.#countedMs = nowMs;
    return this.#left >= 0;
  }
}

/** The limits of one connection. Times are in milliseconds. */
export class PeerLimits {
  readonly #resets = new Budget(streamResetsMax, streamResetsPerSecond);
  readonly #emptyFrames = new Budget(emptyFramesMax, emptyFramesPerSecond);
  /** Answers that are not written yet, and those of them that the socket does not have yet. */
  #answers = 0;
  #untaken = 0;

  /** Counts a stream that was reset by the peer, or because of its error. */
  countReset(nowMs: number): void {
    if (!this.#resets.spend(nowMs)) throw tooMany("stream resets");
  }

  /** Counts a frame without effect. */
  countEmptyFrame(nowMs: number): void {
    if (!this.#emptyFrames.spend(nowMs)) throw tooMany("frames without effect");
  }

  /** Counts an answer that the peer will get. */
  countAnswer(): void {
    this.#untaken++;
    if (++this.#answers > answersWaitingMax) {
      throw tooMany("frames whose answers it does not read");
    }
  }

  /** Called when the socket gets all waiting answers. Returns their number for `answersWritten`. */
  takeAnswers(): number {
    const taken = this.#untaken;
    this.#untaken = 0;
    return taken;
  }

  /** Called when the socket has written some answers. */
  answersWritten(count: number): void {
    this.#answers -= count;
  }
}

function tooMany(events: string): ConnectionError {
  return new ConnectionError(
    errorCodes.enhanceYourCalm,
    `The peer sends too many ${events}`,
  );
}
