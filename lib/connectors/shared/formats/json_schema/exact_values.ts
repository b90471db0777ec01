/** Reads a message with doubles, and keeps the digits of its long numbers for the rules that need them. */
import { viewOf } from "../../../../core/records/byte_writer.ts";
import { isRawJSON } from "../../../../core/records/field.ts";
import {
  type NumberReader,
  readJson,
} from "../../../../core/records/json/json_reader.ts";
import type { Holder } from "../../../../core/records/json/json_scan.ts";
import { numberKey } from "./decimals.ts";

/** A double keeps a number of so many characters, unless it has an exponent. */
const shortNumberChars = 15;
/** Items that are compared in pairs. A longer array gets a key for each item. */
const pairedItems = 16;

export type Name = string | number;

/** The long numbers of one message at a time. The whole message has no holder. */
export class ExactValues {
  #found: { holder: Holder; name: Name; text: string }[] = [];
  #texts: Map<Holder, Map<Name, string>> | undefined;

  /** Undefined if the bytes are not JSON. */
  read(bytes: Uint8Array): unknown {
    if (this.#found.length > 0) this.#found = [];
    this.#texts = undefined;
    const source = { bytes, view: viewOf(bytes) };
    return readJson(source, 0, bytes.length, this.#readNumber);
  }

  readonly #readNumber: NumberReader = (text, holder, name) => {
    if (text.length > shortNumberChars || /e/i.test(text)) {
      this.#found.push({ holder, name, text });
    }
    return Number(text);
  };

  /** Undefined if the double at that place has all digits. */
  textAt(holder: Holder | undefined, name: Name): string | undefined {
    if (this.#found.length === 0) return undefined;
    if (!holder) return this.#found[0]!.text;
    if (this.#found.length <= pairedItems) {
      return this.#found
        .find((each) => each.holder === holder && each.name === name)?.text;
    }
    this.#texts ??= this.#textsByPlace();
    return this.#texts.get(holder)?.get(name);
  }

  /** Equal values have the same key. A value of a schema has raw JSON for a long number. */
  keyOf(value: unknown, holder: Holder | undefined, name: Name): string {
    if (typeof value === "number") {
      return numberKey(this.textAt(holder, name) ?? `${value}`);
    }
    if (!isObject(value)) return JSON.stringify(value);
    if (isRawJSON(value)) return numberKey(`${value.rawJSON}`);
    const inner = (each: Name): string => this.keyOf(value[each], value, each);
    if (Array.isArray(value)) return `[${value.map((_, i) => inner(i))}]`;
    const members = Object.keys(value).sort()
      .map((each) => `${JSON.stringify(each)}:${inner(each)}`);
    return `{${members}}`;
  }

  /** The indexes of two equal items, if there are any. */
  duplicateIn(items: readonly unknown[]): [number, number] | undefined {
    if (!mayRepeat(items)) return undefined;
    const seen = new Map<string, number>();
    for (const [i, item] of items.entries()) {
      const key = this.keyOf(item, items as unknown as Holder, i);
      const earlier = seen.get(key);
      if (earlier !== undefined) return [earlier, i];
      seen.set(key, i);
    }
    return undefined;
  }

  #textsByPlace(): Map<Holder, Map<Name, string>> {
    const texts = new Map<Holder, Map<Name, string>>();
    for (const { holder, name, text } of this.#found) {
      texts.set(holder, (texts.get(holder) ?? new Map()).set(name, text));
    }
    return texts;
  }
}

export function isObject(value: unknown): value is Holder {
  return typeof value === "object" && value !== null;
}

/** A quick look by doubles, which clears most arrays. */
function mayRepeat(items: readonly unknown[]): boolean {
  if (items.length > pairedItems) {
    return items.some(isObject) || new Set(items).size < items.length;
  }
  for (let i = 1; i < items.length; i++) {
    for (let j = 0; j < i; j++) if (mayEqual(items[i], items[j])) return true;
  }
  return false;
}

function mayEqual(a: unknown, b: unknown): boolean {
  if (!isObject(a) || !isObject(b)) return a === b;
  for (const name in a) if (!mayEqual(a[name], b[name])) return false;
  return true;
}
