/**
 * Shows a payload as `json`, `text` and `bytes`, and finds the payload of a returned record. A view
 * is computed when it is first read. A payload whose views are unchanged keeps its exact bytes.
 */
import type { Record, RecordId } from "../../../proto/messages/common.ts";
import { messageOf, quote } from "../../base/errors.ts";

/** Three views of a payload. A view that a function changes becomes the payload. */
export interface PayloadViews {
  /** The payload as JSON. Integers beyond 2^53 are `bigint`. Reading throws if it is not JSON. */
  // deno-lint-ignore no-explicit-any
  json: any;
  /** The payload as text. Reading throws if it is not UTF-8. */
  text: string;
  /** The payload itself. */
  bytes: Uint8Array;
}

/** An object that a function returned. Its fields are not checked yet. */
export type Output = {
  readonly [name in keyof Record | keyof PayloadViews]?: unknown;
};

export class Utf8 {
  static readonly encoder: TextEncoder = new TextEncoder();
  static readonly decoder: TextDecoder = new TextDecoder("utf-8", {
    fatal: true,
    ignoreBOM: true,
  });
}

/** The views are on the prototype, so that `{ ...record }` does not compute them. */
export class ViewedRecord implements Record, PayloadViews {
  id: RecordId | undefined;
  recordType: string;
  key: Uint8Array;
  payload: Uint8Array;
  metadata: Record["metadata"];
  eventTime: Record["eventTime"];
  ingestionTime: Record["ingestionTime"];
  readonly #bytes: Uint8Array;
  #text: string | undefined;
  #json: unknown;

  constructor(record: Record) {
    this.id = record.id;
    this.recordType = record.recordType;
    this.key = record.key;
    this.payload = this.#bytes = record.payload;
    this.metadata = record.metadata;
    this.eventTime = record.eventTime;
    this.ingestionTime = record.ingestionTime;
  }

  get bytes(): Uint8Array {
    return this.payload;
  }

  set bytes(value: Uint8Array) {
    this.payload = value;
  }

  get text(): string {
    return this.#text ??= payloadText(this.#bytes);
  }

  set text(value: string) {
    defineField(this, "text", value);
  }

  get json(): unknown {
    return this.#json ??= parseJson(this.#text ??= payloadText(this.#bytes));
  }

  set json(value: unknown) {
    defineField(this, "json", value);
  }

  /** The payload of an output of `origin`. Undefined if it has neither a payload nor a view. */
  static payloadOf(
    output: Output,
    origin: ViewedRecord,
  ): Uint8Array | string | undefined {
    // A function can keep a record and return it later.
    return (#bytes in output ? output : origin).#payloadOf(output);
  }

  #payloadOf(output: Output): Uint8Array | string | undefined {
    const changes: [view: string, payload: Uint8Array | string][] = [];
    const payload = output.payload ?? undefined;
    const hasBytes = Object.hasOwn(output, "bytes");
    const hasText = Object.hasOwn(output, "text");
    const hasJson = Object.hasOwn(output, "json");
    if (payload === undefined && !hasBytes && !hasText && !hasJson) return;
    if (payload !== undefined && payload !== this.#bytes) {
      changes.push(["payload", requireBytes("payload", payload)]);
    }
    if (hasBytes && output.bytes !== this.#bytes && output.bytes !== payload) {
      changes.push(["bytes", requireBytes("bytes", output.bytes)]);
    }
    if (hasText) {
      const text = requireText("text", output.text);
      if (text !== this.#text) changes.push(["text", text]);
    }
    // A change inside `record.json` also counts for a copy, unless the copy has its own payload.
    const inheritsJson = this.#json !== undefined &&
      (output === this || changes.length === 0);
    if (hasJson || inheritsJson) {
      const json = this.#changedJson(hasJson ? output.json : this.#json);
      if (json !== undefined) changes.push(["json", json]);
    }
    if (changes.length <= 1) return changes[0]?.[1] ?? this.#bytes;
    const names = changes.map(([view]) => `"${view}"`).join(" and ");
    throw new TypeError(
      `a transform must change only one view of the payload, but changed ${names}`,
    );
  }

  /** `json` as text. Undefined if it is the view of this record, and nothing in it was changed. */
  #changedJson(json: unknown): string | undefined {
    const text = jsonText(json);
    const isUnchanged = json === this.#json &&
      (text === this.#text || text === jsonText(parseJson(this.#text!)));
    return isUnchanged ? undefined : text;
  }
}

/** The records that a function returned. Any other value would be sent as an empty record. */
export function outputsOf(returned: unknown): readonly Output[] {
  if (returned === null) return [];
  if (returned instanceof Error) throw returned;
  const outputs = Array.isArray(returned) ? returned : [returned];
  for (const output of outputs) {
    if (output instanceof ViewedRecord || isPlainObject(output)) continue;
    throw new TypeError(
      `a transform must return a record, records or null, but returned ${
        quote(output)
      }`,
    );
  }
  return outputs;
}

export function isPlainObject(
  value: unknown,
): value is { readonly [name: string]: unknown } {
  if (typeof value !== "object" || value === null) return false;
  const prototype = Object.getPrototypeOf(value);
  return prototype === Object.prototype || prototype === null;
}

/** Adds an ordinary field, which `{ ...object }` copies, even if the prototype has a setter. */
export function defineField(
  object: object,
  name: string,
  value: unknown,
): void {
  Object.defineProperty(object, name, {
    value,
    enumerable: true,
    writable: true,
    configurable: true,
  });
}

export function payloadText(bytes: Uint8Array): string {
  try {
    return Utf8.decoder.decode(bytes);
  } catch {
    throw new TypeError("the payload is not UTF-8");
  }
}

export function parseJson(text: string): unknown {
  const json = text.charCodeAt(0) === 0xfeff ? text.slice(1) : text;
  try {
    return JSON.parse(
      json,
      /(?<![\d."])\d{16}/.test(json) ? exactInteger : undefined,
    );
  } catch (error) {
    throw new TypeError(`the payload is not JSON: ${messageOf(error)}`);
  }
}

export function exactInteger(
  _name: string,
  value: unknown,
  context?: { readonly source: string },
): unknown {
  if (typeof value !== "number" || Math.abs(value) < 2 ** 53) return value;
  if (!context) throw new TypeError("integers beyond 2^53 need Node 22");
  return /^-?\d+$/.test(context.source) ? BigInt(context.source) : value;
}

export function jsonText(json: unknown): string {
  let text: string | undefined;
  try {
    text = JSON.stringify(json);
  } catch {
    // A replacer is several times slower, and only a bigint needs it.
    const { rawJSON } = JSON as unknown as { rawJSON(text: string): unknown };
    text = JSON.stringify(
      json,
      (_name, value) => typeof value === "bigint" ? rawJSON(`${value}`) : value,
    );
  }
  if (text !== undefined && !(json instanceof Promise)) return text;
  throw badField("json", "must be a JSON value", json);
}

export function requireBytes(field: string, value: unknown): Uint8Array {
  if (value instanceof Uint8Array) return value;
  throw badField(field, "must be a Uint8Array", value);
}

export function requireText(field: string, value: unknown): string {
  if (typeof value === "string") return value;
  throw badField(field, "must be a string", value);
}

export function badField(field: string, rule: string, found: unknown): Error {
  return new TypeError(
    `"${field}" of a returned record ${rule}, found ${quote(found)}`,
  );
}
