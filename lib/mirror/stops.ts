/** The errors with which a mirror stops. Each names the way out. */
import { Code, ConveyorError } from "../base/errors.ts";
import type { StageName, TableName } from "../connector/contract.ts";
import type { BatchView } from "../data/batch_view.ts";
import { shownKeyBytesMax } from "../records/limits.ts";
import type { ChangeReader } from "./changes/change_reader.ts";

/** The way out if a record can never pass. A request to copy again would wait behind it. */
export const startOver =
  'Delete the pipeline, apply it again, and run "conveyor recopy" for it';

/** For `apply`, if the source has run and the target has none of its tables. */
export function missedCopyWarning({ pipelineId }: StageName): string {
  return `The target has none of the tables, and the source does not repeat a copy that it has made. Run: conveyor recopy ${pipelineId}`;
}

/** The error that stops a mirror, and that makes `apply` refuse it. */
export function mirrorStop(message: string, cause?: unknown): ConveyorError {
  return new ConveyorError(Code.FailedPrecondition, message, { cause });
}

/** Stops at record `i`. `reason` ends with the way out. */
export function refusedChange(
  batch: BatchView,
  i: number,
  table: TableName,
  reason: string,
): ConveyorError {
  const key = batch.key(i);
  const shown = new TextDecoder().decode(key.subarray(0, shownKeyBytesMax)) +
    (key.length > shownKeyBytesMax ? "…" : "");
  return mirrorStop(
    `The mirror stops at a change of table ${tableLabel(table)}${
      shown && ` with the key ${shown}`
    }: ${reason}`,
  );
}

/** Moves `changes` to record `i`. Stops if the record has lost its position or its table. */
export function readChange(
  changes: ChangeReader,
  batch: BatchView,
  i: number,
): void {
  if (changes.read(i)) return;
  throw mirrorStop(
    `The mirror stops at a record of the type ${
      JSON.stringify(batch.recordType(i))
    }, which lacks the metadata "conveyor.position" or "conveyor.table". ` +
      "Let each service before the mirror keep the metadata",
  );
}

export function tableLabel({ schema, name }: TableName): string {
  return JSON.stringify(`${schema}.${name}`);
}
