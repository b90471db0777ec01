/**
 * Gives the cells of one column their values by `types: auto`. A cell after the sample can add to the
 * reading, as the first `NA` or `1,200` does, but it cannot change what earlier cells meant.
 */
import type { ByteWriter } from "../../../../core/records/byte_writer.ts";
import { type DataType, isNumeric } from "../../column_types/data_type.ts";
import { booleanIn, stringIn } from "../../column_types/fitting.ts";
import { widened } from "../../column_types/inference.ts";
import { textIn } from "../../column_types/number_text.ts";
import { UsualValues } from "../../column_types/usual_values.ts";
import { Misfit } from "../misfit.ts";
import type { PresentRule, SettledColumn } from "./block_typer.ts";
import { CellReader, writeValue } from "./cell_reader.ts";
import type { ColumnRule } from "./given_types.ts";
import {
  cellOf,
  type ColumnSample,
  type Earlier,
  type Habit,
  keepsSpelling,
  laterReading,
  likeEarlier,
  mergingZeros,
  nullWord,
  type Reading,
  readingsOf,
  speller,
  warnedText,
} from "./readings.ts";

const quote = 0x22, zero = 0x30;
const text: DataType = { kind: "string" };
const anyNumber: DataType = { kind: "double" };

export class AutoColumn implements ColumnSample, SettledColumn {
  readonly keepsEmpty: boolean;
  readonly texts = new Set<string>();
  numbers = 0;
  /** The type of the sample. */
  type: DataType = { kind: "null" };
  #reading: Reading = { type: this.type };
  #habits: ReadonlySet<Habit> = new Set();
  #spell = speller({ type: "decimal" });
  #usual = new UsualValues(this.type);
  /** True if the sample has `4.1` and nothing like `4.10`. */
  #isUnpadded = false;
  #hasStray = false;
  /** True if a column without a type has passed on an empty text. */
  #hasEmptyText = false;

  constructor(
    readonly given: ColumnRule,
    readonly isSheet: boolean,
    readonly earlier: Earlier,
    readonly report: (reading: Reading) => void,
  ) {
    this.keepsEmpty = given.keep_empty ?? false;
  }

  sample(bytes: Uint8Array, start: number, end: number): void {
    const cell = cellIn(bytes, start, end);
    if (this.given.nulls?.includes(cell)) return;
    if (bytes[start] === quote) this.texts.add(cell);
    else if (bytes[start]! <= 0x39) this.numbers++;
  }

  /** Ends the sample. */
  settle(own: Reading, habits: ReadonlySet<Habit>): void {
    // The column has a type already, so its strays count as later cells.
    if (own.strays && (this.earlier.type ?? text).kind !== "string") {
      const strays = new Set(own.strays);
      for (const cell of this.texts) {
        if (strays.has(cell.trim())) this.texts.delete(cell);
      }
      own = readingsOf([this], habits).readings[0]!;
    }
    const reading = likeEarlier(own, this);
    const texts = reading.type.kind === "number" ? [...this.texts] : [];
    this.#isUnpadded = texts.some((cell) => /\.[1-9]$/.test(cell)) &&
      !texts.some((cell) => mergingZeros.test(cell));
    this.texts.clear();
    // The numbers of a sheet are not in the sample, so sinks find their type.
    if (!this.isSheet) this.type = reading.type;
    this.#habits = habits;
    this.#follow(reading);
  }

  get present(): PresentRule {
    const { type, habit } = this.#reading;
    const fractions = this.#isUnpadded ? "unpadded" : "all";
    const plain = habit === "." ? fractions : "no fractions";
    return { type, nulls: this.given.nulls, plain };
  }

  #isUsual(bytes: Uint8Array, start: number, end: number): boolean {
    if (this.#reading.type.kind === "boolean") {
      return booleanIn(bytes, start + 1, end - 1) !== undefined;
    }
    return this.#usual.has(bytes, start, end, true) &&
      !(this.#isUnpadded && bytes[end - 2] === zero);
  }

