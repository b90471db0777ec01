/**
 * Finds the columns that some records need, beyond the columns that exist. `lib/connectors/shared/column_types/inference.ts` decides
 * on single values. This file adds lists, structs and maps.
 */
import type { BatchView } from "../../../../core/records/batch_view.ts";
import {
  type Block,
  BlockCells,
  type BlockShape,
} from "../../../../core/records/blocks/block.ts";
import { ByteWriter } from "../../../../core/records/byte_writer.ts";
import { writeCellJson } from "../../../../core/records/cell_json.ts";
import { isNullCell } from "../../../../core/records/cell_marks.ts";
import {
  JsonFlag,
  type JsonLayout,
  JsonParts,
  type JsonSource,
  scanJson,
} from "../../../../core/records/json/json_scan.ts";
import { basicType } from "../../column_types/basic_type.ts";
import {
  type DataType,
  isFloat,
  isInteger,
  typeAt,
  unknownType,
} from "../../column_types/data_type.ts";
import { isAbsent } from "../../column_types/fitting.ts";
import { TypeSample, widened } from "../../column_types/inference.ts";
import { inferredColumnsMax, inferredDepthMax } from "../limits.ts";
import {
  columnFor,
  jsonColumn,
  mapOf,
  roomyDecimal,
  textColumn,
  widerColumn,
} from "./column_choice.ts";
import { fitsColumn, isCountedTime, type Reading } from "./plain_values.ts";
import { nameOf } from "./row_encoder.ts";

/** Names from which objects become a map if they lack most of them: names with digits, and any names. */
const mapIdNames = 10;
const mapRareNames = 100;

/** The values at one path of the records. */
class Place {
  /** The column that exists, and the type at the source. */
  readonly column: DataType;
  readonly hint: DataType;
  /** True if the source has announced decimals without a precision. */
  readonly isDecimal: boolean;
  /** For a new column its sample, and otherwise the type of the values that do not fit. */
  scalars: TypeSample | DataType | undefined;
  hasEmptyText = false;
  fields: Map<string, Place> | undefined;
  /** The items of lists, and the values of maps. */
  items: Place | undefined;
  values: Place | undefined;
  isJson: boolean;
  objects = 0;
  members = 0;
  hasNewNames = false;

  constructor(column: DataType, hint: DataType) {
    this.column = column;
    // Each value of such a decimal has its own digits.
    this.hint = /^(mixed|bigDecimal)$/.test(hint.kind) ? unknownType : hint;
    this.isDecimal = hint.kind === "bigDecimal";
    this.isJson = (column.kind === "null" ? hint : column).kind === "json";
  }
}

/** Returns the types that the records show. `widerColumn` joins them with `columns`. */
export function shownColumns(
  batch: BatchView,
  columns: DataType,
  atSource: DataType,
  reading: Reading,
): DataType {
  const hint = reading.infers ? atSource : basicType(atSource);
  const sample = new RowSample(new Place(columns, hint), reading);
  for (const run of batch.runs ?? [batch]) {
    const block = run.blocks?.[0];
    if (block && hasPlainRows(block.shape)) sample.addBlock(block);
    else for (let i = 0; i < run.count; i++) sample.add(run.inPlace, i);
  }
  return sample.type;
}

/** True if each row is a payload whose fields are the columns. */
export function hasPlainRows({ around, columns }: BlockShape): boolean {
  return !around && columns.length <= inferredColumnsMax &&
    new Set(columns.map(({ name }) => name)).size === columns.length;
}

class RowSample {
  /** The JSON of the present value. */
  #json: JsonSource = new ByteWriter();
  readonly #root: Place;
  readonly #reading: Reading;
  readonly #parts: JsonParts[] = [new JsonParts()];
  /** The size of the schema, in fields. */
  #size: number;
  /** The layout of the last record, and its names. */
  #layout: JsonLayout | undefined;
  #names: readonly string[] = [];

  constructor(root: Place, reading: Reading) {
    this.#root = root;
    this.#reading = reading;
    this.#size = sizeOf(root.column);
    root.fields = new Map();
  }

