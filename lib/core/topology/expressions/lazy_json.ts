/**
 * Parses only those values of a JSON document that an expression reads.
 *
 * For `record.json.data.status` in `{"items":[1,2],"data":{"id":7,"status":"paid"}}`:
 * 1. `open` checks the whole text, and notes where "items" and "data" are. It returns a holder.
 * 2. Its `member("data")` returns a second holder, which notes where "id" and "status" are.
 * 3. That holder's `member("status")` decodes "paid". No other value is made.
 */
import { textIn } from "../../../../proto/text_cache.ts";
import { viewOf } from "../../records/byte_writer.ts";
import {
  JsonFlag,
  JsonParts,
  type JsonSource,
  scanJson,
} from "../../records/json/json_scan.ts";
import { comparable, type JsonValue, jsonValue } from "./json_value.ts";

/** Objects and lists of one payload in which expressions search for members. Further ones are parsed whole. */
export const lazyHoldersMax = 16;
/** Different members that are searched in one of them. At the next, it is parsed whole. */
export const lazyReadsMax = 16;
/** A table with the positions of more members is freed after its batch. */
const spareMembersMax = 1_024;

export type LazyValue = JsonValue | LazyHolder;

const noBytes: Uint8Array = new Uint8Array(0);
const noView = viewOf(noBytes);
const quoteMark = 0x22, backslash = 0x5c, openList = 0x5b, openMap = 0x7b;

/** One document at a time. The next one reuses the holders, with the layouts that they have learned. */
export class LazyJson {
  bytes: Uint8Array = noBytes;
  view: DataView = noView;
  readonly #holders: LazyHolder[] = [];
  #used = 0;

  /** Undefined if the range is not JSON. */
  open(
    { bytes, view }: JsonSource,
    start: number,
    end: number,
  ): LazyValue | undefined {
    this.bytes = bytes;
    this.view = view;
    this.#used = 0;
    const root = this.#holderOf(start, end);
    if (root.flags & (JsonFlag.Object | JsonFlag.Array)) return root;
    return root.flags === 0 ? undefined : root.whole;
  }

  /** Releases the document and its values. */
  close(): void {
    this.bytes = noBytes;
    this.view = noView;
    for (const holder of this.#holders) holder.close();
  }

  /** The range must be one value, without white space around it. */
  valueIn(start: number, end: number): LazyValue {
    const { bytes } = this;
    switch (bytes[start]) {
      case quoteMark:
        return this.stringIn(start + 1, end - 1);
      case openList:
      case openMap:
        return this.#used < lazyHoldersMax
          ? this.#holderOf(start, end)
          : this.wholeIn(start, end);
      case 0x74:
        return true;
      case 0x66:
        return false;
      case 0x6e:
        return null;
      default:
        return comparable(textIn(bytes, start, end));
    }
  }

  /** The range is without the quotes. */
  stringIn(start: number, end: number): string {
    const text = textIn(this.bytes, start, end);
    return text.includes("\\") ? JSON.parse(`"${text}"`) : text;
  }

  wholeIn(start: number, end: number): JsonValue {
    return jsonValue(this.bytes.subarray(start, end))!.value;
  }

  #holderOf(start: number, end: number): LazyHolder {
    const holder = this.#holders[this.#used++] ??= new LazyHolder(this);
    holder.open(start, end);
    return holder;
  }
}

/** An object or a list that is not parsed yet. It is valid until the next document is opened. */
export class LazyHolder {
  readonly #json: LazyJson;
  #parts: JsonParts = new JsonParts();
  #start = 0;
  #end = 0;
  #flags: number | undefined;
  #whole: JsonValue | undefined;
  /** The first `#reads` keys and values belong to this document. */
  readonly #keys: (string | number)[] = [];
  readonly #values: (LazyValue | undefined)[] = [];
  #reads = 0;

  constructor(json: LazyJson) {
    this.#json = json;
  }

  open(start: number, end: number): void {
    this.#start = start;
    this.#end = end;
    this.#flags = this.#whole = undefined;
    this.#reads = 0;
  }

  close(): void {
    this.open(0, 0);
    this.#keys.length = this.#values.length = 0;
    if (this.#parts.valueStarts.length > spareMembersMax) {
      this.#parts = new JsonParts();
    }
  }

  /** The result of `scanJson`. The first use scans the text. */
  get flags(): number {
    const { view } = this.#json;
    return this.#flags ??= scanJson(view, this.#start, this.#end, this.#parts);
  }

  get isObject(): boolean {
    return (this.flags & JsonFlag.Object) !== 0;
  }

  get whole(): JsonValue {
    return this.#whole ??= this.#json.wholeIn(this.#start, this.#end);
  }

  /** A member of an object by its name, or of a list by its index. Undefined if there is none. */
  member(key: string | number): LazyValue | undefined {
    for (let read = 0; read < this.#reads; read++) {
      if (this.#keys[read] === key) return this.#values[read];
    }
    if (this.isObject !== (typeof key === "string")) return undefined;
    if (this.#reads === lazyReadsMax) {
      const { whole } = this;
      return whole instanceof Map
        ? whole.get(key)
        : (whole as readonly JsonValue[])[key as number];
    }
    const { count, valueStarts, valueEnds } = this.#parts;
    const at = typeof key === "string" ? this.#indexOf(key) : key;
    const value = Number.isInteger(at) && at >= 0 && at < count
      ? this.#json.valueIn(valueStarts[at]!, valueEnds[at]!)
      : undefined;
    this.#keys[this.#reads] = key;
    this.#values[this.#reads++] = value;
    return value;
  }

  /** Of two members with one name, the last counts. */
  #indexOf(name: string): number {
    let at = this.#parts.count - 1;
    while (at >= 0 && !this.#hasName(at, name)) at--;
    return at;
  }

  #hasName(at: number, name: string): boolean {
    const { bytes } = this.#json;
    const start = this.#parts.nameStarts[at]!, end = this.#parts.nameEnds[at]!;
    if (end - start < name.length) return false;
    for (let n = 0; n < name.length; n++) {
      const byte = bytes[start + n]!, unit = name.charCodeAt(n);
      if (byte === backslash || byte > 0x7f && unit > 0x7f) {
        return this.#json.stringIn(start, end) === name;
      }
      if (byte !== unit) return false;
    }
    return end - start === name.length;
  }
}

/** Parses a holder. Any other value stays as it is. */
export function parsed(value: unknown): unknown {
  return value instanceof LazyHolder ? value.whole : value;
}
