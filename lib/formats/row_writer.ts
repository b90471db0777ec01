/** Writes records as JSON lines, CSV or text. A record that does not fit throws InvalidArgument. */
import { Buffer } from "node:buffer";
import type { Record } from "../../proto/messages/common.ts";
import { Code, ConveyorError, quote } from "../base/errors.ts";
import {
  fieldNamed,
  fieldText,
  payloadJson,
} from "../connector/builtin/record_field.ts";
import type { Format, WriteOptions } from "./format.ts";
import { unreadableType } from "./row.ts";

export interface RowWriter {
  /** The start of each file: the byte order mark and the header. */
  readonly head: Uint8Array;
  /** The row of a record, without a line end. */
  readonly row: (record: Record) => Uint8Array;
}

export function rowWriter(format: Format, options: WriteOptions): RowWriter {
  const mark = options.encoding === "utf-8-bom" ? "\ufeff" : "";
  if (format !== "csv") {
    return {
      head: Buffer.from(mark),
      row: format === "jsonl" ? jsonLine : ({ payload }) => payload,
    };
  }
  const columns = options.columns!;
  const nested = columns.map((name) => fieldNamed(`json.${name}`));
  return {
    head: Buffer.from(`${mark}${csvLine(columns, options)}\n`),
    row: (record) => {
      const object = payloadObject(record);
      const values = columns.map((name, at) =>
        Object.hasOwn(object, name) ? object[name] : nested[at]?.(record)
      );
      if (values.every((value) => value === undefined)) {
        throw new ConveyorError(
          Code.InvalidArgument,
          `The payload has none of the columns ${columns.join(", ")}`,
        );
      }
      return Buffer.from(csvLine(values, options));
    },
  };
}

/** Joins rows, each with a line end. */
export function joinRows(
  rows: readonly Uint8Array[],
  head: Uint8Array = new Uint8Array(0),
): Uint8Array {
  let at = head.length;
  const bytes = new Uint8Array(
    rows.reduce((sum, row) => sum + row.length + 1, at),
  );
  bytes.set(head);
  for (const row of rows) {
    bytes.set(row, at);
    at += row.length;
    bytes[at++] = 10;
  }
  return bytes;
}

/** The payload as one line of JSON. In valid JSON, a line end can only be white space. */
export function jsonLine(record: Record): Uint8Array {
  readableJson(record);
  const { payload } = record;
  return payload.includes(10) || payload.includes(13)
    ? payload.filter((byte) => byte !== 10 && byte !== 13)
    : payload;
}

export function payloadObject(
  record: Record,
): { readonly [name: string]: unknown } {
  const json = readableJson(record);
  if (json instanceof Object && !Array.isArray(json)) {
    return json as { readonly [name: string]: unknown };
  }
  throw new ConveyorError(
    Code.InvalidArgument,
    `The payload must be a JSON object, found ${quote(json)}`,
  );
}

function readableJson(record: Record): unknown {
  if (record.recordType !== unreadableType) return payloadJson(record);
  throw new ConveyorError(
    Code.InvalidArgument,
    record.metadata["error"] ?? "The source could not read the record",
  );
}

/** A text that a spreadsheet would run. A signed number is harmless. */
const formula = /^(?![+-]\d[\d.,]*(e[+-]?\d+)?$)(\s*[=+\-@]|[\t\r])/i;

function csvLine(values: readonly unknown[], options: WriteOptions): string {
  return values.map((value) => {
    let text = fieldText(value) ?? "";
    if (options.escape_formulas && formula.test(text)) text = `'${text}`;
    // A spreadsheet may split at another delimiter than ours, so all usual ones are quoted.
    return /[",;\t\r\n]/.test(text) || text.includes(options.delimiter)
      ? `"${text.replaceAll('"', '""')}"`
      : text;
  }).join(options.delimiter) || '""';
}