  /** Throws a Misfit if the column's spelling is assumed, and the cell has another. */
  write(
    out: ByteWriter,
    bytes: Uint8Array,
    start: number,
    end: number,
    isCell: boolean,
  ): void {
    if (this.#writeKnown(out, bytes, start, end, isCell)) return;
    if (!this.#writeNews(out, cellIn(bytes, start, end))) {
      writeValue(out, text, bytes, start, end);
    }
  }

  writeKnown(out: ByteWriter, cell: Uint8Array, end: number): boolean {
    return this.#writeKnown(out, cell, 0, end, true);
  }

  /** Writes a cell that the reading covers already. */
  #writeKnown(
    out: ByteWriter,
    bytes: Uint8Array,
    start: number,
    end: number,
    isCell: boolean,
  ): boolean {
    const { type, assumed, habit } = this.#reading, { nulls } = this.given;
    if (nulls?.includes(cellIn(bytes, start, end))) out.text("null");
    else if (!isCell || bytes[start] !== quote || type.kind === "string") {
      writeValue(out, text, bytes, start, end);
    } else if (this.#isUsual(bytes, start, end)) {
      writeValue(out, type, bytes, start, end);
    } else {
      const value = cellIn(bytes, start, end).trim();
      if (type.kind === "null") {
        if (value || !this.#hasEmptyText) return false;
        writeValue(out, text, bytes, start, end);
      } else if (!value || nullWord.test(value)) {
        if (value && !assumed?.nulls) return false;
        out.text("null");
      } else {
        // After whole numbers, `1.200` has two readings.
        const isNew = this.#isUnpadded && mergingZeros.test(value) ||
          !habit && isNumeric(type) && /[.,e]/i.test(value);
        return !isNew && this.#writeSpelled(out, value);
      }
    }
    return true;
  }

  /** Takes a cell that adds to the reading, or contradicts it. Returns false if the cell stays text. */
  #writeNews(out: ByteWriter, cell: string): boolean {
    const { type, assumed } = this.#reading, value = cell.trim();
    if (!value) {
      this.#hasEmptyText = true;
      return false;
    }
    if (type.kind !== "null" && nullWord.test(value)) {
      this.#follow(this.#readingWith(cell));
      out.text("null");
      return true;
    }
    if (this.#hasStray && (!assumed?.format || this.#spell(value))) {
      return false;
    }
    const next = this.#readingWith(cell);
    if (!next.warning || type.kind === "null") {
      this.#follow(next);
      return this.#writeSpelled(out, value);
    }
    // A time in ISO 8601 does not speak against the format of the other cells.
    const spelling = assumed?.decimal_comma || assumed?.thousands;
    if (assumed?.format ? !this.#spell(value) : spelling) {
      const { expected } = new CellReader(type, assumed);
      const rule = `must be ${expected} like the first rows, or get a rule`;
      throw Misfit.of(rule, cell);
    }
    this.report(next);
    // No sink can know that an earlier NULL was `NA`, or that 5 was `+5`.
    if (!keepsSpelling(this.#reading) && !assumed?.format) {
      throw Misfit.of(
        "must be like the first rows, or get the type text",
        cell,
      );
    }
    this.#hasStray = true;
    return false;
  }

  #writeSpelled(out: ByteWriter, value: string): boolean {
    const plain = this.#spell(value), own = this.#reading.type;
    if (!plain) return false;
    const { bytes, length } = cellOf(plain);
    const type = isNumeric(own)
      ? anyNumber
      : widened(own, bytes, 0, length, true);
    if (type.kind !== "string") writeValue(out, type, bytes, 0, length);
    return type.kind !== "string";
  }

  #readingWith(cell: string): Reading {
    const sample = { ...this, texts: new Set([cell]) };
    const merges = this.#isUnpadded && mergingZeros.test(cell);
    const next = laterReading(this.#reading, sample, this.#habits, merges);
    if (!this.#hasEmptyText || next.type.kind === "string") return next;
    const choices = [{ type: "auto", nulls: [""] }, { type: "text" }];
    return warnedText(cell, "follows empty texts", choices);
  }

  #follow(reading: Reading): void {
    const { type, assumed, habit } = this.#reading = reading;
    this.#spell = isNumeric(type) || assumed?.format
      ? speller(assumed ?? { type: "decimal" })
      : (value) => value;
    const number: DataType = habit === "." ? anyNumber : { kind: "long" };
    this.#usual = new UsualValues(isNumeric(type) ? number : type);
    this.report(reading);
  }
}

export function cellIn(bytes: Uint8Array, start: number, end: number): string {
  if (bytes[start] !== quote) return textIn(bytes, start, end);
  const cell = textIn(bytes, start + 1, end - 1);
  return cell.includes("\\") ? stringIn(bytes, start, end) : cell;
}
