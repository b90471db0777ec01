/** The reasons for which a record becomes a dead letter before the server has seen it. */
import { Code, ConveyorError, quote } from "../../../base/errors.ts";
import { optionText } from "../../../base/option_words.ts";
import type { BatchView } from "../../../core/records/batch_view.ts";
import { notJson, payloadJson } from "../../../core/records/field.ts";
import { scanJson } from "../../../core/records/json/json_scan.ts";
import { arrayHint } from "../formats/array_hint.ts";
import { folderFieldRefusal } from "../sink/folder_fields.ts";
import { unknownFieldRefusal } from "../sink/unknown_fields.ts";
import { requireShown, reshapedRemoval } from "../sink/removals.ts";
import { createdColumnsMax } from "./limits.ts";
import { valueRefusal } from "./narrow_columns.ts";
import type { TableOptions } from "./options.ts";
import type { Column, Table } from "./table.ts";

export function emptyRefusal(
  batch: BatchView,
  i: number,
  { name, columns }: Table,
): Error {
  const names = columns.map(({ name }) => name).join(", ");
  return refusal(
    `The record must have a value for a column of ${name}: ${names}${
      arrayHint(batch, i)
    }`,
  );
}

/** For a record from which `create` cannot make a table. */
export function noFieldRefusal(
  batch: BatchView,
  i: number,
  { table, key }: Pick<TableOptions, "table" | "key">,
): Error {
  const wanted = key
    ? `each field of "key" (${key.map(quote).join(", ")})`
    : "a field";
  const { bytes, view, payloads } = batch;
  const start = payloads.starts[i]!, end = payloads.ends[i]!;
  return scanJson(view, start, end) === 0
    ? notJson(bytes, start, end)
    : refusal(
      `The record must be a JSON object with ${wanted} for the new table ${
        quote(table)
      }${arrayHint(batch, i)}`,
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

/** Undefined if the record can be written, although one of its fields has no column now. */
export function fieldRefusal(
  field: string,
  table: Table,
  isOfFolder: () => boolean,
): Error | undefined {
  const { name, names, unknownFields } = table;
  if (names.includes(field)) {
    return table.skipsComputed ? undefined : unknownFieldRefusal(
      field,
      name,
      "The table computes it, so remove the field",
    );
  }
  const adds = unknownFields === "add";
  if (adds && table.cannotAdd?.(field)) return noColumnRefusal(field, table);
  // The folders of a source add columns only to a typed table. Another table keeps its form.
  if (adds && table.isTyped) return undefined;
  if (isOfFolder()) return folderFieldRefusal(field, name, "Add the column");
  return adds ? undefined : unknownFieldRefusal(field, name);
}

/** True if `create` adds a column for this field. */
export function getsColumn(field: string, table: Table): boolean {
  return table.unknownFields === "add" && !table.names.includes(field) &&
    !table.cannotAdd?.(field);
}

function noColumnRefusal(field: string, { name, names }: Table): Error {
  const reason = names.length >= createdColumnsMax
    ? `the table has ${createdColumnsMax} columns or more`
    : "other fields have taken the names that it could get";
  return refusal(
    `The field ${quote(field)} cannot get a column in ${name}: ${reason}. ` +
      `Choose names in ${
        optionText("sink", "columns")
      }, change the record in a function, or set ${
        optionText("sink", "unknown_fields", "ignore")
      }`,
  );
}

export function misfitRefusal(
  { name, type }: Column,
  wanted: string,
  reason: string,
): Error {
  return valueRefusal(
    `The value for column ${
      quote(name)
    } (${type}) needs the type ${wanted}, but the sink cannot change the column: ${
      reason.replace(/\.$/, "")
    }. Remove that obstacle, and send the record again`,
    true,
  );
}

export function textRefusal({ name, type }: Column): Error {
  return valueRefusal(
    `The value for column ${
      quote(name)
    } (${type}) would turn the column into text. Correct the value, or set ${
      optionText("sink", "keep_types", false)
    }`,
    true,
  );
}

/** Throws for a delete that a function has reshaped, unless its row would show that it is one. */
export function refuseReshaped(
  batch: BatchView,
  i: number,
  { name, columns, unknownFields, onConflict }: Table,
): void {
  const removal = reshapedRemoval(batch, i);
  if (!removal) return;
  const payload = () => Object(payloadJson(batch, i));
  const written = columns.map(({ name, field }) =>
    field ? field(batch, i) : payload()[name]
  );
  if (unknownFields === "add") written.push(payload());
  requireShown(removal, written, name, onConflict === "update");
}

function refusal(message: string): Error {
  return new ConveyorError(Code.InvalidArgument, message);
}
