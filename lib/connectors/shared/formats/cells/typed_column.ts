/** Gives the values of one column their type by a rule of `types`. */
import { ByteWriter } from "../../../../core/records/byte_writer.ts";
import { type DataType, isNumeric } from "../../column_types/data_type.ts";
import { fits, stringIn } from "../../column_types/fitting.ts";
import { TypeSample, widened } from "../../column_types/inference.ts";
import { numberIn, textIn } from "../../column_types/number_text.ts";
import { writeTyped } from "../../column_types/typed_json.ts";
import { Misfit } from "../misfit.ts";
import type { PresentRule, SettledColumn } from "./block_typer.ts";
import { CellReader, writeValue } from "./cell_reader.ts";
import type { ColumnRule } from "./given_types.ts";
import { numberSpelling } from "./number_spelling.ts";
import { cellOf } from "./readings.ts";

const quote = 0x22;

/** A value is a range of JSON, as in `lib/connectors/shared/column_types/fitting.ts`. */
export class TypedColumn implements SettledColumn {
  /** True if an empty cell without quotes counts as one with quotes. */
  readonly keepsEmpty: boolean;
  readonly #rule: ColumnRule;
  readonly #given: DataType | undefined;
  readonly #reader: CellReader | undefined;
  readonly #nulls: readonly Uint8Array[];
  readonly #plainNumber: ReturnType<typeof numberSpelling>;
  readonly #sample = new TypeSample();
  #inferred: DataType | undefined;
  /** With a decimal comma, `1.5` is no number. */
  #hasOtherNumbers = false;
  readonly #respelled = new ByteWriter();

  constructor(rule: ColumnRule, readonly isSheet = false) {
    this.keepsEmpty = rule.keep_empty ?? false;
    this.#rule = rule;
    this.#given = rule.type;
    this.#reader = rule.type && new CellReader(rule.type, rule);
    this.#plainNumber = numberSpelling(rule);
    this.#nulls = (rule.nulls ?? []).map((text) =>
      new TextEncoder().encode(JSON.stringify(text).slice(1, -1))
    );
  }

  /** It is "null" for an inferred column without a cell in the sample. */
  get type(): DataType {
    return this.#given ?? (this.#inferred ??= this.#sampledType());
  }

  get present(): PresentRule {
    const { type } = this, { nulls, format } = this.#rule;
    const isSpelled = format || this.#plainNumber && isNumeric(type);
    return { type, nulls, plain: isSpelled ? "none" : "all" };
  }

  sample(bytes: Uint8Array, start: number, end: number): void {
    if (this.#given || this.isSheet) return;
    if (this.#meansNull(bytes, start, end)) return;
    this.#inferred = undefined;
    const plain = this.#plainCell(bytes, start, end);
    if (plain) this.#sample.add(plain.bytes, 0, plain.length, true);
    else if (plain === undefined) this.#sample.add(bytes, start, end, true);
    else this.#hasOtherNumbers = true;
  }

  /** Throws a Misfit. An inferred column has none: a later cell of another type stays text. */
  write(
    out: ByteWriter,
    bytes: Uint8Array,
    start: number,
    end: number,
    isCell: boolean,
  ): void {
    const reader = this.#reader;
    if (this.#meansNull(bytes, start, end)) out.text("null");
    else if (reader) {
      if (reader.write(out, bytes, start, end)) return;
      const found = JSON.parse(textIn(bytes, start, end));
      // Excel stores 1.1 * 3 as 3.3000000000000003, and counts with 15 digits.
      if (this.isSheet && typeof found === "number" && Math.abs(found) < 1e15) {
        const shown = cellOf(`${Number(found.toPrecision(15))}`);
        if (reader.write(out, shown.bytes, 1, shown.length - 1)) return;
      }
      throw Misfit.of(`must be ${reader.expected}`, found);
    } else if (
      !isCell || this.isSheet || !this.#writeInferred(out, bytes, start, end)
    ) {
      writeTyped(out, text, bytes, start, end);
    }
  }

  writeKnown(out: ByteWriter, cell: Uint8Array, end: number): boolean {
    try {
      this.write(out, cell, 0, end, true);
      return true;
    } catch (error) {
      if (error instanceof Misfit) return false;
      throw error;
    }
  }

  #writeInferred(
    out: ByteWriter,
    bytes: Uint8Array,
    start: number,
    end: number,
  ): boolean {
    const { kind } = this.type;
    if (kind === "string" || kind === "null" && end - start === 2) return false;
    const plain = this.#plainCell(bytes, start, end);
    if (plain === null) return false;
    if (plain) [bytes, start, end] = [plain.bytes, 0, plain.length];
    // Later numbers often have more digits than the sample.
    const isNumber = kind === "number" &&
      fits(anyNumber, bytes, start, end, true);
    const type = isNumber
      ? anyNumber
      : widened(this.type, bytes, start, end, true);
    if (type.kind === "string") return false;
    writeValue(out, type, bytes, start, end);
    return true;
  }

  #sampledType(): DataType {
    const { type } = this.#sample;
    if (this.#hasOtherNumbers) return text;
    return type.kind === "number" && type.isInteger ? { kind: "long" } : type;
  }

  /** A number in the plain spelling. Null for a number that lacks the rule's spelling, and undefined for other cells. */
  #plainCell(
    bytes: Uint8Array,
    start: number,
    end: number,
  ): ByteWriter | null | undefined {
    if (!this.#plainNumber || bytes[start] !== quote) return undefined;
    const plain = this.#plainNumber(stringIn(bytes, start, end));
    if (plain === undefined) {
      return numberIn(bytes, start + 1, end - 1) ? null : undefined;
    }
    const made = this.#respelled;
    made.length = 0;
    made.text(JSON.stringify(plain));
    return numberIn(made.bytes, 1, made.length - 1) ? made : undefined;
  }

  #meansNull(bytes: Uint8Array, start: number, end: number): boolean {
    if (bytes[start] === 0x6e) return true;
    const from = bytes[start] === quote ? start + 1 : start;
    const size = end - start - 2 * (from - start);
    for (const each of this.#nulls) {
      if (each.length !== size) continue;
      if (each.every((byte, at) => bytes[from + at] === byte)) return true;
    }
    return false;
  }
}

const text: DataType = { kind: "string" };
const anyNumber: DataType = { kind: "double" };
