/** Dead letters as the store returns them, and filters to select them. */
import type { FailedRecord } from "../flow/ports.ts";
import type { ServiceSelection } from "../topology/types.ts";
import { letterMessageCharsMax } from "../limits.ts";

/** A dead letter without its record. */
export interface LetterHead {
  /** Unique in the cluster. Ids ascend with the time of the first failure. */
  readonly id: string;
  readonly pipelineId: string;
  readonly stageId: string;
  readonly errorCode: string;
  readonly errorMessage: string;
  /** Identity of the original record, also after replays. */
  readonly lineage: number;
  /** Number of attempts, replays included. */
  readonly attempts: number;
  /** In ms since 1970. */
  readonly firstFailureMs: number;
  readonly lastFailureMs: number;
  /** The stored time of its expiry. `expiryMsOf` says whether it counts. */
  readonly expiresAtMs: number;
}

/** A dead letter with the record that entered the stage. */
export interface KeptLetter extends LetterHead {
  readonly record: Uint8Array;
  /** As in `FailedRecord`. */
  readonly sourceRecord?: Uint8Array;
  /** As in `FailedRecord`. */
  readonly sentTo?: readonly string[];
  /** As in `FailedRecord`. */
  readonly onlySinks?: readonly string[];
  /** As in `FailedRecord`. */
  readonly checksum?: number;
  /** As in `FailedRecord`. */
  readonly firstError?: string;
  /** The node that stores it. */
  readonly nodeId: number;
}

/** Selects dead letters. All fields that are set must match. */
export interface LetterFilter {
  readonly pipelineId?: string;
  readonly stageId?: string;
  readonly errorCode?: string;
  /** Last failure at or after this time, in ms since 1970. */
  readonly failedFromMs?: number;
  /** Last failure before this time. */
  readonly failedBeforeMs?: number;
  readonly ids?: readonly string[];
  /** False for the pipelines that the caller may not see. */
  readonly isInReach?: (pipelineId: string) => boolean;
  /** Leaves out the dead letters whose record is known to have no key. */
  readonly skipsKeyless?: boolean;
}

/** Number of dead letters of one pipeline, stage and kind of failure. */
export interface LetterCount {
  readonly pipelineId: string;
  readonly stageId: string;
  readonly errorCode: string;
  readonly count: number;
}

/** Number of dead letters. */
export interface LetterStats {
  readonly count: number;
  /** Their bytes in the store. */
  readonly bytes: number;
  /** Earliest and latest of the last failures; undefined without dead letters. */
  readonly oldestMs: number | undefined;
  readonly newestMs: number | undefined;
  /** The most frequent one first. */
  readonly counts: readonly LetterCount[];
  /** Absent if none expires soon. */
  readonly expiring?: ExpiringLetters;
}

/** Dead letters near the end of their retention time. */
export interface ExpiringLetters {
  readonly count: number;
  /** When the first of them expires. */
  readonly firstMs: number;
}

/** The name of a sink service, or a sink connector. */
export type LetterSink = string | ServiceSelection;

/** Sends dead letters to a sink, for pipelines that name one. */
export interface LetterSinkPort {
  /**
   * Resolves when the sink has answered, with the dead letters that it refuses for good. Rejects
   * if the outcome is unknown, and is then called again.
   */
  put(
    sink: LetterSink,
    letters: readonly FailedRecord[],
    signal: AbortSignal,
  ): Promise<readonly FailedRecord[]>;
}

/** The stored data of a dead letter besides its record. */
export function headOf(
  letter: FailedRecord,
  id: string,
  expiresAtMs: number,
): LetterHead {
  const { pipelineId, stageId, errorCode, errorMessage, attempts } = letter;
  const { firstFailureMs, lastFailureMs, lineage } = letter;
  return {
    id,
    pipelineId,
    stageId,
    lineage,
    errorCode,
    errorMessage: errorMessage.length > letterMessageCharsMax
      ? `${errorMessage.slice(0, letterMessageCharsMax)}…`
      : errorMessage,
    attempts,
    firstFailureMs,
    lastFailureMs,
    expiresAtMs,
  };
}
