/** Finds the records that remove rows, for sinks that would store them as ordinary rows. */
import { Code, ConveyorError } from "../../../base/errors.ts";
import type { BatchView } from "../../../core/records/batch_view.ts";
import { fieldNamed, type RecordField } from "../../../core/records/field.ts";
import { scanJson } from "../../../core/records/json/json_scan.ts";
import { readJson } from "../../../core/records/json/json_reader.ts";
import {
  changeStreamEntries,
  type Removal,
  removalOfType,
} from "../../../core/records/removal_marks.ts";
import {
  isTombstone,
  requireValue,
  tombstoneName,
} from "../../../core/records/tombstone.ts";

type Fields = readonly (RecordField | undefined)[];

/** The values of `op` in the changes of the source `postgres`, and in those of Debezium. */
const removals = new Map<unknown, string>([
  ["delete", "delete"],
  ["d", "delete"],
  ["truncate", "truncate"],
  ["t", "truncate"],
]);
/** The parts of a record that have all of a change, or its operation. */
const wholeChanges = ["json", "text", "type"].map(fieldNamed);
/** A replay of the delete could remove a newer row. */
const deleteStep =
  "Delete the row there, unless the source has its key again. " +
  `For later deletes, set tombstones: delete, and let the function return { ...record, text: "", metadata: { "${tombstoneName}": "true" } }`;

/** True if the columns take the new row of a change, and nothing that would show a delete. */
export function hidesDeletes(fields: Fields): boolean {
  const reads = (name: string): boolean =>
    fields.some((field) => field?.jsonPath?.[0] === name);
  return reads("after") && !reads("op") && !reads("before") &&
    !fields.some((field) => wholeChanges.includes(field));
}

/** Undefined unless record `i` is a change that removes rows. */
export function deleteRefusal(
  batch: BatchView,
  i: number,
  table: string,
): Error | undefined {
  const { starts, ends } = batch.payloads;
  const removal = removalOf(readJson(batch, starts[i]!, ends[i]!, Number));
  return removal === undefined ? undefined : removalRefusal(removal, table);
}

/** "delete" or "truncate" if the payload is such a change. */
export function removalOf(payload: unknown): string | undefined {
  const { op, after } = Object(payload);
  return after ? undefined : removals.get(op);
}

/** Undefined unless record `i` is a removal in a database whose payload a function has given another shape. */
export function reshapedRemoval(
  batch: BatchView,
  i: number,
): Removal | undefined {
  const removal = removalOfType(batch.recordType(i));
  if (!removal) return undefined;
  const metadata = batch.metadata(i);
  if (!changeStreamEntries.some((name) => name in metadata)) return undefined;
  const { starts, ends } = batch.payloads;
  const flags = scanJson(batch.view, starts[i]!, ends[i]!);
  const payload = flags && readJson(batch, starts[i]!, ends[i]!, Number);
  return removalOf(payload) && "before" in Object(payload)
    ? undefined
    : removal;
}

/**
 * Throws unless one of the `written` values names the operation, as in a table that keeps a history. `canDelete` is
 * true if the sink could take tombstones.
 */
export function requireShown(
  removal: Removal,
  written: readonly unknown[],
  table: string,
  canDelete = false,
): void {
  const operation = new RegExp(`[."]${removal}\\\\?"`, "i");
  if (operation.test(JSON.stringify(written))) return;
  const step = canDelete && removal === "delete"
    ? deleteStep
    : "Let the function drop it";
  throw new ConveyorError(
    Code.InvalidArgument,
    `The record is a ${removal}, and the sink would write it into ${table} like any other. ` +
      `${step}. To mark the row instead, let the function return another recordType`,
  );
}

/** Throws for a tombstone of Kafka, unless the fields show it: by its metadata, or by its key with an empty text. */
export function refuseTombstone(
  batch: BatchView,
  i: number,
  fields: Fields,
): void {
  if (!isTombstone(batch, i)) return;
  const has = (name: string): boolean => fields.includes(fieldNamed(name));
  const needsJson = has("json") || fields.some((field) => field?.jsonPath);
  const isShown = !needsJson && (
    has("metadata") || has("key") && has("text") ||
    fields.some((field) => field?.(batch, i) === "true")
  );
  if (!isShown) requireValue(batch, i);
}

function removalRefusal(removal: string, table: string): Error {
  return new ConveyorError(
    Code.InvalidArgument,
    `The record is a ${removal}, and the sink does not delete rows of ${table}. ` +
      "Delete them there, or let a function turn the record into an update that marks the row, with another recordType",
  );
}
