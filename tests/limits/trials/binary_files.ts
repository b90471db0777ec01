/** Makes Avro and Parquet files with sizes that the product's writers never choose. */
import { Buffer } from "node:buffer";
import { ByteWriter } from "../../../lib/core/records/byte_writer.ts";
import {
  magic,
  PageType,
  Physical,
  Repetition,
} from "../../../lib/connectors/shared/formats/parquet/codes.ts";
import { writeStruct } from "../../../lib/connectors/shared/formats/parquet/thrift.ts";
import { writeZigzag } from "../../../lib/connectors/shared/formats/typed_values.ts";
import { letters } from "./trial.ts";

/** Avro's form of a number, and of bytes or a text with their length. */
export function avroBytes(
  ...values: readonly (number | string | Uint8Array)[]
): Uint8Array {
  const out = new ByteWriter();
  for (const value of values) {
    const bytes = typeof value === "string" ? Buffer.from(value) : value;
    writeZigzag(out, typeof bytes === "number" ? bytes : bytes.length);
    if (typeof bytes !== "number") out.raw(bytes);
  }
  return out.written;
}

/** One block of records that have one field. */
export function avroFile(
  type: unknown,
  rows: number,
  block: Uint8Array,
  codec = "null",
): Uint8Array {
  const schema = { type: "record", name: "R", fields: [{ name: "a", type }] };
  const sync = Buffer.alloc(16, 7);
  return Buffer.concat([
    Buffer.from("Obj\x01"),
    avroBytes(2, "avro.schema", JSON.stringify(schema), "avro.codec", codec, 0),
    sync,
    avroBytes(rows, block),
    sync,
  ]);
}

/** One row of zeros. Each column has one page of the given size. `noteBytes` lengthen the footer. */
export function parquetFile(
  pageBytes: readonly number[],
  noteBytes = 0,
): Uint8Array {
  const parts: [at: number, bytes: Uint8Array][] = [[0, magic]];
  let end = magic.length;
  const add = (bytes: Uint8Array): number => {
    parts.push([end, bytes]);
    return end += bytes.length;
  };
  const chunks = pageBytes.map((size, n) => {
    const start = BigInt(end), values = { 1: 1, 2: 0, 3: 3, 4: 3 };
    const header = { 1: PageType.Data, 2: size, 3: size, 5: values };
    add(writeStruct(new ByteWriter(), header).written);
    const length = BigInt(end += size) - start;
    const meta = { 1: Physical.Int32, 2: [0], 3: [`c${n}`], 4: 0, 5: 1n };
    return { 2: start, 3: { ...meta, 6: length, 7: length, 9: start } };
  });
  const columns = pageBytes.map((_, n) => (
    { 1: Physical.Int32, 3: Repetition.Required, 4: `c${n}` }
  ));
  const footer = writeStruct(new ByteWriter(), {
    1: 1,
    2: [{ 4: "row", 5: columns.length }, ...columns],
    3: 1n,
    4: [{ 1: chunks, 2: BigInt(end), 3: 1n }],
    6: letters(noteBytes),
  }).written;
  add(footer);
  add(new Uint8Array(Uint32Array.of(footer.length).buffer));
  const file = new Uint8Array(add(magic));
  for (const [at, bytes] of parts) file.set(bytes, at);
  return file;
}

export function footerIn(file: Uint8Array): Uint8Array {
  const length = Buffer.from(file.subarray(-8)).readUInt32LE();
  return file.subarray(-8 - length, -8);
}
