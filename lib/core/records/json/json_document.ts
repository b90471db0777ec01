/**
 * JSON for a function: ordinary values that it can change in place. The document knows whether that
 * has happened, and writes what the function returns with the digits that were read.
 */
import type { ByteWriter } from "../byte_writer.ts";
import { type DocumentNumber, JsonDigits } from "./json_digits.ts";
import { lastMembers } from "./json_members.ts";
import { readJson } from "./json_reader.ts";
import type { Holder, JsonSource } from "./json_scan.ts";
import { writeJson } from "./json_writer.ts";

/** A document whose members are kept for copying. Those of a larger one are encoded again. */
const keptDocumentBytesMax = 64 * 1024;

/** The brackets in a list of tokens. */
const arrayStart = Symbol("["),
  objectStart = Symbol("{"),
  close = Symbol("end");

export class JsonDocument {
  /** Integers beyond 2^53 are bigints, and other numbers are doubles. Undefined if it is not JSON. */
  readonly value: unknown;
  /** The brackets, names and values as they were read. A flat object has its members instead, which is cheaper. */
  readonly #tokens: unknown[] | undefined;
  readonly #names: readonly string[] | undefined;
  readonly #values: readonly unknown[] | undefined;
  readonly #digits: JsonDigits | undefined;

  constructor(source: JsonSource, start: number, end: number) {
    let odd: DocumentNumber[] | undefined;
    const members = end - start <= keptDocumentBytesMax && !lastMembers.isInUse
      ? lastMembers
      : undefined;
    this.value = readJson(source, start, end, (text, holder, name) => {
      const value = Number(text);
      if (Math.abs(value) >= 2 ** 53 && /^-?\d+$/.test(text)) {
        return BigInt(text);
      }
      (odd ??= []).push({ holder, name, text });
      return value;
    }, members);
    members?.keep(this.value);
    if (members?.isFlat) {
      this.#names = members.names;
      this.#values = members.values;
    } else addTokens(this.#tokens = [], this.value);
    // A bare number is at its place already, and must not be found a second time.
    const root = typeof this.value === "object" ? this.value as Holder : {};
    this.#digits = odd && new JsonDigits(root, odd);
  }

  get isChanged(): boolean {
    if (!JsonDigits.isUsed) return !this.#matches();
    return this.#digits?.isAssigned ||
      JsonDigits.unwatched(() => !this.#matches());
  }

  #matches(): boolean {
    return this.#tokens
      ? matchEnd(this.#tokens, 0, this.value) >= 0
      : hasMembers(this.value as Holder, this.#names!, this.#values!);
  }

  /** Writes a value that was made from this document. Throws an UnwritableValue. */
  write(out: ByteWriter, value: unknown): void {
    if (!JsonDigits.isUsed) return writeJson(out, value);
    JsonDigits.unwatched(() => writeJson(out, value, this.#digits));
  }
}

function hasMembers(
  flat: Holder,
  names: readonly string[],
  values: readonly unknown[],
): boolean {
  let at = 0;
  for (const name in flat) {
    const member = flat[name];
    if (member === undefined) continue;
    if (name !== names[at] || !Object.is(member, values[at])) return false;
    at++;
  }
  return at === names.length &&
    Object.getPrototypeOf(flat) === Object.prototype;
}

function addTokens(tokens: unknown[], value: unknown): void {
  if (typeof value !== "object" || value === null) {
    return void tokens.push(value);
  }
  if (Array.isArray(value)) {
    tokens.push(arrayStart);
    for (let i = 0; i < value.length; i++) addTokens(tokens, value[i]);
  } else {
    tokens.push(objectStart);
    for (const name in value) {
      tokens.push(name);
      addTokens(tokens, (value as Holder)[name]);
    }
  }
  tokens.push(close);
}

/** The end of the tokens of `value`, if they begin at `at`. Otherwise -1. */
function matchEnd(tokens: unknown[], at: number, value: unknown): number {
  const token = tokens[at++];
  if (typeof value !== "object" || value === null) {
    return Object.is(token, value) ? at : -1;
  }
  if (Array.isArray(value)) {
    if (token !== arrayStart) return -1;
    for (let i = 0; i < value.length; i++) {
      if ((at = matchEnd(tokens, at, value[i])) < 0) return -1;
    }
  } else {
    if (
      token !== objectStart || Object.getPrototypeOf(value) !== Object.prototype
    ) return -1;
    for (const name in value) {
      const member = (value as Holder)[name];
      if (member === undefined) continue;
      if (tokens[at] !== name || (at = matchEnd(tokens, at + 1, member)) < 0) {
        return -1;
      }
    }
  }
  return tokens[at] === close ? at + 1 : -1;
}
