/**
 * Splits one row of CSV into fields. It takes the text in any pieces, so it can follow the quotes of a row
 * that is too long to keep.
 */
import { delimiterOf } from "./csv_title.ts";

/** How a quoted field spells a quote: `""` as in RFC 4180, or also `\"` as in Spark. */
export const quoteEscapes = ["quote", "backslash"] as const;
export type QuoteEscape = typeof quoteEscapes[number];

export interface Dialect {
  /** Undefined until the end of a field shows it. */
  delimiter: string | undefined;
  /** True if spaces before a field are no part of its value. */
  isSpaced: boolean;
}

/** In the state "closed", a quote has ended the field, unless a second one follows. */
type State = "start" | "plain" | "quoted" | "escaped" | "closed" | "after";

/** Pieces of a field that are joined at a time. A text of many short pieces costs far more than its length. */
const piecesMax = 1_024;

export class CsvFields {
  readonly values: string[] = [];
  /** The places of the empty fields that have quotes. */
  readonly emptyTexts: Set<number> = new Set();
  /** The fields that have ended, also after `forget`. */
  count = 0;
  /** The text after a closing quote. The row is then broken, and takes no more text. */
  junk: string | undefined;
  /** True if a backslash stands before a quote, so the other escape gives other fields. */
  hasEscapedQuote = false;
  /** True if a backslash was read as an escape. */
  hasEscape = false;
  /** True if a quoted field has `""`, or a backslash that is no escape. */
  isUnlikeSpark = false;
  readonly #dialect: Dialect;
  readonly #stops: RegExp;
  #state: State = "start";
  #keeps = true;
  #field = "";
  #pieces: string[] = [];

  constructor(dialect: Dialect, escape: QuoteEscape) {
    this.#dialect = dialect;
    this.#stops = escape === "backslash" ? quoteOrBackslash : quoteAlone;
  }

  /** Keeps no more text. */
  forget(): void {
    this.#keeps = false;
    this.#pieces.length = this.values.length = 0;
    this.#field = "";
  }

  /** Takes a line without its end, or a piece of it. */
  add(text: string): void {
    this.hasEscapedQuote ||= text.includes('\\"');
    for (let at = 0; at < text.length && this.junk === undefined;) {
      at = this.#step(text, at);
    }
  }

  /** Returns true if the row ends with this line. */
  endLine(ending: string): boolean {
    if (this.#state === "escaped") this.#append("\\", "quoted");
    if (this.#state === "quoted") {
      this.#append(ending, "quoted");
      return false;
    }
    this.#dialect.delimiter ??= ",";
    this.#endField();
    return true;
  }

  /** Returns the position after the text that it has taken. */
  #step(text: string, at: number): number {
    switch (this.#state) {
      case "start": {
        const { delimiter, isSpaced } = this.#dialect;
        if (text[at] === " " && delimiter !== " ") {
          this.#append(isSpaced ? "" : " ", "start");
          return at + 1;
        }
        this.#state = text[at] === '"' ? "quoted" : "plain";
        if (this.#state === "plain") return at;
        this.#take();
        return at + 1;
      }
      case "quoted": {
        const stops = this.#stops;
        stops.lastIndex = at;
        const end = stops.test(text) ? stops.lastIndex - 1 : text.length;
        const next = text[end] === '"' ? "closed" : "escaped";
        this.#append(text.slice(at, end), end < text.length ? next : "quoted");
        return end + 1;
      }
      case "escaped": {
        const isEscape = text[at] === '"' || text[at] === "\\";
        if (isEscape) this.hasEscape = true;
        else this.isUnlikeSpark = true;
        this.#append(isEscape ? text[at]! : "\\", "quoted");
        return isEscape ? at + 1 : at;
      }
      case "closed":
        if (text[at] !== '"') {
          this.#state = "after";
          return at;
        }
        this.isUnlikeSpark = true;
        this.#append('"', "quoted");
        return at + 1;
      default:
        return this.#untilDelimiter(text, at);
    }
  }

  #untilDelimiter(text: string, at: number): number {
    const delimiter = this.#dialect.delimiter ??= delimiterOf(text.slice(at));
    const found = text.indexOf(delimiter, at);
    const piece = text.slice(at, found < 0 ? text.length : found);
    if (this.#state === "plain") this.#append(piece, "plain");
    else if (piece.trim() !== "") this.junk = piece;
    if (found < 0) return text.length;
    this.#endField();
    return found + 1;
  }

  #append(piece: string, next: State): void {
    this.#state = next;
    if (!this.#keeps) return;
    if (this.#field === "") this.#field = piece;
    else if (this.#pieces.push(piece) >= piecesMax) this.#field = this.#take();
  }

  #take(): string {
    const pieces = this.#pieces, field = this.#field;
    this.#field = "";
    return pieces.length === 0 ? field : field + pieces.splice(0).join("");
  }

  #endField(): void {
    const isQuoted = this.#state === "closed" || this.#state === "after";
    const value = this.#take();
    if (this.#keeps) {
      if (isQuoted && value === "") this.emptyTexts.add(this.count);
      this.values.push(value);
    }
    this.count++;
    this.#state = "start";
  }
}

const quoteAlone = /"/g;
const quoteOrBackslash = /["\\]/g;
