/**
 * Chooses the type of a column by the values that a batch has for it. `lib/connectors/shared/column_types/` says which type holds a
 * value. This file adds what a table needs: the types of its database, keys, and versions.
 */
import { textIn } from "../../../../proto/text_cache.ts";
import { otherColumns } from "../formats/cells/given_types.ts";
import {
  type DataType,
  decimalType,
  isFloat,
  isSameType,
  typeAt,
  unknownType,
} from "../column_types/data_type.ts";
import { fits, isAbsent } from "../column_types/fitting.ts";
import { TypeSample, widened } from "../column_types/inference.ts";
import { inferredDigitsMax } from "../column_types/limits.ts";
import { numberIn } from "../column_types/number_text.ts";
import { joined } from "../column_types/widening.ts";
import {
  isDoubtfulText,
  noRule,
  type NotedType,
  notedType,
  type TypeRule,
  usualType,
} from "../column_types/usual_type.ts";
import { UsualValues } from "../column_types/usual_values.ts";
import { char } from "./cells.ts";
import type { Rows } from "./rows.ts";
import { clockSpelling, floatSpelling, spellingOf } from "./spelling.ts";
import type { ChosenType, Column, Table } from "./table.ts";
import { type FirstType, mixedType, textType } from "./table_change.ts";

/** The types of JSON values in a table that is not typed. */
const number: DataType = { kind: "bigDecimal" };
const boolean: DataType = { kind: "boolean" };
const json: DataType = { kind: "json" };

/** Each finds the digits after the point of a JSON value. */
const floatDigits = /^"?-?\d*(?:\.(\d+)|\d)"?$/;
const secondDigits = /^"\d\d:\d\d:\d\d(?:\.(\d+))?"$/;

/** Gets a value as `fits` does. Returns true to stop. */
type Visitor = (
  bytes: Uint8Array,
  start: number,
  end: number,
  isCell: boolean,
  i: number,
) => boolean | void;

/** What decides the type of a draft's column, besides its values. */
export interface ColumnPast {
  readonly former: ChosenType | undefined;
  readonly rule: TypeRule;
}

/** The values of one column in one batch. */
export class ColumnValues {
  readonly #rows: Rows;
  readonly #column: Column;
  readonly #announced: DataType;
  readonly #columnType: (type: DataType) => DataType;
  readonly #past: ColumnPast | undefined;

  /** `atSource` is the announced type of the payloads, and `columnType` is that of `TableStore`. */
  constructor(
    rows: Rows,
    column: Column,
    atSource: DataType,
    columnType: (type: DataType) => DataType,
    past?: ColumnPast,
  ) {
    this.#past = past;
    this.#rows = rows;
    this.#column = column;
    this.#announced = announcedFor(atSource, column, rows.table);
    this.#columnType = columnType;
  }

  /** The type for a column that has no values yet. In a draft, it stays "null" until a value or `types` decides. */
  firstType(): FirstType {
    const sample = new TypeSample(this.#announced);
    let hasValues = false;
    this.#each((bytes, start, end, isCell) => {
      hasValues ||= !isAbsent(bytes, start, end, isCell);
      sample.add(bytes, start, end, isCell);
    });
    const shown = sample.type, first = this.#columnType(shown);
    const usual = this.#usual(shown === this.#announced);
    if (usual && !hasValues) return { type: unknownType };
    const fresh = this.#holding(first);
    const type = usual ? this.#kept(usual, fresh) : fresh;
    if (this.#mixes(unknownType, type)) return { type: mixedType };
    const isTextToBeExact = !usual && type.kind === "string" &&
      (first.kind !== "string" || shown.kind === "number");
    const spelling = isFloat(type)
      ? floatSpelling(this.#paddedDigits(floatDigits))
      : this.#spelling(type);
    const isDoubtful = usual?.kind === "string" && fresh.kind !== "string" &&
      isDoubtfulText(
        this.#past!.former!,
        this.#past!.rule,
        this.jsonType().kind === "string",
        this.#announced,
      );
    return {
      ...this.#noted(type, usual),
      ...{ spelling, isTextToBeExact },
      ...!usual && shown.kind === "mixed" && this.#hidesNumbers() &&
        { hidesNumbers: true },
      ...!usual && isFloat(type) && { decimalScale: this.#decimalScale() },
      ...isDoubtful && { wanted: fresh },
    };
  }

  /** The type for a column of `stored` values. It is `stored` itself if these values fit. */
  widerType(stored: DataType): ChosenType {
    const type = this.#holding(stored);
    if (this.#mixes(stored, type)) return { type: mixedType };
    return {
      ...this.#noted(type, this.#usual(false)),
      spelling: type === stored ? undefined : this.#spelling(type),
    };
  }

  /** True if `mixed_columns` keeps numbers from becoming text. A key of text stays, because 7 would not find "7". */
  #mixes(stored: DataType, wanted: DataType): boolean {
    const { mixesValues, keyColumns, versionColumn } = this.#rows.table;
    if (!mixesValues || wanted.kind !== "string") return false;
    if (this.#column === versionColumn) return false;
    if (stored.kind === "string" && keyColumns.includes(this.#column)) {
      return false;
    }
    return [stored, this.jsonType()].some(({ kind }) =>
      !/^(null|string|json)$/.test(kind)
    );
  }

  /** The digits after the point, if all values have as many, as prices do, and if the database has such decimals. */
  #decimalScale(): number | undefined {
    if (isFloat(this.#announced)) return undefined;
    const scales = new Set<number>();
    this.#each((bytes, start, end, isCell) => {
      if (isAbsent(bytes, start, end, isCell)) return false;
      const digits = floatDigits.exec(textIn(bytes, start, end))?.[1] ?? "";
      return scales.add(digits.length).size > 1;
    });
    const [scale = 0] = scales;
    if (scales.size > 1 || scale < 2) return undefined;
    const exact = this.#columnType(decimalType(inferredDigitsMax, scale));
    return exact.kind === "decimal" ? scale : undefined;
  }

  /** True if most values are numbers, and no source has judged the column, as after a function. */
  #hidesNumbers(): boolean {
    let lead = 0;
    this.#each((bytes, start) => {
      lead += jsonTypeOf(bytes[start]!) === number ? 1 : -1;
    });
    return lead > 0 && this.#announced.kind === "null";
  }

