/** Decides what happens to each field of a row: it is sent, changed, counted or refused. */
import { textIn } from "../../../proto/text_cache.ts";
import { quote } from "../../base/errors.ts";
import { fieldJson } from "../../core/records/field.ts";
import type { JsonSource } from "../../core/records/json/json_scan.ts";
import { unknownFieldRefusal } from "../shared/sink/unknown_fields.ts";
import { valueRefusal } from "../shared/sql/narrow_columns.ts";
import { rounded } from "../shared/sink/value_warnings.ts";
import {
  type ClickHouseOptions,
  ignoresUnknownFields,
  isOn,
} from "./definition.ts";
import type { WarningCounts } from "./warning_counts.ts";
import type { Column } from "./table.ts";
import { checkOfType, type Dialect, roundingOfType } from "./value_checks.ts";

/**
 * Throws InvalidArgument if the column would store another value than the one in this range. Returns
 * true for an empty text that must be sent as null, because the server would store 0.
 */
export type RequireFit = (
  json: JsonSource,
  start: number,
  end: number,
) => boolean;

export class Fits {
  /** For each column that takes values, its check. Null if only a null needs one. */
  readonly checks: Map<string, RequireFit | null> = new Map();
  /** True if the server skips a field without a column. */
  readonly ignoresFields: boolean;
  readonly #warningCounts: WarningCounts;
  readonly #options: ClickHouseOptions;
  /** The types of the columns that have neither null nor a default. */
  readonly #notNullable = new Map<string, string>();
  /** The columns by their names in lower case. Undefined if several have that name. */
  readonly #twins = new Map<string, string | undefined>();

  constructor(
    options: ClickHouseOptions,
    columns: readonly Column[],
    dialect: Dialect,
    warningCounts: WarningCounts,
  ) {
    this.#warningCounts = warningCounts;
    this.#options = options;
    this.ignoresFields = ignoresUnknownFields(options);
    for (const column of columns.filter(({ isComputed }) => !isComputed)) {
      const { name, type, defaultSql } = column, lower = name.toLowerCase();
      this.checks.set(name, this.#checkOf(column, dialect));
      this.#twins.set(lower, this.#twins.has(lower) ? undefined : name);
      if (!defaultSql && !nullable.test(type)) {
        this.#notNullable.set(name, type);
      }
      if (!isOn(options, "input_format_import_nested_json")) continue;
      // The server then reads an object into the columns "outer.inner".
      for (const { index } of name.matchAll(/\./g)) {
        const outer = name.slice(0, index);
        if (!this.checks.has(outer)) this.checks.set(outer, null);
      }
    }
  }

  /** Throws InvalidArgument if the server would store 0 or an empty value for null. */
  requireNullable(column: string, found = "null"): void {
    const type = this.#notNullable.get(column);
    if (type === undefined) return;
    throw valueRefusal(
      `The ${type} column "${column}" needs a value, found ${found}: make the column Nullable, or give it a default`,
      true,
    );
  }

  /** The one column whose name differs only in case. */
  twinOf(field: string): string | undefined {
    return this.#twins.get(field.toLowerCase());
  }

  /** Throws InvalidArgument, unless a field without a column may be left out. */
  requireIgnored(field: string): void {
    if (this.ignoresFields) return;
    throw unknownFieldRefusal(field, quote(this.#options.table));
  }

  #checkOf({ name, type }: Column, dialect: Dialect): RequireFit | null {
    const check = checkOfType(type, dialect, this.ignoresFields);
    const rounds = roundingOfType(type);
    const isEmptyNull =
      /^(LowCardinality\()?Nullable\((?!String|FixedString|Enum)/.test(type);
    const hasPlainParts =
      /^(Array|Map|Tuple)\((?!.*(Nullable|Variant|Dynamic|JSON))/s.test(type);
    if (!check && !rounds && !isEmptyNull && !hasPlainParts) return null;
    return (json, start, end) => {
      if (end - start === 2 && json.bytes[start] === 0x22) {
        this.requireNullable(name, "an empty text");
        return true;
      }
      const rule = hasPlainParts && hasNull(json, start, end)
        ? "must have no null"
        : check?.(json, start, end);
      if (rule === undefined) {
        if (rounds?.(json, start, end)) this.#warningCounts.add(rounded, name);
        return false;
      }
      const found = quote(textIn(json.bytes, start, end).replace(/^"|"$/g, ""));
      throw valueRefusal(
        `The value for the ${type} column "${name}" ${rule}, found ${found}: convert the value, or change the column's type`,
        true,
      );
    };
  }
}

const nullable = /^(LowCardinality\()?Nullable\(|^(Variant|Dynamic)/;

/** "null" as four bytes. */
const nullWord = 0x6e756c6c;

/** True if an array or an object has null at any depth. */
function hasNull(json: JsonSource, start: number, end: number): boolean {
  const { view } = json;
  for (let at = start; at + 4 < end; at++) {
    if (view.getUint32(at) === nullWord) {
      return holdsNull(fieldJson(json, start, end));
    }
  }
  return false;
}

function holdsNull(value: unknown): boolean {
  return value === null ||
    typeof value === "object" && Object.values(value).some(holdsNull);
}
