/**
 * Checks a record against the schema of a Parquet file, and writes it as a tree of tagged values. An
 * inferred schema only grows, so a row stays valid until its file is made. A refused record changes nothing.
 */
import { textIn } from "../../../proto/text_cache.ts";
import type { BatchView } from "../../data/batch_view.ts";
import { type ByteWriter, viewOf } from "../../data/byte_writer.ts";
import { fieldJson } from "../../data/field.ts";
import {
  JsonFlag,
  JsonParts,
  type JsonSource,
  scanJson,
} from "../../data/json_scan.ts";
import { type Numbers, typeAt } from "../../table/data_type.ts";
import { inferredDigitsMax } from "../../table/limits.ts";
import { joinedNumbers } from "../../table/widening.ts";
import { tooDeep } from "../byte_reader.ts";
import { inferredColumnsMax, valueDepthMax } from "../limits.ts";
import { Misfit } from "../misfit.ts";
import { scanObject } from "../row_writer.ts";
import { stringOf, unscaledOf } from "../typed_values.ts";
import { ValueType } from "./column_types.ts";
import { inferFrom, sizeOf, weightOf } from "./inferred_type.ts";
import { booleanType, jsonType, stringType } from "./leaf_types.ts";

/**
 * `Plain` and `Digits` have a length of 4 bytes before their bytes, and `Double` has 8 bytes. `List` has a
 * count of 4 bytes. Each member of an `Object` has 2 bytes with its index plus one, and zero ends them.
 */
export const Tag = {
  Null: 0,
  Plain: 1,
  Double: 2,
  Digits: 3,
  Object: 4,
  List: 5,
} as const;

export class RowEncoder {
  readonly type: ValueType;
  readonly #isInferred: boolean;
  readonly #parts: JsonParts[] = [new JsonParts()];
  /** Takes back what the present record has added to the schema. */
  readonly #undo: (() => void)[] = [];
  /** The size of an inferred schema, in fields. */
  #size: number;
  #objects = 0;
  #hasEscapes = false;

  constructor(type: ValueType, isInferred: boolean) {
    this.type = type;
    this.#isInferred = isInferred;
    this.#size = sizeOf(type);
  }