  #usual(isAsAnnounced: boolean): DataType | undefined {
    const past = this.#past;
    const usual = past && usualType(past.former, past.rule, isAsAnnounced);
    return usual !== mixedType || this.#rows.table.mixesValues
      ? usual
      : undefined;
  }

  #noted(type: DataType, usual: DataType | undefined): NotedType {
    return this.#past ? notedType(type, usual, this.#past.rule) : { type };
  }

  /** A draft has no earlier rows, so values of another kind need no text. `fresh` is their type in a new table. */
  #kept(usual: DataType, fresh: DataType): DataType {
    if (usual.kind === "string") return usual;
    for (const start of [usual, this.#past!.former!.type]) {
      const type = this.#holding(start);
      if (type.kind !== "string") return type;
    }
    return fresh;
  }

  /** The narrowest type that holds the values of `type` and these. */
  #holding(type: DataType): DataType {
    for (let wider = type;; type = wider) {
      this.#eachMisfit(type, (bytes, start, end, isCell) => {
        wider = this.#widened(type, bytes, start, end, isCell);
        return true;
      });
      if (wider === type) return type;
    }
  }

  /** The records whose value the type does not hold. */
  misfits(type: DataType): readonly number[] {
    const found: number[] = [];
    this.#eachMisfit(type, (...[, , , , i]) => void found.push(i));
    return found;
  }

  /** The records whose value would turn a column of this type into text. */
  textMakers(type: DataType): readonly number[] {
    if (!isLikeText(this.#holding(type))) return [];
    const found: number[] = [];
    this.#eachMisfit(type, (bytes, start, end, isCell, i) => {
      const wider = this.#widened(type, bytes, start, end, isCell);
      if (isLikeText(wider)) found.push(i);
    });
    // Values can also need text only together.
    return found.length > 0 ? found : this.misfits(type);
  }

  /** The kind of JSON, for a table that is not typed. A text is never read as a number or a time. */
  jsonType(): DataType {
    let type = unknownType;
    this.#each((bytes, start, _end, _isCell, i) => {
      if (this.#rows.cells.deletes?.has(i)) return;
      const own = jsonTypeOf(bytes[start]!);
      if (own !== type) type = joined(type, own);
    });
    return type;
  }

  #widened(
    type: DataType,
    bytes: Uint8Array,
    start: number,
    end: number,
    isCell: boolean,
  ): DataType {
    if (type.kind === "list") return json;
    const sample = new TypeSample();
    sample.add(bytes, start, end, isCell);
    // A number that only text holds would also be rounded in the wider type.
    const own = sample.type;
    if (own.kind === "number" && this.#columnType(own).kind === "string") {
      return textType;
    }
    const wanted = widened(type, bytes, start, end, isCell);
    // A decimal with a larger scale would add zeros to the stored values.
    const wider = this.#columnType(wanted.kind === "decimal" ? number : wanted);
    return !isSameType(wider, type) && fits(wider, bytes, start, end, isCell)
      ? wider
      : textType;
  }

  #eachMisfit(type: DataType, visit: Visitor): void {
    if (isLikeText(type)) return;
    const announced = this.#announced;
    // Only a source's schema says that a text is Base64.
    const asGiven = type.kind === "bytes" && announced.kind === "bytes"
      ? announced
      : type;
    // As text, the version "10" would be lower than "9", and updates would be lost.
    const staysNumber = this.#column === this.#rows.table.versionColumn &&
      fits(type, one, 0, 1, false);
    this.#each((bytes, start, end, isCell, i) => {
      if (fits(asGiven, bytes, start, end, isCell)) return false;
      if (!staysNumber || isCell) return visit(bytes, start, end, isCell, i);
      const wider = this.#widened(type, bytes, start, end, true);
      return !fits(type, bytes, start, end, true) && wider.kind !== "string" &&
        visit(bytes, start, end, true, i);
    }, new UsualValues(type));
  }

  #spelling(type: DataType): string | undefined {
    let spelling: string | undefined;
    if (type.kind !== "boolean" && type.kind !== "time") return undefined;
    if (type.kind === "time" && type.form === "clock") {
      return clockSpelling(this.#paddedDigits(secondDigits));
    }
    this.#each((bytes, start, end) => {
      if (bytes[start] !== char.quote) return true;
      if (end - start === 2) return false;
      spelling = spellingOf(type, textIn(bytes, start + 1, end - 1));
      // A column of timestamps can begin with dates.
      return spelling !== undefined || "form" in type && type.form !== "local";
    });
    return spelling;
  }

  /** The number of digits after the point that all values have. It is 0 if no value has a trailing zero. */
  #paddedDigits(pattern: RegExp): number {
    let least = Infinity, isPadded = false;
    this.#each((bytes, start, end) => {
      const found = pattern.exec(textIn(bytes, start, end));
      if (found) least = Math.min(least, found[1]?.length ?? 0);
      isPadded ||= !!found?.[1]?.endsWith("0");
      return least === 0;
    });
    return isPadded ? least : 0;
  }

  /** Visits the values of accepted records, unless any type of the column would hold them, or `usual` has them. */
  #each(visit: Visitor, usual?: UsualValues): void {
    const { cells, accepted } = this.#rows, column = this.#column;
    const { ranges, batch, made, deletes } = cells;
    const firstCell = cells.cell(column, 0);
    const isDay = "form" in this.#announced && this.#announced.form !== "clock";
    for (let k = 0; k < accepted.length; k++) {
      const i = accepted[k]!, signedEnd = ranges[firstCell + 2 * i + 1]!;
      const { bytes } = signedEnd < 0 ? made : batch;
      const start = ranges[firstCell + 2 * i]!, end = Math.abs(signedEnd) | 0;
      if (end === 0 || bytes[start] === char.n) continue;
      // The key of a tombstone can be a text that stands for a number.
      const isCell = (!!column.jsonPath && batch.hasCells(i) ||
        deletes !== undefined && deletes.has(i)) &&
        (!column.isKey || keepsKey(bytes, start, end));
      if (usual?.has(bytes, start, end, isCell)) continue;
      if (isDay && isFarTime(bytes, start, end)) continue;
      if (visit(bytes, start, end, isCell, i)) return;
    }
  }
}

