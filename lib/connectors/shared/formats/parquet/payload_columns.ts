/**
 * Splits the JSON of a block of payloads into the columns of a Parquet file, in one pass. Usual values go straight into
 * their column, also from structs and lists. Any other value goes through `RowEncoder`, which has the rules.
 *
 *   value            column    way
 *   "Zo\u00eb"       text      straight
 *   {"a": [1]}       struct    straight
 *   7                text      `RowEncoder`
 *   {"a": 1}         map       `RowEncoder`
 *   {"a":1,"a":2}    struct    a Misfit, after which the file is useless
 */
import { cachedText } from "../../../../../proto/text_cache.ts";
import type { Block } from "../../../../core/records/blocks/block.ts";
import { ByteWriter, constant } from "../../../../core/records/byte_writer.ts";
import { ValidJson } from "../../../../core/records/json/valid_json.ts";
import { stringIn } from "../../column_types/fitting.ts";
import { valueDepthMax } from "../limits.ts";
import { Misfit } from "../misfit.ts";
import type { ValueType } from "./column_types.ts";
import type { ColumnWriter } from "./column_writer.ts";
import { addAbsent, type FileBuilder, type Slot } from "./file_builder.ts";
import { stringType } from "./leaf_types.ts";
import { writeShortNumber, writeShortTime } from "./plain_values.ts";
import type { RowEncoder } from "./row_encoder.ts";

const Way = { Other: 0, Text: 1, Boolean: 2, Scalar: 3, Struct: 4, List: 5 };
const quote = 0x22, letterF = 0x66, letterN = 0x6e, letterT = 0x74;

/** Where the values at one path of the payloads go. */
class Target {
  readonly way: number;
  readonly column: ColumnWriter;
  /** The fields of a struct, or the item of a list. */
  readonly parts: readonly Target[];
  /** The name of a field as JSON usually has it, with its quotes and its colon. */
  readonly label: DataView;
  readonly labelBytes: number;
  /** The objects that a struct has had, and how many of those have given a field its value or its null. */
  objects = 0;
  filled = 0;

  constructor(
    readonly type: ValueType,
    readonly slot: Slot,
    readonly depth: number,
    name = "",
  ) {
    this.way = depth + 1 < valueDepthMax ? wayOf(type) : Way.Other;
    this.column = slot.columns[0]!;
    this.label = constant(`${JSON.stringify(name)}:`);
    this.labelBytes = this.label.byteLength;
    this.parts = this.way === Way.List
      ? [new Target(type.item!, slot.parts[0]!, depth + 1)]
      : type.fields.map(({ name, type }, n) =>
        new Target(type, slot.parts[n]!, depth + 1, name)
      );
  }
}

export class PayloadColumns {
  readonly #encoder: RowEncoder;
  readonly #file: FileBuilder;
  readonly #root: Target;
  readonly #tagged = new ByteWriter();

  constructor(encoder: RowEncoder, file: FileBuilder) {
    this.#encoder = encoder;
    this.#file = file;
    this.#root = new Target(encoder.type, file.root, -1);
  }

  /** Adds rows until the page is full. Returns the next row. Throws a Misfit. */
  add({ bytes, borders, count }: Block, first: number): number {
    const file = this.#file, root = this.#root, json = new ValidJson(bytes);
    let row = first;
    for (; row < count && !file.isPageFull; row++) {
      json.at = borders[row]! | 0;
      if (json.skipGap() !== 0x7b || root.way !== Way.Struct) {
        throw new Misfit("must have a field");
      }
      this.#addMembers(root, json, 0);
      file.countRow(borders[row + 1]! - borders[row]!);
    }
    for (const field of root.parts) fillWithNulls(field, root.objects);
    return row;
  }