  /** Throws a Misfit, or InvalidArgument if the payload is no JSON object. */
  encode(batch: BatchView, i: number, out: ByteWriter): void {
    const flags = scanObject(batch, i, this.#parts[0]);
    this.#hasEscapes = (flags & JsonFlag.Escapes) !== 0;
    try {
      this.#object(this.type, batch, 0, out);
      if (this.type.fields.length === 0) throw new Misfit("must have a field");
      if (this.#undo.length > 0) this.#undo.length = 0;
    } catch (error) {
      while (this.#undo.length > 0) this.#undo.pop()!();
      throw error;
    }
  }

  #value(
    type: ValueType,
    json: JsonSource,
    start: number,
    end: number,
    depth: number,
    out: ByteWriter,
  ): void {
    const first = json.bytes[start]!;
    if (first === 0x6e) {
      if (!type.isNullable) throw new Misfit("must not be null");
      return void out.byte(Tag.Null);
    }
    if (type.kind === "null") this.#infer(type, json, start, end);
    const { kind } = type;
    if (kind === "leaf") return this.#leaf(type, json, start, end, out);
    if (kind === "number" && first !== 0x22 && first <= 0x39) {
      return this.#number(type, json, start, end, out);
    }
    if (kind === "number" || first !== (kind === "list" ? 0x5b : 0x7b)) {
      const wanted = kind === "number"
        ? "a number"
        : kind === "list"
        ? "an array"
        : "an object";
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
        this.#value(
          field.type,
          json,
          parts.valueStarts[n]!,
          parts.valueEnds[n]!,
          depth,
          out,
        );
      } catch (error) {
        throw Misfit.at(nameOf(json, parts, n), error);
      }
    }
    if (!this.#isInferred && parts.count < fields.length) {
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

  #indexOf(type: ValueType, name: string): number {
    const index = type.indexes.get(name);
    if (index !== undefined) return index;
    if (!this.#isInferred) {
      throw new Misfit(
        "is not in the schema: add it there, or remove it in a function",
      );
    }
    this.#grow(weightOf(name));
    const field = new ValueType(typeAt(type.atSource, [name]));
    const added = type.add(stringOf(name), field);
    this.#undo.push(() => {
      type.fields.pop();
      type.indexes.delete(name);
    });
    return added;
  }

  #infer(type: ValueType, json: JsonSource, start: number, end: number): void {
    const { kind, leaf, item } = type;
    this.#undo.push(() => Object.assign(type, { kind, leaf, item }));
    inferFrom(type, json, start, end);
    if (type.item) this.#grow(1);
  }

  #grow(fields: number): void {
    this.#undo.push(() => this.#size -= fields);
    if ((this.#size += fields) <= inferredColumnsMax) return;
    throw new Misfit(
      `is one more than the ${inferredColumnsMax} fields that can be inferred`,
    );
  }

  #leaf(
    { leaf }: ValueType,
    json: JsonSource,
    start: number,
    end: number,
    out: ByteWriter,
  ): void {
    const first = json.bytes[start];
    if (leaf === stringType && first === 0x22) {
      return this.#text(json, start + 1, end - 1, out);
    }
    const at = beginPart(out, Tag.Plain);
    if (leaf === jsonType) out.range(json.view, start, end);
    else if (leaf === booleanType && (first === 0x74 || first === 0x66)) {
      out.byte(first === 0x74 ? 1 : 0);
    } else leaf.encode(fieldJson(json, start, end), out);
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

  /** Up to 15 digits without an exponent, a double holds a number, and no text is needed. */
  #number(
    type: ValueType,
    { bytes }: JsonSource,
    start: number,
    end: number,
    out: ByteWriter,
  ): void {
    const first = bytes[start] === 0x2d ? start + 1 : start;
    let value = 0, point = end, at = first;
    for (; at < end && bytes[at]! <= 0x39; at++) {
      if (bytes[at] === 0x2e) point = at;
      else value = 10 * value + bytes[at]! - 0x30;
    }
    if (at < end || end - first > 15) {
      return this.#longNumber(type, textIn(bytes, start, end), out);
    }
    const digits = point - first, scale = point === end ? 0 : end - point - 1;
    if (digits > type.numbers.digits || scale > type.numbers.scale) {
      const found = { digits, scale, isInteger: scale === 0, isDouble: true };
      this.#widen(type, found, textIn(bytes, start, end));
    }
    writeDouble(out, (first > start ? -value : value) / powers[scale]!);
  }

  #longNumber(type: ValueType, text: string, out: ByteWriter): void {
    const [, whole, fraction = "", exponent] = /(\d+)(?:\.(\d+))?(?:e(.*))?/i
      .exec(text)!;
    const shift = Number(exponent ?? 0), value = Number(text);
    const scale = Math.max(0, fraction.length - shift),
      isWhole = fraction === "" && exponent === undefined;
    const isDouble = isWhole
      ? Number.isSafeInteger(value)
      : `${value}` === text || isSame(text, value, scale);
    const isInteger = isWhole && whole!.length < 20 &&
      BigInt.asIntN(64, BigInt(text)) === BigInt(text);
    this.#widen(type, {
      digits: Math.max(0, whole!.length + shift),
      scale,
      isInteger,
      isDouble,
    }, text);
    if (isDouble) return writeDouble(out, value);
    endPart(out, beginPart(out, Tag.Digits), text.length);
    out.text(text);
  }

  #widen(type: ValueType, found: Numbers, text: string): void {
    const before = type.numbers, numbers = joinedNumbers(before, found);
    if (!numbers) {
      throw new Misfit(
        `must fit a double or a decimal of ${inferredDigitsMax} digits together with its earlier values, found ${
          text.slice(0, 80)
        }`,
      );
    }
    type.numbers = numbers;
    this.#undo.push(() => type.numbers = before);
  }
}

const powers = Array.from({ length: 16 }, (_, n) => Number(`1e${n}`));

/** True if the shortest text of the double is the same number. */
function isSame(text: string, value: number, scale: number): boolean {
  const exact = unscaledOf(text, scale);
  return exact !== undefined && exact === unscaledOf(value, scale);
}

function nameOf(json: JsonSource, parts: JsonParts, n: number): string {
  return fieldJson(
    json,
    parts.nameStarts[n]! - 1,
    parts.nameEnds[n]! + 1,
  ) as string;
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

function writeDouble(out: ByteWriter, value: number): void {
  out.reserve(9)[out.length] = Tag.Double;
  out.view.setFloat64(out.length + 1, value, true);
  out.length += 9;
}