function isLikeText({ kind }: DataType): boolean {
  return /^(string|mixed|json)$/.test(kind);
}

const one = new TextEncoder().encode("1");

/** The type that the source has announced for the field of a column. */
export function announcedFor(
  atSource: DataType,
  column: Column,
  table: Table,
): DataType {
  const { field, jsonPath } = column;
  if (field) return jsonPath ? typeAt(atSource, jsonPath) : unknownType;
  if (atSource.kind !== "object") return unknownType;
  return byName(atSource.fields, column, table) ?? unknownType;
}

/** The rule that `types` has for the field of a column. */
export function ruleFor(
  rules: ReadonlyMap<string, TypeRule>,
  column: Column,
  table: Table,
): TypeRule {
  const own = column.field
    ? rules.get(column.jsonPath?.[0] ?? "")
    : byName([...rules], column, table);
  return own ?? rules.get(otherColumns) ?? noRule;
}

function byName<T>(
  fields: readonly (readonly [string, T])[],
  { name }: Column,
  { aliasesOf }: Table,
): T | undefined {
  const folded = name.toLowerCase();
  const found = fields.find(([each]) => each === name) ??
    fields.find(([each]) => aliasesOf?.(each).includes(name)) ??
    fields.find(([each]) => each.toLowerCase() === folded);
  return found?.[1];
}

/** False for a cell that must stay text in a key: an empty one, and `1.10`, which as a number is the key `1.1`. */
function keepsKey(bytes: Uint8Array, start: number, end: number): boolean {
  if (bytes[start] !== char.quote) return true;
  if (end - start === 2) return false;
  const found = numberIn(bytes, start + 1, end - 1);
  return !found || found.isWhole ||
    /^-?\d+\.\d*[1-9]$/.test(textIn(bytes, start + 1, end - 1));
}

const farTime = /^"(-?infinity|\d{4}-[\d\-:.+TZ ]+ BC|\d{5,6}-[\d\-:.+TZ ]+)"$/;

/** PostgreSQL has dates and timestamps outside the years 1 to 9999, and SQLite stores times as text. */
function isFarTime(bytes: Uint8Array, start: number, end: number): boolean {
  return (bytes[start + 5] !== 0x2d || bytes[end - 2] === 0x43) &&
    farTime.test(textIn(bytes, start, end));
}

function jsonTypeOf(first: number): DataType {
  if (first === char.quote) return textType;
  if (first <= 0x39) return number;
  return first === 0x74 || first === 0x66 ? boolean : json;
}
