/** Checks a record against the schema of a Parquet file, and writes it as a tree of tagged values. */
import { cachedText } from "../../../../../proto/text_cache.ts";
import type { BatchView } from "../../../../core/records/batch_view.ts";
import {
  type ByteWriter,
  viewOf,
} from "../../../../core/records/byte_writer.ts";
import { isNullCell } from "../../../../core/records/cell_marks.ts";
import { fieldJson } from "../../../../core/records/field.ts";
import {
  JsonFlag,
  JsonParts,
  type JsonSource,
  scanJson,
} from "../../../../core/records/json/json_scan.ts";
import { tooDeep } from "../byte_reader.ts";
import { inferredColumnsMax, valueDepthMax } from "../limits.ts";
import { Misfit } from "../misfit.ts";
import { scanObject } from "../row_writer.ts";
import type { Field, ValueType } from "./column_types.ts";
import { jsonType, stringType } from "./leaf_types.ts";
import { type Reading, textTakes, writePlain } from "./plain_values.ts";

/**
 * `Plain` has a length of 4 bytes before its bytes, and `List` has a count of 4 bytes. Each member of an
 * `Object` has 2 bytes with its index plus one, and zero ends them.
 */
export const Tag = { Null: 0, Plain: 1, Object: 4, List: 5 } as const;

export class RowEncoder {
  readonly type: ValueType;
  readonly #reading: Reading;
  readonly #parts: JsonParts[] = [new JsonParts()];
  #objects = 0;
  #hasEscapes = false;
  /** The index of the present record if its texts are cells, or -1. */
  #cellsOf = -1;

  constructor(type: ValueType, reading: Reading) {
    this.type = type;
    this.#reading = reading;
  }

