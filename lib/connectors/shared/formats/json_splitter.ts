/**
 * Finds where the records of a JSON text begin and end. It follows strings and brackets, and keeps no
 * bytes. A record is a value at the top, or an element of an array at the top or at `records_at`.
 *
 * After broken syntax, brackets prove nothing. So the broken piece goes on until a line opens a value
 * that is not indented deeper than the piece. Parts of a broken value do not become records.
 */
import { quote } from "../../../base/errors.ts";
import { jsonDepthMax } from "./limits.ts";

/** Code units of a name that are compared with `records_at`. A longer name does not match. */
const jsonNameUnitsMax = 1_024;

/** Gets the pieces of the input. A piece that begins again before its end is dropped. */
export interface Pieces {
  begin(byte: number, line: number): void;
  end(byte: number, fault?: string): void;
  /** The text of a member's name, from its code units with the quotes. */
  nameOf(units: readonly number[]): string | undefined;
}

const lf = 0x0a, cr = 0x0d, quoteMark = 0x22, comma = 0x2c, colon = 0x3a;
const openArray = 0x5b, closeArray = 0x5d, openObject = 0x7b;
const closeObject = 0x7d, backslash = 0x5c;
const cutShort = "is cut: the input ends before the JSON is complete";

export class JsonSplitter {
  readonly #pieces: Pieces;
  readonly #path: readonly string[] | undefined;
  readonly #skipLines: number;
  /** The bytes of a code unit. */
  readonly #width: number;
  #mode: "between" | "brackets" | "scalar" | "broken" = "between";
  #isInString = false;
  #isEscaped = false;
  /** The closing bracket of each open level. */
  readonly #closers: number[] = [];
  /** The level of the open array of records, or 0. */
  #arrayDepth = 0;
  /** The last character outside of strings that is not white space. */
  #previous = 0;
  #line = 1;
  #afterCr = -1;
  #indent = 0;
  #isLineBlank = true;
  /** The first character of the present piece, and of the value at the top that contains it. */
  readonly #piece = { unit: 0, line: 0, indent: 0 };
  readonly #document = { unit: 0, line: 0, indent: 0 };
  /** How many names of the path lead to the present member. */
  #matched = 0;
  #name: number[] | undefined;
  #hasFoundArray = false;

  constructor(
    pieces: Pieces,
    path: string | undefined,
    skipLines: number,
    width: number,
  ) {
    this.#pieces = pieces;
    this.#path = path?.split(".");
    this.#skipLines = skipLines;
    this.#width = width;
  }

  get isInPiece(): boolean {
    return this.#mode !== "between";
  }

  get isComplete(): boolean {
    return !this.isInPiece && this.#arrayDepth === 0;
  }

  /** If true, only quotes, backslashes and line ends need to be added. */
  get isInPlainString(): boolean {
    return this.#isInString && !this.#isEscaped && this.#name === undefined;
  }