  get type(): DataType {
    return { kind: "object", fields: this.#fieldsOf(this.#root) };
  }

  /** Passes over what the encoder will refuse. */
  add(batch: BatchView, i: number): void {
    this.#json = batch;
    const parts = this.#parts[0]!;
    const { view, bytes, payloads: { starts, ends } } = batch;
    const flags = scanJson(view, starts[i]!, ends[i]!, parts);
    if (!(flags & JsonFlag.Object) || parts.count > inferredColumnsMax) return;
    const isCell = batch.hasCells(i);
    if (!parts.layout || parts.layout !== this.#layout) {
      this.#layout = parts.layout;
      this.#names = Array.from(
        { length: parts.count },
        (_, n) => nameOf(batch, parts, n),
      );
    }
    for (let n = 0; n < parts.count; n++) {
      const name = this.#names[n]!, place = this.#field(this.#root, name);
      if (!place) continue;
      const start = parts.valueStarts[n]!, end = parts.valueEnds[n]!;
      if (!isAbsent(bytes, start, end, isCell)) {
        this.#add(place, start, end, 1, isCell);
      } else if (bytes[start] === 0x22 && place.column.kind === "null") {
        place.hasEmptyText ||= !this.#reading.infers ||
          !isNullCell(batch, i, name);
      }
    }
  }

