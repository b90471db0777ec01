/**
 * Rounding can return the very double that it got: 19.989999999999998 is 19.99. So a copy of an object
 * does not show which of its members has the result. This file decides that by the other members.
 */
import type { Holder } from "./json_scan.ts";
import { isPrint } from "./number_text.ts";

/** A rounding whose result is a number that was read, or that number times a factor. */
export interface Rounding {
  /** The digits after the point that it keeps. */
  readonly scale: number;
  /** What the function has got, as text. */
  readonly result: string;
  /** False if the function has rounded a multiple, which may also be another number. */
  readonly isDirect: boolean;
}

/** The roundings of one double in one document. */
export class RoundedNumber {
  /** False if the document has digits that the double cannot hold. In doubt, these stay. */
  readonly isDouble: boolean;
  count = 0;
  readonly #value: number;
  readonly #results = new Set<string>();

  constructor(value: number, texts: readonly string[]) {
    this.#value = value;
    this.isDouble = texts.every((text) => isPrint(text, value));
  }

  add({ result }: Rounding): void {
    this.count++;
    this.#results.add(result);
  }

  /**
   * True if the other members of `copy` leave a result for `name`. The number was read in `origin`, and
   * `origins` objects of the document have it.
   */
  isAt(
    copy: Holder,
    name: string | number,
    origin: Holder,
    origins: number,
  ): boolean {
    if (Array.isArray(copy)) {
      return this.isDouble || this.count >= copy.length;
    }
    const takers = Object.keys(copy).filter((other) =>
      other !== name && this.#mayHaveResult(copy[other], origin[other])
    );
    return takers.length < (this.isDouble ? this.count / origins : 1);
  }

  #mayHaveResult(value: unknown, before: unknown): boolean {
    if (value === before && this.isDouble) return false;
    if (before === undefined && !this.isDouble) return true;
    if (value === this.#value) return before === undefined;
    return this.#results.values().some((result) =>
      typeof value === "string"
        ? value.replace(/,(?=\d+\D*$)/, ".").includes(result)
        : value === +result
    );
  }
}
