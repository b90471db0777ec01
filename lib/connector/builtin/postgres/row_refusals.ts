/** The reasons for which a record becomes a dead letter before the server has seen it. */
import { Code, ConveyorError, quote } from "../../../base/errors.ts";
import type { BatchView } from "../../../data/batch_view.ts";
import { fieldNamed } from "../../../data/field.ts";
import { readJson } from "../../../data/json_reader.ts";
import type { Column, Table } from "./table.ts";

/** The values of `op` in the changes of this connector's source, and in those of Debezium. */
const removals = new Map<unknown, string>([
  ["delete", "delete"],
  ["d", "delete"],
  ["truncate", "truncate"],
  ["t", "truncate"],
]);

export function emptyRefusal({ name, columns }: Table): Error {
  const names = columns.map(({ name }) => name).join(", ");
  return refusal(
    `The record must have a value for a column of ${name}: ${names}`,
  );
}

export function keyRefusal({ name }: Column): Error {
  return refusal(
    `The record must have a value for the key column ${
      quote(name)
    }, because on_conflict: update finds the row by it. ` +
      'Add the value, or name other columns in "key"',
  );
}

export function versionRefusal({ name }: Column): Error {
  return refusal(
    `The record must have a value for the version column ${
      quote(name)
    }, which shows whether it is newer than the row`,
  );
}

export function unknownFieldRefusal(field: string, { name }: Table): Error {
  return refusal(
    `The field ${
      quote(field)
    } has no column in ${name} that the sink can write. ` +
      "Add the column, or set unknown_fields: ignore",
  );
}

/** Undefined unless record `i` is a change that removes rows. */
export function deleteRefusal(
  batch: BatchView,
  i: number,
  table: Table,
): Error | undefined {
  const { starts, ends } = batch.payloads;
  const change = readJson(batch, starts[i]!, ends[i]!, Number) as
    | { readonly op?: unknown; readonly after?: unknown }
    | null
    | undefined;
  const removal = change?.after ? undefined : removals.get(change?.op);
  return removal === undefined ? undefined : removalRefusal(removal, table);
}

/** For a record that has only its key. A function may have taken that from the old row of a delete. */
export function bareKeyRefusal(
  batch: BatchView,
  i: number,
  table: Table,
): Error | undefined {
  const isDelete = batch.recordType(i).endsWith(".delete") &&
    "postgres.lsn" in batch.metadata(i);
  return isDelete ? removalRefusal("delete", table) : undefined;
}

/** Throws for a tombstone of Kafka, unless a column takes the metadata that marks it. */
export function refuseTombstone(
  batch: BatchView,
  i: number,
  table: Table,
): void {
  if (batch.metadata(i)["kafka.tombstone"] !== "true") return;
  const isShown = table.columns.some(({ field, jsonPath }) => {
    const value = jsonPath ? undefined : field?.(batch, i);
    return value === "true" || field === fieldNamed("metadata");
  });
  if (!isShown) throw removalRefusal("delete (a tombstone)", table);
}

function removalRefusal(removal: string, { name }: Table): Error {
  return refusal(
    `The record is a ${removal}, and the sink does not delete rows of ${name}. ` +
      "Delete them there, or let a function turn the record into an update that marks the row",
  );
}

function refusal(message: string): Error {
  return new ConveyorError(Code.InvalidArgument, message);
}