  addBlock(block: Block): void {
    const { columns } = block.shape, cells = new BlockCells(block);
    const places = columns.map(({ name }) => this.#field(this.#root, name));
    const json = this.#json = new ByteWriter();
    for (let row = 0; row < block.count; row++) {
      for (let n = 0; n < columns.length; n++) {
        const place = places[n], { form } = columns[n]!;
        if (!cells.next() || !place) continue;
        json.length = 0;
        writeCellJson(json, form, cells.view, cells.start, cells.end);
        let start = 0, end = json.length;
        while (json.bytes[start]! <= 0x20) start++;
        while (json.bytes[end - 1]! <= 0x20) end--;
        this.#add(place, start, end, 1);
      }
    }
  }

  #add(
    place: Place,
    start: number,
    end: number,
    depth: number,
    isCell = false,
  ): void {
    const first = this.#json.bytes[start];
    if (first === 0x6e || place.isJson) return;
    if (first !== 0x5b && first !== 0x7b) {
      return this.#scalar(place, start, end, isCell);
    }
    const { column, hint } = place;
    if (depth >= inferredDepthMax && column.kind === "null") {
      place.isJson = true;
      return;
    }
    const parts = this.#parts[depth] ??= new JsonParts();
    scanJson(this.#json.view, start, end, parts);
    if (first === 0x5b) place.items ??= itemPlace(place, "list");
    else if ((column.kind === "null" ? hint : column).kind === "map") {
      place.values ??= itemPlace(place, "map");
    } else if (!place.values) {
      place.fields ??= new Map();
      place.objects++;
      place.members += parts.count;
    }
    for (let n = 0; n < parts.count; n++) {
      const inner = first === 0x5b ? place.items! : place.values ??
        this.#field(place, nameOf(this.#json, parts, n)) ??
        this.#becomeMap(place);
      this.#add(inner, parts.valueStarts[n]!, parts.valueEnds[n]!, depth + 1);
    }
  }

  #scalar(place: Place, start: number, end: number, isCell: boolean): void {
    const { bytes } = this.#json, { column, hint } = place;
    if (column.kind !== "null") {
      if (fitsColumn(column, bytes, start, end, isCell, this.#reading)) return;
      const before = place.scalars as DataType ?? widenable(column);
      place.scalars = widened(before, bytes, start, end, isCell);
      return;
    }
    const sample = (place.scalars ??= new TypeSample(hint)) as TypeSample;
    if (isCountedTime(hint, bytes, start, end)) return;
    sample.add(bytes, start, end, isCell && this.#reading.infers);
  }

  /** Undefined if the schema has no room for the field, or if Parquet cannot store its name. */
  #field(place: Place, name: string): Place | undefined {
    const known = place.fields!.get(name);
    if (known) return known;
    const { column, hint } = place;
    const [, earlier] = "fields" in column &&
        column.fields.find(([each]) => each === name) || [];
    if (!earlier) {
      const size = this.#size + weightOf(name);
      if (size > inferredColumnsMax || !name.isWellFormed()) return undefined;
      this.#size = size;
      place.hasNewNames = true;
    }
    const added = new Place(earlier ?? unknownType, typeAt(hint, [name]));
    place.fields!.set(name, added);
    return added;
  }

  #becomeMap(place: Place): Place {
    const fields = withColumns(place, this.#fieldsOf(place));
    const { item } = mapOf(fields);
    this.#size -= sizeOf({ kind: "object", fields }) - sizeOf(item);
    place.fields = undefined;
    return place.values = new Place(item, unknownType);
  }

  #fieldsOf({ fields }: Place): (readonly [string, DataType])[] {
    return Array.from(fields!, ([name, each]) => [name, this.#typeOf(each)]);
  }

  #typeOf(place: Place): DataType {
    const { column, scalars, fields, items, values } = place;
    const kinds = [scalars, fields ?? values, items].filter(Boolean).length;
    if (place.isJson || kinds > 1) return jsonColumn;
    if (items) return { kind: "list", item: this.#typeOf(items) };
    if (values) {
      const item = widerColumn(values.column, this.#typeOf(values));
      return { kind: "map", item };
    }
    if (fields) {
      const own = this.#fieldsOf(place);
      const all = withColumns(place, own);
      return this.#reading.infers && hasIdsAsNames(place, all)
        ? mapOf(all)
        : { kind: "object", fields: own };
    }
    const exact = place.isDecimal && decimalFor(scalars);
    if (exact) return exact;
    if (scalars instanceof TypeSample) {
      return this.#sampled(place.hint, scalars.type);
    }
    if (scalars) return this.#scalarColumn(scalars);
    if (column.kind !== "null") return column;
    return place.hasEmptyText ? textColumn : columnFor(certainPart(place.hint));
  }

  /** In a column of JSON, a reader would find each text in quotes. */
  #scalarColumn(type: DataType): DataType {
    return type.kind === "mixed" && this.#reading.infers
      ? textColumn
      : columnFor(type);
  }

  #sampled(hint: DataType, type: DataType): DataType {
    if (type === hint || type.kind !== "time") return this.#scalarColumn(type);
    if (!this.#reading.infers) return textColumn;
    // Microseconds are what most readers have, and leave room for later values.
    const digits = type.form === "date" ? 0 : Math.max(6, type.digits);
    return columnFor({ ...type, digits });
  }
}

/** Undefined for whole numbers, and for values that no decimal of Parquet holds, such as NaN. */
function decimalFor(scalars: Place["scalars"]): DataType | undefined {
  const type = scalars instanceof TypeSample ? scalars.type : scalars;
  return type?.kind === "number" && !type.isInteger
    ? roomyDecimal(type)
    : undefined;
}

/** Adds the columns that exist. */
function withColumns(
  { column }: Place,
  fields: readonly (readonly [string, DataType])[],
): readonly (readonly [string, DataType])[] {
  const all = widerColumn(column, { kind: "object", fields });
  return "fields" in all ? all.fields : fields;
}

function itemPlace({ column, hint }: Place, kind: "list" | "map"): Place {
  const itemOf = (type: DataType): DataType =>
    type.kind === kind ? type.item : unknownType;
  return new Place(itemOf(column), itemOf(hint));
}

/** With this start, `widened` tells the digits of the numbers that a column cannot hold. */
function widenable(column: DataType): DataType {
  const isWhole = isInteger(column), isDouble = isWhole || isFloat(column);
  if (!isDouble && column.kind !== "decimal") return column;
  const scale = "scale" in column ? column.scale : isWhole ? 0 : 1;
  return { kind: "number", digits: 0, scale, isInteger: isWhole, isDouble };
}

const id = /^(\d+|[\da-f]{16,}|[\da-f]{8}(-[\da-f]{4}){3}-[\da-f]{12})$/i;

/** Ids look like ids, or most objects lack most of them. Their values are of one kind. */
function hasIdsAsNames(
  { hint, hasNewNames, objects, members }: Place,
  fields: readonly (readonly [string, DataType])[],
): boolean {
  if (!hasNewNames || hint.kind === "object") return false;
  if (fields.every(([name]) => id.test(name))) return true;
  const share = members / objects / fields.length;
  const isRare = fields.length >= mapRareNames && share <= 0.1 ||
    fields.length >= mapIdNames && share <= 0.5 &&
      fields.every(([name]) => /\d/.test(name));
  return isRare && mapOf(fields).item.kind !== "json";
}

/** Leaves out what only values can decide, and the objects that have the fields of several tables. */
function certainPart(type: DataType, depth = 0): DataType {
  if (depth >= inferredDepthMax) return unknownType;
  if ("item" in type) {
    return { ...type, item: certainPart(type.item, depth + 1) };
  }
  if (type.kind === "mixed" || type.kind === "bigDecimal") return unknownType;
  if (type.kind !== "object") return type;
  if (type.name === undefined) return unknownType;
  const fields = type.fields.map(([name, each]) =>
    [name, certainPart(each, depth + 1)] as const
  );
  return { kind: "object", fields };
}

/** Counts the fields. The cluster stores the schema, so its size needs a limit. */
function sizeOf(type: DataType): number {
  if ("item" in type) return sizeOf(type.item);
  return "fields" in type
    ? type.fields.reduce(
      (sum, [name, each]) => sum + weightOf(name) + sizeOf(each),
      0,
    )
    : 0;
}

/** A long name counts as several fields. */
function weightOf(name: string): number {
  return 1 + (name.length >> 6);
}
