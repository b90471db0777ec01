/** The limits of formats and types. */
import { Buffer } from "node:buffer";
import { deflateRawSync } from "node:zlib";
import { assert, assertEquals } from "@std/assert";
import { fileSource } from "../../../lib/connectors/file/definition.ts";
import { FileRecords } from "../../../lib/connectors/shared/files/file_records.ts";
import {
  binaryFormat,
  binaryReader,
  type ReaderName,
} from "../../../lib/connectors/shared/formats/binary_format.ts";
import { ByteReader } from "../../../lib/connectors/shared/formats/byte_reader.ts";
import { tablesInFile } from "../../../lib/connectors/shared/formats/file_tables.ts";
import type { InputFormat } from "../../../lib/connectors/shared/formats/format.ts";
import { readChunkBytes } from "../../../lib/connectors/shared/formats/limits.ts";
import { Struct } from "../../../lib/connectors/shared/formats/parquet/thrift.ts";
import { RowList } from "../../../lib/connectors/shared/formats/row_list.ts";
import { RowReader } from "../../../lib/connectors/shared/formats/row_reader.ts";
import { timeIn } from "../../../lib/connectors/shared/column_types/time_text.ts";
import { recordsOf } from "../../fixtures/drivers/batches.ts";
import {
  optionsOf,
  stageOf,
  textOf,
} from "../../fixtures/drivers/direct_stage.ts";
import { parquetOf } from "../../fixtures/formats/parquet_bytes.ts";
import { rowsOf } from "../../fixtures/formats/rows.ts";
import { rowsXml, workbookOf, zipOf } from "../../fixtures/formats/zips.ts";
import { avroBytes, avroFile, footerIn, parquetFile } from "./binary_files.ts";
import { cut, letters, nested, range, refused, type Trial } from "./trial.ts";

const mib = 2 ** 20;

function read(format: InputFormat, text: string): void {
  const rows = rowsOf(format, Buffer.from(text));
  const fault = rows.find((row) => row.fault)?.fault;
  if (fault) throw new Error(fault);
  assert(rows.length > 0);
}

/** The first row of CSV, with the option `types`. */
function firstTyped(text: string, types: object): Record<string, unknown> {
  const options = optionsOf(fileSource, { path: "in.csv", types });
  const out = new FileRecords("in", options, { name: "in" }, stageOf());
  const reader = new RowReader("csv", { skip_lines: 0 }, out);
  const bytes = Buffer.from(text);
  for (let at = 0; at < bytes.length; at = reader.nextByte) {
    reader.push(bytes.subarray(at, at + readChunkBytes));
  }
  reader.finish();
  const [first] = [...out.take(() => "")].flatMap(recordsOf);
  return JSON.parse(textOf(first!.payload));
}

export function inputOf(file: Uint8Array) {
  const readAt = (at: number, length: number) => file.subarray(at, at + length);
  return { size: file.length, readAt };
}

/** Returns the payload of the first row after `skipped`. Throws a fault in the first rows. */
async function firstRow(
  name: ReaderName,
  file: Uint8Array,
  { skipped = 0, ...options }: { skipped?: number; sheet?: string } = {},
): Promise<string> {
  const out = new RowList();
  const reading = { line: skipped, options: { skip_lines: 0, ...options } };
  const reader = await binaryReader(name), rows = [];
  for await (const _ of reader.read(inputOf(file), out, skipped, reading)) {
    if (rows.push(...out.take()) > 0) break;
  }
  rows.push(...out.take());
  const fault = rows.find((row) => row.fault)?.fault;
  if (fault) throw new Error(fault);
  return Buffer.from(rows[0]!.payload).toString();
}

function avro(type: unknown, row: Uint8Array): Promise<string> {
  return firstRow("avro", avroFile(type, 1, row));
}

/** Rows of 1,024 bytes. The last one has the rest too. */
function avroBlock(size: number, codec: string): Promise<string> {
  const rows = Math.floor(size / 1_024), row = avroBytes(letters(1_022));
  const block = Buffer.alloc(size, row);
  block.set(avroBytes(letters(1_022 + size % 1_024)), 1_024 * (rows - 1));
  const packed = codec === "null" ? block : deflateRawSync(block, { level: 1 });
  return firstRow("avro", avroFile("string", rows, packed, codec));
}

function decimalBytes(digits: number): Uint8Array {
  const hex = (10n ** BigInt(digits) - 1n).toString(16);
  return avroBytes(Buffer.from(`${hex.length % 2 ? "0" : "00"}${hex}`, "hex"));
}