  /** Throws a Misfit, or InvalidArgument if the payload is no JSON object. */
  encode(batch: BatchView, i: number, out: ByteWriter): void {
    const flags = scanObject(batch, i, this.#parts[0]);
    this.#hasEscapes = (flags & JsonFlag.Escapes) !== 0;
    this.#cellsOf = batch.hasCells(i) ? i : -1;
    this.#object(this.type, batch, 0, out);
    if (this.type.fields.length === 0) throw new Misfit("must have a field");
  }

  /** Writes the one item of a JSON array as the value of a field. Throws a Misfit. */
  encodeItem(field: number, array: ByteWriter, out: ByteWriter): void {
    const parts = this.#parts[0]!, { type } = this.type.fields[field]!;
    const flags = scanJson(array.view, 0, array.length, parts);
    if (!flags || parts.count !== 1) throw new Misfit("must be JSON");
    this.#hasEscapes = (flags & JsonFlag.Escapes) !== 0;
    const start = parts.valueStarts[0]!, end = parts.valueEnds[0]!;
    this.#value(type, array, start, end, 0, out);
  }

  /** Writes valid JSON that is `depth` levels below a field. Throws a Misfit. */
  encodeValue(
    type: ValueType,
    json: JsonSource,
    start: number,
    end: number,
    depth: number,
    out: ByteWriter,
  ): void {
    this.#hasEscapes = true;
    this.#value(type, json, start, end, depth, out);
  }

  #value(
    type: ValueType,
    json: JsonSource,
    start: number,
    end: number,
    depth: number,
    out: ByteWriter,
    isCell = false,
  ): void {
    const first = json.bytes[start]!, { kind } = type;
    if (first === 0x6e) {
      if (!type.isNullable) throw new Misfit("must not be null");
      return void out.byte(Tag.Null);
    }
    if (kind === "leaf") return this.#leaf(type, json, start, end, isCell, out);
    if (first !== (kind === "list" ? 0x5b : 0x7b)) {
      const wanted = kind === "list" ? "an array" : "an object";
      throw Misfit.of(`must be ${wanted}`, fieldJson(json, start, end));
    }
    if (++depth >= valueDepthMax) throw tooDeep();
    const parts = this.#parts[depth] ??= new JsonParts();
    scanJson(json.view, start, end, parts);
    if (kind === "object") return this.#object(type, json, depth, out);
    if (kind === "map") requireDistinctNames(json, parts);
    endPart(out, beginPart(out, Tag.List), parts.count);
    for (let n = 0; n < parts.count; n++) {
      try {
        if (kind === "map") {
          this.#text(json, parts.nameStarts[n]!, parts.nameEnds[n]!, out);
        }
        this.#value(
          type.item!,
          json,
          parts.valueStarts[n]!,
          parts.valueEnds[n]!,
          depth,
          out,
        );
      } catch (error) {
        throw Misfit.at(kind === "map" ? nameOf(json, parts, n) : n, error);
      }
    }
  }

  #object(
    type: ValueType,
    json: JsonSource,
    depth: number,
    out: ByteWriter,
  ): void {
    const parts = this.#parts[depth]!,
      { fields } = type,
      number = ++this.#objects;
    const hasCells = depth === 0 && this.#cellsOf >= 0;
    out.byte(Tag.Object);
    for (let n = 0, index = 0; n < parts.count; n++, index++) {
      try {
        const usual = fields[index]?.json;
        if (
          usual === undefined ||
          !hasBytes(json.bytes, parts.nameStarts[n]!, parts.nameEnds[n]!, usual)
        ) {
          index = this.#indexOf(type, nameOf(json, parts, n));
        }
        const field = fields[index]!;
        if (field.seenIn === number) throw new Misfit("must not occur twice");
        field.seenIn = number;
        writeIndex(out, index);
        const start = parts.valueStarts[n]!, end = parts.valueEnds[n]!;
        const isCell = hasCells && json.bytes[start] === 0x22;
        if (isCell && end - start === 2 && this.#isNull(field, json)) {
          out.byte(Tag.Null);
        } else this.#value(field.type, json, start, end, depth, out, isCell);
      } catch (error) {
        throw Misfit.at(nameOf(json, parts, n), error);
      }
    }
    if (this.#reading.isGiven && parts.count < fields.length) {
      this.#defaults(type, number, depth, out);
    }
    writeIndex(out, -1);
  }

  #defaults(
    { fields }: ValueType,
    number: number,
    depth: number,
    out: ByteWriter,
  ): void {
    for (const [index, { name, type, unset, seenIn }] of fields.entries()) {
      if (seenIn === number || type.isNullable && (unset ?? null) === null) {
        continue;
      }
      try {
        if (unset === undefined) throw new Misfit("is missing");
        const bytes = new TextEncoder().encode(JSON.stringify(unset));
        this.#hasEscapes = true;
        writeIndex(out, index);
        this.#value(
          type,
          { bytes, view: viewOf(bytes) },
          0,
          bytes.length,
          depth,
          out,
        );
      } catch (error) {
        throw Misfit.at(name, error);
      }
    }
  }

  /** Decides on an empty cell. */
  #isNull({ name, type }: Field, batch: JsonSource): boolean {
    if (!type.isNullable) return false;
    const { infers } = this.#reading, { kind } = type.leaf.type;
    const takesText = type.kind === "leaf" &&
      /^(string|json|bytes|null)$/.test(kind);
    return !takesText ||
      infers && isNullCell(batch as BatchView, this.#cellsOf, name);
  }

  #indexOf(type: ValueType, name: string): number {
    const index = type.indexes.get(name);
    if (index !== undefined) return index;
    if (!name.isWellFormed()) throw new Misfit("must have a name in Unicode");
    throw new Misfit(
      this.#reading.isGiven
        ? "is not in the schema: add it there, or remove it in a function"
        : `is one more than the ${inferredColumnsMax} fields that can be inferred`,
    );
  }

  #leaf(
    { leaf }: ValueType,
    json: JsonSource,
    start: number,
    end: number,
    isCell: boolean,
    out: ByteWriter,
  ): void {
    if (leaf === stringType && json.bytes[start] === 0x22) {
      return this.#text(json, start + 1, end - 1, out);
    }
    const at = beginPart(out, Tag.Plain), reading = this.#reading;
    if (
      leaf === jsonType ||
      leaf === stringType && textTakes(json.bytes[start]!, reading)
    ) {
      out.range(json.view, start, end);
    } else writePlain(leaf, json, start, end, isCell, reading, out);
    endPart(out, at, out.length - at);
  }

  /** The range is without the quotes. */
  #text(json: JsonSource, start: number, end: number, out: ByteWriter): void {
    const at = beginPart(out, Tag.Plain);
    let plain = this.#hasEscapes ? start : end;
    while (plain < end && json.bytes[plain] !== 0x5c) plain++;
    if (plain === end) out.range(json.view, start, end);
    else stringType.encode(fieldJson(json, start - 1, end + 1), out);
    endPart(out, at, out.length - at);
  }
}

export function nameOf(json: JsonSource, parts: JsonParts, n: number): string {
  const start = parts.nameStarts[n]!, end = parts.nameEnds[n]!;
  const name = cachedText(json.bytes, start, end);
  return name.includes("\\") ? JSON.parse(`"${name}"`) : name;
}

/** DuckDB refuses a whole file for one map with a repeated key. */
function requireDistinctNames(json: JsonSource, parts: JsonParts): void {
  const names = new Set<string>();
  for (let n = 0; n < parts.count; n++) {
    const name = nameOf(json, parts, n);
    if (names.add(name).size <= n) {
      throw Misfit.at(name, new Misfit("must not occur twice"));
    }
  }
}

function hasBytes(
  bytes: Uint8Array,
  start: number,
  end: number,
  wanted: Uint8Array,
): boolean {
  if (end - start !== wanted.length) return false;
  for (let n = 0; n < wanted.length; n++) {
    if (bytes[start + n] !== wanted[n]) return false;
  }
  return true;
}

/** Writes the tag and leaves room for a number. Returns the position after them. */
function beginPart(out: ByteWriter, tag: number): number {
  out.reserve(5)[out.length] = tag;
  return out.length += 5;
}

function endPart(out: ByteWriter, at: number, count: number): void {
  out.view.setInt32(at - 4, count, true);
}

function writeIndex(out: ByteWriter, index: number): void {
  out.reserve(2);
  out.view.setUint16(out.length, index + 1, true);
  out.length += 2;
}
