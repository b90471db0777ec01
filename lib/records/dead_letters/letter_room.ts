/**
 * Limits the number and the bytes of dead letters. Room is reserved before a dead letter is
 * written, so that parallel writes cannot exceed a limit together.
 */
import { Code, type ConveyorError, quote } from "../../base/errors.ts";
import { ObstacleError } from "../flow/failure.ts";
import type { LetterIndex } from "./letter_index.ts";

/** The limits of a store. */
export interface LetterRoomBounds {
  /** For all pipelines together. */
  readonly lettersMax: number;
  /** Bytes of all dead letters. */
  readonly bytesMax: number;
  /** For a pipeline that sets no limit. */
  readonly pipelineLettersMax: number;
}

/** Why there is no room; undefined if room was reserved. */
export type Refusal = ConveyorError | undefined;

export class LetterRoom {
  readonly #index: LetterIndex;
  readonly #bounds: LetterRoomBounds;
  /** Dead letters that are being written. */
  #letters = 0;
  #bytes = 0;
  readonly #pipelines: Map<string, number> = new Map();

  constructor(index: LetterIndex, bounds: LetterRoomBounds) {
    this.#index = index;
    this.#bounds = bounds;
  }

  /** Reserves room for one dead letter. `pipelineMax` is the limit of its pipeline. */
  take(
    pipelineId: string,
    bytes: number,
    pipelineMax: bigint | undefined,
  ): Refusal {
    const { lettersMax, bytesMax, pipelineLettersMax } = this.#bounds;
    const reserved = this.#pipelines.get(pipelineId) ?? 0;
    const most = Number(pipelineMax ?? pipelineLettersMax);
    if (this.#index.countOf(pipelineId) + reserved >= most) {
      return refusal(
        `pipeline ${quote(pipelineId)}`,
        `it has ${most}, which is its limit`,
      );
    }
    if (this.#index.count + this.#letters >= lettersMax) {
      return refusal(
        "any pipeline",
        `there are ${lettersMax}, which is the limit`,
      );
    }
    if (this.#index.bytes + this.#bytes + bytes > bytesMax) {
      const what = `its ${bytes} bytes would exceed the limit of ${bytesMax}`;
      return refusal("any pipeline", what);
    }
    this.#letters++;
    this.#bytes += bytes;
    this.#pipelines.set(pipelineId, reserved + 1);
    return undefined;
  }

  /** Releases reserved room: the dead letter is in the index now, or was not written. */
  give(pipelineId: string, bytes: number): void {
    this.#letters--;
    this.#bytes -= bytes;
    const left = this.#pipelines.get(pipelineId)! - 1;
    if (left > 0) this.#pipelines.set(pipelineId, left);
    else this.#pipelines.delete(pipelineId);
  }
}

function refusal(whose: string, reason: string): ConveyorError {
  const what = `Cannot store another dead letter of ${whose}: ${reason}`;
  return new ObstacleError(
    Code.ResourceExhausted,
    `${what}; replay or discard some`,
    { kind: "full of dead letters", what },
  );
}