/** The fields of the schema that a sink infers for the row. */
async function inferred(json: string): Promise<readonly Struct[]> {
  const file = await parquetOf([json], { kind: "object", fields: [] });
  if (file.length === 0) return [];
  return new Struct(new ByteReader(footerIn(file))).structs(2).slice(1);
}

function objectOf(members: number): string {
  return `{${range(members).map((n) => `"m${n}":1`)}}`;
}

/** A zip that unpacks to so many bytes. Another member, which is not read, brings it to its size. */
function zipWith(bytes: number, size = 0): Promise<string> {
  const content = Buffer.alloc(bytes, `"${letters(8_189)}"\n`);
  const zip = (padding: number) =>
    zipOf({
      "a.jsonl": content,
      ".DS_Store": { content: new Uint8Array(padding), method: 0 },
    });
  return firstRow("zip", zip(size && size - zip(0).length));
}

function sheet(xml: string, texts = ""): Promise<string> {
  const change = (content: string) => ({ content, method: 0 });
  return firstRow("zip", workbookOf({ a: xml }, { texts, change }));
}

function shared(lengths: readonly number[]): string {
  return lengths.map((it) => `<si><t>${letters(it)}</t></si>`).join("");
}

/** Parts of at most `max`, with this sum. */
function split(sum: number, max: number): number[] {
  const count = Math.ceil(sum / max);
  return range(count).map((n) => Math.floor((sum + n) / count));
}

export const formatTrials: readonly Trial[] = [
  refused("lineBytesMax", "text", (n) => read("text", letters(n))),
  refused(
    "lineBytesMax",
    "JSON lines",
    (n) => read("jsonl", `"${"[".repeat(n - 2)}"`),
  ),
  refused("lineBytesMax", "JSON", (n) => read("json", `["${letters(n - 2)}"]`)),
  refused("lineBytesMax", "CSV", (n) => read("csv", `a\n${letters(n)}`)),
  refused(
    "formats.jsonDepthMax",
    "JSON lines",
    (n) => read("jsonl", nested(n)),
  ),
  refused("formats.jsonDepthMax", "JSON", (n) => read("json", nested(n)), {
    words: "line 1",
  }),
  refused("csvNameCharsMax", "CSV", (n) => read("csv", `${letters(n)}\n1\n`)),
  refused(
    "outlineMembersMax",
    "JSON",
    (n) => tablesInFile(inputOf(Buffer.from(objectOf(n))), { skip_lines: 0 }),
  ),
  refused(
    "decodedBytesMax",
    "Avro",
    (n) => avro("string", avroBytes(letters(n - '{"a":""}'.length))),
    { words: "16 MiB" },
  ),
  refused(
    "decodedBytesMax",
    "Parquet",
    async (n) =>
      firstRow("parquet", await parquetOf([`{"a":"${letters(n - 8)}"}`])),
    { words: "16 MiB", step: "}".length + 1 },
  ),
  refused(
    "valueDepthMax",
    "Avro",
    (n) => avro(["null", "R"], avroBytes(...Array(n - 1).fill(1), 0)),
  ),
  // The reader counts bytes, and 500 bytes hold 1,203 digits.
  refused("decimalDigitsMax", "Avro", (n) =>
    avro(
      { type: "bytes", logicalType: "decimal", precision: n },
      decimalBytes(n),
    ), { step: 204 }),
  ...["null", "deflate"].map((codec) =>
    refused(
      "avroBlockBytesMax",
      `the codec ${codec}`,
      (n) => avroBlock(n, codec),
      { words: "64 MiB" },
    )
  ),
  refused(
    "avroBlockRowsMax",
    "Avro",
    (n) => firstRow("avro", avroFile("null", n, new Uint8Array())),
  ),
  refused(
    "parquetColumnsMax",
    "Parquet",
    (n) => firstRow("parquet", parquetFile(Array(n).fill(4))),
  ),
  refused("parquetFooterBytesMax", "Parquet", (n) => {
    const rest = footerIn(parquetFile([4], n)).length - n;
    return firstRow("parquet", parquetFile([4], n - rest));
  }, { words: "32 MiB" }),
  refused("zipAnyRatioBytes", "a zip", zipWith, { words: "times its size" }),
  refused("zipRatioMax", "a zip", (n) => zipWith(n * 200_000, 200_000)),
  refused("workbookSheetsMax", "a workbook", (n) => {
    const sheets = range(n).map((at) => [`s${at}`, rowsXml(["a"], [1])]);
    const change = (content: string) => ({ content, method: 0 });
    const file = workbookOf(Object.fromEntries(sheets), { change });
    return firstRow("zip", file, { sheet: `s${n - 1}` });
  }),
  refused(
    "sheetRowsMax",
    "a sheet",
    (n) =>
      sheet(rowsXml(["a"], [1]).replace("<row><c><v>", `<row r="${n}"><c><v>`)),
    { words: "follows row" },
  ),
  refused("sheetMergesMax", "a sheet", (n) => {
    const merges = range(n).map((at) =>
      `<mergeCell ref="A${at + 3}:A${at + 4}"/>`
    );
    return sheet(rowsXml(["a"], [1]) + merges.join(""));
  }),
  refused("sheetColumnsMax", "a sheet", async (n) => {
    const row = await sheet(rowsXml(range(n).map((at) => `c${at}`), range(n)));
    assertEquals(Object.keys(JSON.parse(row)).length, n);
  }, { words: "a cell in a wrong place" }),
  // The further columns share one type, which the last cell makes text.
  cut("typedColumnsMax", "CSV", (n) => {
    const text = `${range(n + 1).map((at) => `c${at + 1}`)}\n${
      "1,".repeat(n)
    }x\n`;
    return firstTyped(text, { "*": "infer" })[`c${n}`] === 1;
  }),
  cut(
    "typeSampleBytes",
    "CSV",
    (n) =>
      firstTyped(`a,b\n1,${letters(n - 11)}\nx,b\n`, { a: "infer" }).a === "1",
  ),
  cut("timeDigitsMax", "a time", (n) => {
    const bytes = Buffer.from(`2024-01-31T10:00:00.${"1".repeat(n)}Z`);
    return timeIn(bytes, 0, bytes.length) !== undefined;
  }),
  cut(
    "inferredColumnsMax",
    "Parquet",
    async (n) => (await inferred(objectOf(n))).length === n,
  ),
  cut(
    "inferredDepthMax",
    "Parquet",
    async (n) =>
      (await inferred(`${'{"a":'.repeat(n)}1${"}".repeat(n)}`)).length === n,
  ),
  cut(
    "inferredDigitsMax",
    "Parquet",
    async (n) => (await inferred(`{"a":${"1".repeat(n - 1)}.1}`))[0]!.has(8),
  ),
  refused("columnDigitsMax", "Parquet", async (precision) => {
    const type = { type: "bytes", logicalType: "decimal", precision };
    const schema = { type: "record", name: "R", fields: [{ name: "a", type }] };
    const text = JSON.stringify(schema), format = await binaryFormat("parquet");
    format.writer({ type: "avro", text, references: new Map() });
  }),
];

