/** Puts the values of Parquet's columns together as the JSON of a row, by their levels. */
import { ByteWriter } from "../../../../core/records/byte_writer.ts";
import { decodedBytesMax } from "../limits.ts";
import { Misfit } from "../misfit.ts";
import type { ColumnReader } from "./column_reader.ts";
import type { Shape } from "./file_schema.ts";

/** Appends the next value. Throws a Misfit, also if `out` grows beyond `outMax`. */
export type Assemble = (out: ByteWriter, outMax: number) => void;

/** With `omitsNulls`, an object has no members that are null. */
export function assembler(
  shape: Shape,
  columns: readonly ColumnReader[],
  omitsNulls = false,
): Assemble {
  const own = columns.slice(shape.from, shape.to), first = own[0]!;
  const { defined } = shape;
  /** Each column has one entry for a null or an empty list. */
  const pass = (out: ByteWriter, text: string): void => {
    const { definition } = first;
    for (const column of own) {
      if (column.definition !== definition) throw disagreement();
      column.next();
    }
    out.text(text);
  };
  if (shape.kind === "leaf") {
    return (out, outMax) => {
      if (first.definition !== defined) out.text("null");
      else {
        try {
          first.write(out);
        } catch (error) {
          throw Misfit.at(first.leaf.path, error);
        }
      }
      first.next();
      if (out.length > outMax) {
        throw new Misfit(`is larger than ${decodedBytesMax >> 20} MiB as JSON`);
      }
    };
  }
  if (shape.kind === "object") {
    const members = shape.members.map((each) =>
      assembler(each, columns, omitsNulls)
    );
    const names = shape.names.map((name) =>
      new ByteWriter().text(`,${JSON.stringify(name)}:`)
    );
    return (out, outMax) => {
      if (first.definition < defined) return pass(out, "null");
      const start = out.length;
      for (let n = 0; n < members.length; n++) {
        const before = out.length, name = names[n]!;
        out.range(name.view, 0, name.length);
        members[n]!(out, outMax);
        if (omitsNulls && out.bytes[before + name.length] === 0x6e) {
          out.length = before;
        }
      }
      if (out.length === start) out.byte(0x7b);
      else out.bytes[start] = 0x7b;
      out.byte(0x7d);
    };
  }
  const item = assembler(shape.item, columns, omitsNulls), { repeated } = shape;
  const key = shape.key && assembler(shape.key, columns);
  return (out, outMax) => {
    if (first.definition < defined) return pass(out, "null");
    if (first.definition === defined) return pass(out, key ? "{}" : "[]");
    out.byte(key ? 0x7b : 0x5b);
    for (;; out.byte(0x2c)) {
      if (key) writeKey(out, outMax, key);
      item(out, outMax);
      if (out.length > outMax) {
        throw new Misfit(`is larger than ${decodedBytesMax >> 20} MiB as JSON`);
      }
      if (first.repetition !== repeated) break;
    }
    out.byte(key ? 0x7d : 0x5d);
  };
}

/** A key that is no text becomes one. */
function writeKey(out: ByteWriter, outMax: number, key: Assemble): void {
  const start = out.length;
  key(out, outMax);
  if (out.bytes[start] !== 0x22) {
    const text = new TextDecoder().decode(out.written.subarray(start));
    out.length = start;
    out.text(JSON.stringify(text));
  }
  out.byte(0x3a);
}

export function disagreement(): Misfit {
  return new Misfit("has columns that do not agree about its lists and nulls");
}