  #addMembers(struct: Target, json: ValidJson, repetition: number): void {
    const { parts } = struct, before = struct.objects++;
    json.at++;
    for (let n = 0; json.skipGap() === quote; n++) {
      const isNext = n < parts.length &&
        json.skipIf(parts[n]!.label, parts[n]!.labelBytes);
      if (!isNext) n = readName(struct.type, json);
      const field = parts[n]!;
      if (field.filled > before) throw new Misfit("must not occur twice");
      if (field.filled < before) fillWithNulls(field, before);
      field.filled++;
      this.#addValue(field, json, repetition);
    }
    json.at++;
  }

  #addValue(target: Target, json: ValidJson, repetition: number): void {
    const { way, slot, column } = target;
    const first = json.skipGap(), start = json.at;
    if (first === letterN) {
      json.at += "null".length;
      addAbsent(slot, slot.defined - 1, repetition);
    } else if (writeUsual(target, json, first)) {
      column.addLevels(slot.defined, repetition);
    } else if (way === Way.Struct && first === 0x7b) {
      this.#addStruct(target, json, repetition);
    } else if (way === Way.List && first === 0x5b) {
      this.#addList(target, json, repetition);
    } else {
      json.at = start;
      this.#addOther(target, json, repetition);
    }
  }

  #addStruct(struct: Target, json: ValidJson, repetition: number): void {
    this.#addMembers(struct, json, repetition);
    for (const field of struct.parts) {
      if (field.filled === struct.objects) continue;
      field.filled++;
      addAbsent(field.slot, struct.slot.defined, repetition);
    }
  }

  #addList({ slot, parts }: Target, json: ValidJson, repetition: number): void {
    json.at++;
    if (json.skipGap() === 0x5d) addAbsent(slot, slot.defined, repetition);
    for (; json.skipGap() !== 0x5d; repetition = slot.repeated + 1) {
      this.#addValue(parts[0]!, json, repetition);
    }
    json.at++;
  }

  #addOther(target: Target, json: ValidJson, repetition: number): void {
    const { type, slot, depth } = target, tagged = this.#tagged;
    const start = json.at;
    json.skipValue();
    tagged.length = 0;
    this.#encoder.encodeValue(type, json, start, json.at, depth, tagged);
    this.#file.addValue(slot, tagged.view, repetition);
  }
}

function wayOf({ kind, leaf, fields }: ValueType): number {
  if (kind === "list") return Way.List;
  if (kind !== "leaf") return fields.length > 0 ? Way.Struct : Way.Other;
  if (leaf === stringType) return Way.Text;
  return leaf.type.kind === "boolean" ? Way.Boolean : Way.Scalar;
}

/** Returns the index of the field. */
function readName({ indexes }: ValueType, json: ValidJson): number {
  const { bytes, at: start } = json;
  const name = json.skipString()
    ? cachedText(bytes, start + 1, json.at - 1)
    : stringIn(bytes, start, json.at);
  const index = indexes.get(name);
  if (index === undefined) throw new Misfit("has a new column");
  return index;
}

/** A field of the rows gets its nulls late and at once. So a row costs nothing for the fields that it lacks. */
function fillWithNulls(field: Target, rows: number): void {
  if (field.filled === rows) return;
  for (const column of field.slot.columns) column.addNulls(rows - field.filled);
  field.filled = rows;
}

/** Returns false if the value is not usual. It can have moved then, unless the target is a struct or a list. */
function writeUsual(
  { way, slot: { leaf }, column: { values: out } }: Target,
  json: ValidJson,
  first: number,
): boolean {
  const { bytes, at: start } = json;
  if (way === Way.Text) return first === quote && writeText(json, out);
  if (way === Way.Boolean && (first === letterT || first === letterF)) {
    json.skipWord();
    out.byte(first === letterT ? 1 : 0);
    return true;
  }
  if (way !== Way.Scalar || first > 0x39) return false;
  if (first === quote) {
    return json.skipString() &&
      writeShortTime(leaf, bytes, start + 1, json.at - 1, out);
  }
  json.skipWord();
  return writeShortNumber(leaf, bytes, start, json.at, out);
}

function writeText(json: ValidJson, out: ByteWriter): boolean {
  out.reserve(4);
  const start = out.length += 4, isText = json.copyString(out);
  if (isText) out.view.setInt32(start - 4, out.length - start, true);
  else out.length = start - 4;
  return isText;
}