  /** Takes the code unit at the position `at`. */
  add(unit: number, at: number): void {
    if (unit === lf || unit === cr) return this.#endLine(unit, at);
    if (this.#isInString) return this.#addToString(unit);
    if (this.#line <= this.#skipLines) return;
    if (unit === 0x20 || unit === 0x09) {
      if (this.#isLineBlank) this.#indent++;
      return;
    }
    if (this.#mode === "between" && isMark(unit)) return;
    if (this.#isLineBlank && this.isInPiece) this.#recover(unit, at);
    this.#isLineBlank = false;
    if (this.#mode === "brackets") this.#addInBrackets(unit, at);
    else if (this.#mode === "between") this.#addBetween(unit, at);
    else if (this.#mode === "scalar") this.#addToScalar(unit, at);
    this.#previous = unit;
  }

  /** Takes the first byte of a character whose second byte can look like ASCII. */
  addLeadByte(byte: number, at: number): void {
    const isSecond = this.#isEscaped;
    this.add(byte, at);
    this.#isEscaped = this.#isInString && !isSecond;
  }

  /** The input ends at the position `at`. */
  finish(at: number): void {
    if (this.isComplete) return;
    if (!this.isInPiece) this.#pieces.begin(at, this.#line);
    const isOpen = this.#mode !== "broken" && this.#closers.length > 0;
    this.#end(at, isOpen ? cutShort : undefined);
    this.#closers.length = this.#arrayDepth = 0;
    this.#leaveString();
  }

  #endLine(unit: number, at: number): void {
    if (unit === cr || at !== this.#afterCr) this.#line++;
    if (unit === cr) this.#afterCr = at + this.#width;
    this.#indent = 0;
    this.#isLineBlank = true;
    if (this.#mode === "scalar" && this.#arrayDepth === 0) this.#end(at);
    else if (this.#isInString) this.#mode = "broken";
    this.#leaveString();
  }

  #leaveString(): void {
    this.#isInString = this.#isEscaped = false;
    this.#name = undefined;
  }

  #addToString(unit: number): void {
    const name = this.#name;
    if (name && name.length < jsonNameUnitsMax) name.push(unit);
    if (this.#isEscaped) this.#isEscaped = false;
    else if (unit === backslash) this.#isEscaped = true;
    else if (unit === quoteMark) {
      const level = this.#closers.length - 1;
      if (name) {
        const isOnPath = this.#pieces.nameOf(name) === this.#path![level];
        this.#matched = isOnPath ? level + 1 : level;
      }
      this.#leaveString();
    }
  }

  #addBetween(unit: number, at: number): void {
    if (unit === comma) return;
    const isAtTop = this.#arrayDepth === 0;
    if (unit === closeArray && !isAtTop) return this.#leaveArray(at);
    this.#begin(unit, at);
    if (isAtTop) {
      Object.assign(this.#document, this.#piece);
      this.#matched = 0;
      this.#hasFoundArray = false;
    }
    if (unit === openArray || unit === openObject) {
      this.#mode = "brackets";
      this.#open(unit);
    } else if (isAtTop && (this.#indent > 0 || unit === closeObject)) {
      this.#mode = "broken";
    } else {
      this.#mode = "scalar";
      this.#isInString = unit === quoteMark;
    }
  }

  /** A scalar ends with its line at the top, and with a comma or a bracket in an array. */
  #addToScalar(unit: number, at: number): void {
    if (this.#arrayDepth === 0) return;
    if (unit === comma || unit === closeArray) {
      this.#end(at);
      this.#addBetween(unit, at);
    } else if (isStructure(unit)) this.#mode = "broken";
  }

  #addInBrackets(unit: number, at: number): void {
    const closers = this.#closers;
    if (unit === quoteMark) {
      this.#isInString = true;
      if (this.#path && this.#mayBeNameOnPath(this.#path)) this.#name = [unit];
    } else if (unit === openArray || unit === openObject) this.#open(unit);
    else if (unit === closeArray || unit === closeObject) {
      if (closers.pop() !== unit) this.#mode = "broken";
      else if (closers.length > this.#arrayDepth) return;
      else if (this.#arrayDepth === 0 && this.#hasFoundArray) {
        this.#mode = "between";
      } else this.#end(at + this.#width);
    }
  }

  #mayBeNameOnPath(path: readonly string[]): boolean {
    const depth = this.#closers.length;
    return this.#arrayDepth === 0 && depth <= path.length &&
      this.#matched >= depth - 1 && !this.#expectsValue();
  }

  #expectsValue(): boolean {
    const previous = this.#previous;
    return previous === colon || previous === openArray ||
      previous === comma && this.#closers.at(-1) === closeArray;
  }

  #open(unit: number): void {
    const outer = this.#closers.push(unit + 2) - 1;
    if (outer >= jsonDepthMax) this.#mode = "broken";
    if (
      unit === openArray && this.#arrayDepth === 0 &&
      outer === (this.#path?.length ?? 0) && this.#matched === outer
    ) {
      this.#arrayDepth = outer + 1;
      this.#hasFoundArray = true;
      this.#mode = "between";
    }
  }

  #leaveArray(at: number): void {
    this.#closers.pop();
    this.#arrayDepth = 0;
    if (this.#closers.length === 0) return;
    // The rest of the document is a piece, in case it is broken.
    this.#begin(closeArray, at);
    this.#piece.indent = this.#document.indent;
    this.#mode = "brackets";
  }

  /** Ends a broken piece if this first character of a line begins the next record or document. */
  #recover(unit: number, at: number): void {
    if (unit !== openObject && unit !== openArray) return;
    const piece = this.#piece, document = this.#document;
    if (this.#indent > piece.indent) return;
    if (this.#mode === "brackets" && this.#expectsValue()) return;
    const isDocument = unit === document.unit &&
      (piece.line === document.line || this.#indent < piece.indent);
    const isRecord = this.#arrayDepth === 0 || unit === openObject ||
      unit === piece.unit;
    if (!isDocument && !isRecord) return;
    this.#mode = "broken";
    this.#end(at);
    if (isDocument) this.#arrayDepth = 0;
    this.#closers.length = this.#arrayDepth;
  }

  #begin(unit: number, at: number): void {
    const piece = this.#piece;
    piece.unit = unit;
    piece.line = this.#line;
    piece.indent = this.#indent;
    this.#pieces.begin(at, this.#line);
  }

  #end(at: number, fault?: string): void {
    if (this.#path && this.#arrayDepth === 0 && this.#mode !== "broken") {
      fault ??= `has no array at ${quote(this.#path.join("."))} ("records_at")`;
    }
    this.#mode = "between";
    this.#pieces.end(at, fault);
  }
}

/** True for the parts of a byte order mark, and for the separator of JSON text sequences. */
function isMark(unit: number): boolean {
  return unit === 0xef || unit === 0xbb || unit === 0xbf || unit === 0xfeff ||
    unit === 0x1e;
}

function isStructure(unit: number): boolean {
  return unit === quoteMark || unit === colon || unit === openArray ||
    unit === openObject || unit === closeObject;
}
