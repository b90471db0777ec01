/**
 * Applies `types: auto` to one column of JSON or of a database. Most values stay as they are. A value after the
 * sample that does not fit also stays, with a warning, so no row becomes unreadable.
 */
import type { ByteWriter } from "../../../../core/records/byte_writer.ts";
import { type DataType, unknownType } from "../../column_types/data_type.ts";
import { nonFiniteIn } from "../../column_types/number_text.ts";
import { timeIn } from "../../column_types/time_text.ts";
import { writeTyped } from "../../column_types/typed_json.ts";
import { cellIn } from "./auto_column.ts";
import type { ColumnRule } from "./given_types.ts";
import {
  asText,
  type Earlier,
  type Habit,
  isBlank,
  laterReading,
  lateWarnedText,
  likeEarlier,
  type Reading,
  readingsOf,
  speller,
  text,
  warnedText,
} from "./readings.ts";
import { valueReading, type ValueSample, withNulls } from "./value_readings.ts";

const quote = 0x22, letterN = 0x6e;

export class ValueColumn implements ValueSample {
  readonly keepsEmpty = true;
  readonly isSheet = false;
  /** Sinks find the type in the values. "mixed" tells them that the source has spoken of its kinds. */
  type: DataType = unknownType;
  readonly texts = new Set<string>();
  numbers = 0;
  booleans = 0;
  nested = 0;
  #reading: Reading = { type: unknownType };
  #kind = unknownType.kind;
  #habits: ReadonlySet<Habit> = new Set();
  #spell: ReturnType<typeof speller> | undefined;
  #hasStray = false;

  constructor(
    readonly given: ColumnRule,
    readonly earlier: Earlier,
    readonly report: (reading: Reading) => void,
  ) {}

  sample(bytes: Uint8Array, start: number, end: number): void {
    const first = bytes[start]!;
    if (first === letterN || this.#isGivenNull(bytes, start, end)) return;
    if (isNumber(bytes, start, end)) this.numbers++;
    else if (first === quote) this.texts.add(cellIn(bytes, start, end));
    else if (isBoolean(first)) this.booleans++;
    else this.nested++;
  }

  /** Ends the sample. `ofCells` is the reading of its strings. */
  settle(ofCells: Reading, habits: ReadonlySet<Habit>): void {
    this.#habits = habits;
    const own = likeEarlier(valueReading(this, ofCells), this);
    const blank = this.#reading.keptBlank ?? this.earlier.keptBlank;
    const [cell] = this.texts;
    this.texts.clear();
    if (own.type.kind === "null") {
      this.#follow({ ...own, keptBlank: blank ?? cell });
    } else if (blank !== undefined && own.type.kind !== "string") {
      const choices = [{ type: "auto", nulls: [blank] }, asText];
      this.#follow(
        warnedText(blank, "has come before its first value", choices),
      );
    } else this.#follow(own);
  }

  /** True if the value stays as it is, and says nothing new. */
  keeps(bytes: Uint8Array, start: number, end: number): boolean {
    const first = bytes[start]!, kind = this.#kind;
    if (first === letterN) return true;
    if (this.given.nulls) return false;
    if (kind === "string") return true;
    if (kind === "bigDecimal") return isNumber(bytes, start, end);
    if (kind === "boolean") return isBoolean(first);
    return kind === "time" && isTime(bytes, start, end);
  }

  write(out: ByteWriter, bytes: Uint8Array, start: number, end: number): void {
    const json = this.#isGivenNull(bytes, start, end)
      ? "null"
      : this.keeps(bytes, start, end)
      ? undefined
      : this.#changed(bytes, start, end);
    if (json) out.text(json);
    else writeTyped(out, text.type, bytes, start, end);
  }

  /** The new JSON of a value. Undefined if it stays. */
  #changed(bytes: Uint8Array, start: number, end: number): string | undefined {
    const first = bytes[start]!, cell = cellIn(bytes, start, end);
    if (first === letterN) return;
    if (this.#kind === "null") this.#begin(bytes, start, end);
    const kind = this.#kind, known = this.#reading;
    if (kind === "null" || kind === "string") return;
    if (first === quote && isBlank(cell)) {
      if (!known.assumed?.nulls) this.#follow(withNulls(known, [cell]));
      return "null";
    }
    const fits = kind === "time"
      ? isTime(bytes, start, end)
      : kind === "boolean"
      ? isBoolean(first)
      : isNumber(bytes, start, end);
    const time = !fits && first === quote && this.#spell?.(cell.trim());
    if (time) return JSON.stringify(time);
    if (fits || this.#hasStray) return;
    this.#hasStray = true;
    this.type = { kind: "mixed" };
    const sample = { ...this, texts: new Set([cell]) };
    const next = laterReading(known, sample, this.#habits, false);
    const rule = next.assumed ?? { type: "decimal" };
    this.report(
      next.warning
        ? next
        : lateWarnedText(cell, "is a number in quotes", [rule, asText]),
    );
  }

  /** The first value of a column that the sample has left open is a sample of its own. */
  #begin(bytes: Uint8Array, start: number, end: number): void {
    const blank = this.#reading.keptBlank;
    this.texts.clear();
    this.sample(bytes, start, end);
    const [cell] = this.texts;
    if (blank !== undefined && cell !== undefined && isBlank(cell)) return;
    this.settle(readingsOf([this], this.#habits).readings[0]!, this.#habits);
  }

  #isGivenNull(bytes: Uint8Array, start: number, end: number): boolean {
    return !!this.given.nulls?.includes(cellIn(bytes, start, end));
  }

  #follow(reading: Reading): void {
    const { type, assumed } = this.#reading = reading;
    this.#kind = /^(null|string|time|boolean)$/.test(type.kind)
      ? type.kind
      : "bigDecimal";
    if (reading.warning ?? reading.remark) this.type = { kind: "mixed" };
    this.#spell = assumed?.format ? speller(assumed) : undefined;
    this.report(reading);
  }
}

/** JSON has no number for the infinities, so they are strings. */
function isNumber(bytes: Uint8Array, start: number, end: number): boolean {
  if (bytes[start] !== quote) return bytes[start]! <= 0x39;
  return !!nonFiniteIn(bytes, start + 1, end - 1)?.toString().includes("Inf");
}

function isBoolean(first: number): boolean {
  return first === 0x74 || first === 0x66;
}

function isTime(bytes: Uint8Array, start: number, end: number): boolean {
  return bytes[start] === quote && !!timeIn(bytes, start + 1, end - 1);
}
