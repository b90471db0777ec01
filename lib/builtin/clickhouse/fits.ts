/** Decides what happens to each field of a row: it is sent, changed, counted or refused. */
import { textIn } from "../../../proto/text_cache.ts";
import { Code, ConveyorError, quote } from "../../base/errors.ts";
import { optionText } from "../../base/option_words.ts";
import type { JsonSource } from "../../data/json_scan.ts";
import {
  rounded,
  unknownField,
  type ValueWarning,
} from "../../connector/sink/value_warnings.ts";
import { type ClickHouseOptions, isOn, unknownFieldsOf } from "./definition.ts";
import type { Doubts } from "./doubts.ts";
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

const replaced: ValueWarning = {
  kind: "changed",
  text:
    "Column is not Nullable, so the server stores 0 or an empty value for a missing one. Make it Nullable, or give it a default",
};

export class Fits {
  /** For each column that takes values, its check. Null if only a null needs one. */
  readonly checks: Map<string, RequireFit | null> = new Map();
  readonly #doubts: Doubts;
  readonly #unknownFields: ReturnType<typeof unknownFieldsOf>;
  /** The columns without a place for null. */
  readonly #notNullable = new Set<string>();
  /** The columns by their names in lower case. Undefined if several have that name. */
  readonly #twins = new Map<string, string | undefined>();

  constructor(
    options: ClickHouseOptions,
    columns: readonly Column[],
    dialect: Dialect,
    doubts: Doubts,
  ) {
    this.#doubts = doubts;
    this.#unknownFields = unknownFieldsOf(options);
    for (const column of columns.filter(({ isComputed }) => !isComputed)) {
      const { name, type, defaultSql } = column, lower = name.toLowerCase();
      this.checks.set(name, this.#checkOf(column, dialect));
      this.#twins.set(lower, this.#twins.has(lower) ? undefined : name);
      if (!defaultSql && !nullable.test(type)) this.#notNullable.add(name);
      if (!isOn(options, "input_format_import_nested_json")) continue;
      // The server then reads an object into the columns "outer.inner".
      for (const { index } of name.matchAll(/\./g)) {
        const outer = name.slice(0, index);
        if (!this.checks.has(outer)) this.checks.set(outer, null);
      }
    }
  }

  noteNull(column: string): void {
    if (this.#notNullable.has(column)) this.#doubts.add(replaced, column);
  }

  /** The one column whose name differs only in case. */
  twinOf(field: string): string | undefined {
    return this.#twins.get(field.toLowerCase());
  }

  /** Counts or refuses a field without a column. */
  noteUnknown(field: string): void {
    if (this.#unknownFields === "warn") this.#doubts.add(unknownField, field);
    if (this.#unknownFields !== "dead_letter") return;
    throw new ConveyorError(
      Code.InvalidArgument,
      `The field ${
        quote(field)
      } has no column that the sink can write. Add the column, or set ${
        optionText("sink", "unknown_fields", "ignore")
      }`,
    );
  }

  #checkOf({ name, type }: Column, dialect: Dialect): RequireFit | null {
    const check = checkOfType(type, dialect);
    const rounds = roundingOfType(type);
    const isEmptyNull =
      /^(LowCardinality\()?Nullable\((?!String|FixedString|Enum)/.test(type);
    if (!check && !rounds && !isEmptyNull) return null;
    return (json, start, end) => {
      if (end - start === 2 && json.bytes[start] === 0x22) {
        if (!isEmptyNull) this.#doubts.add(replaced, name);
        return isEmptyNull;
      }
      const rule = check?.(json, start, end);
      if (rule === undefined) {
        if (rounds?.(json, start, end)) this.#doubts.add(rounded, name);
        return false;
      }
      const found = quote(textIn(json.bytes, start, end).replace(/^"|"$/g, ""));
      throw new ConveyorError(
        Code.InvalidArgument,
        `The value for the ${type} column "${name}" ${rule}, found ${found}: convert the value, or change the column's type`,
      );
    };
  }
}

const nullable = /^(LowCardinality\()?Nullable\(|^(Variant|Dynamic)/;
