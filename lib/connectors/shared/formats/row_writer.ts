/** Writes records as JSON lines, CSV, TSV or text. A record that does not fit throws InvalidArgument. */
import { Code, ConveyorError, quote } from "../../../base/errors.ts";
import type { Log } from "../../../base/log.ts";
import { unreadableType } from "../../../base/unreadable_type.ts";
import type { BatchView } from "../../../core/records/batch_view.ts";
import { ByteWriter } from "../../../core/records/byte_writer.ts";
import { payloadJson, scanPayload } from "../../../core/records/field.ts";
import { JsonFlag, JsonParts } from "../../../core/records/json/json_scan.ts";
import { requireValue } from "../../../core/records/tombstone.ts";
import { arrayHint } from "./array_hint.ts";
import { CsvWriter } from "./csv_writer.ts";
import type { Format, WriteOptions } from "./format.ts";

export interface Header {
  /** The header as the sink writes it. */
  readonly head: Uint8Array;
  readonly columns: readonly string[];
  readonly delimiter: string;
}

export interface RowWriter {
  /** For CSV and TSV. */
  readonly header?: Header;
  /** Reports the cells that were changed since the last warning. */
  readonly close?: () => void;
  /** The start of each file: the byte order mark and the header. */
  readonly head: Uint8Array;
  /** Appends the row of record `i`, with its line end. */
  readonly row: (batch: BatchView, i: number, out: ByteWriter) => void;
}

export function rowWriter(
  format: Format,
  options: WriteOptions,
  log?: Pick<Log, "warn">,
): RowWriter {
  const head = new ByteWriter();
  if (options.encoding === "utf-8-bom") head.text("\ufeff");
  switch (format) {
    case "text":
      return {
        head: head.written,
        row: (batch, i, out) => {
          requireValue(batch, i);
          textLine(batch, i, out);
        },
      };
    case "jsonl":
      return { head: head.written, row: jsonLine };
    case "csv":
    case "tsv": {
      const csv = new CsvWriter(format, options, log);
      const { written } = head.text(csv.header), { delimiter } = csv;
      return {
        head: written,
        header: { head: written, columns: options.columns!, delimiter },
        close: () => csv.reportGuarded(),
        row: csvRows(csv),
      };
    }
  }
}

/** Goes through the runs of a batch, so only a block that does not match the header becomes records. */
function csvRows(csv: CsvWriter): RowWriter["row"] {
  const members = new JsonParts();
  const writerOf = (run: BatchView): (i: number, out: ByteWriter) => void =>
    run.blocks && csv.rowsOf(run.blocks[0]!) ||
    ((i, out) => csv.row(run, i, scanObject(run, i, members), members, out));
  let present:
    | {
      batch: BatchView;
      from: number;
      to: number;
      write: ReturnType<typeof writerOf>;
    }
    | undefined;
  return (batch, i, out) => {
    if (present?.batch !== batch || i < present.from || i >= present.to) {
      let to = 0;
      const run = (batch.runs ?? [batch]).find(({ count }) =>
        i < (to += count)
      )!;
      present = {
        batch,
        from: to - run.count,
        to,
        write: writerOf(run.inPlace),
      };
    }
    const { from, write } = present, isLast = i === batch.count - 1;
    if (isLast) present = undefined;
    write(i - from, out);
    if (isLast) csv.endBatch(batch.count);
  };
}

/** The content of a file with these rows. Without a head, the rows are not copied. */
export function withHead(head: Uint8Array, rows: Uint8Array): Uint8Array {
  if (head.length === 0) return rows;
  const bytes = new Uint8Array(head.length + rows.length);
  return new ByteWriter(bytes).raw(head).raw(rows).written;
}

/** Appends the payload as one line of JSON, with its line end. */
export function jsonLine(batch: BatchView, i: number, out: ByteWriter): void {
  requireReadable(batch, i);
  if (batch.isJsonLines) textLine(batch, i, out);
  else oneLine(batch, i, scanPayload(batch, i), out);
}

/** As `jsonLine`, for a payload that must be an object. */
export function objectLine(batch: BatchView, i: number, out: ByteWriter): void {
  oneLine(batch, i, scanObject(batch, i), out);
}

/** As `scanPayload`, for a payload that must be an object. */
export function scanObject(
  batch: BatchView,
  i: number,
  members?: JsonParts,
): number {
  requireReadable(batch, i);
  const flags = scanPayload(batch, i, members);
  if (flags & JsonFlag.Object) return flags;
  throw new ConveyorError(
    Code.InvalidArgument,
    `The payload must be a JSON object, found ${quote(payloadJson(batch, i))}${
      arrayHint(batch, i)
    }`,
  );
}

function textLine(
  { view, payloads }: BatchView,
  i: number,
  out: ByteWriter,
): void {
  out.range(view, payloads.starts[i]!, payloads.ends[i]!).byte(10);
}

/** In valid JSON, a line end can only be white space. */
function oneLine(
  batch: BatchView,
  i: number,
  flags: number,
  out: ByteWriter,
): void {
  if (!(flags & JsonFlag.LineEnds)) return textLine(batch, i, out);
  const { bytes, payloads } = batch;
  for (let at = payloads.starts[i]!, end = payloads.ends[i]!; at < end; at++) {
    if (bytes[at] !== 10 && bytes[at] !== 13) out.byte(bytes[at]!);
  }
  out.byte(10);
}

function requireReadable(batch: BatchView, i: number): void {
  if (batch.recordType(i) !== unreadableType) return requireValue(batch, i);
  throw new ConveyorError(
    Code.InvalidArgument,
    batch.metadata(i)["error"] ?? "The source could not read the record",
  );
}