export const largeFormatTrials: readonly Trial[] = [
  refused("zipMembersMax", "a zip", (n) => {
    const member = { content: "1\n", method: 0 };
    const members = range(n).map((at) => [`${at}.jsonl`, member]);
    return firstRow("zip", zipOf(Object.fromEntries(members)));
  }),
  refused("zipHeldBytesMax", "Parquet in a zip", (n) => {
    const rest = parquetFile([n - 1_000], 200).length - 200;
    const content = parquetFile([n - 1_000], n - rest);
    assertEquals(content.length, n);
    return firstRow("zip", zipOf({ "a.parquet": { content, method: 0 } }));
  }),
  refused(
    "parquetPageBytesMax",
    "Parquet",
    (n) => firstRow("parquet", parquetFile([n])),
    { words: "256 MiB" },
  ),
  refused(
    "parquetHeldBytesMax",
    "Parquet",
    (n) => firstRow("parquet", parquetFile(split(n, 8 * mib - 1))),
    { words: "1024 MiB", framing: 128 * 10 },
  ),
  // Each text counts with its quotes and 32 bytes more, and the names of the parts count too.
  refused(
    "workbookSharedBytesMax",
    "a workbook",
    (n) =>
      sheet(rowsXml(["a"], [1]), shared(split(n, 32_000).map((it) => it - 34))),
    { framing: 1_000, step: 1_001 },
  ),
  // The header counts too, and so do two quotes for each cell.
  refused("sheetTextCharsMax", "a sheet", (n) => {
    const cell = (text: number) => [`<c t="s"><v>${text}</v></c>`];
    const rows = Array(Math.floor(n / mib)).fill(cell(0));
    return sheet(rowsXml(["a"], ...rows, cell(1)), shared([mib, n % mib]));
  }, { framing: 1 + 2 * 2_049 }),
];
