/**
 * Shows a payload as `json`, `text` and `bytes`, and finds the payload of a returned record. A view
 * is computed when it is first read. A payload whose views are unchanged keeps its exact bytes.
 */
import type { Record, RecordId } from "../../../proto/messages/common.ts";
import { decodeUtf8 } from "../../../proto/utf8.ts";
import { quote } from "../../base/errors.ts";
import { sameBytes } from "../../base/same_bytes.ts";
import { permanent } from "../../base/thrown_errors.ts";
import { ByteWriter, viewOf } from "./byte_writer.ts";
import {
  CopyWatch,
  hasCopiedParts,
  isCopyOf,
  lostChange,
  markOf,
  unwatched,
} from "./copy_watch.ts";
import { UnwritableValue } from "./json/json_digits.ts";
import { JsonDocument } from "./json/json_document.ts";
import { syntaxFault } from "./json/json_reader.ts";
import type { JsonSource } from "./json/json_scan.ts";
import { writeJson } from "./json/json_writer.ts";
import { spareOutputBytesMax } from "./limits.ts";

/** Three views of a payload. A view that a function changes becomes the payload. */
// deno-lint-ignore no-explicit-any
export interface PayloadViews<Json = any> {
  /** The payload as JSON. Integers beyond 2^53 are `bigint`. Reading throws if it is not JSON. */
  json: Json;
  /** The payload as text. Reading throws if it is not UTF-8. */
  text: string;
  /** The payload itself. */
  bytes: Uint8Array;
}

/** An object that a function returned. Its fields are not checked yet. */
export type Output = {
  readonly [name in keyof Record | keyof PayloadViews]?: unknown;
};

/** A ByteWriter holds changed JSON, until the next payload is made. */
export type Payload = Uint8Array | string | ByteWriter;

const spare = { out: new ByteWriter() };
/** Each getter of a payload sets this. */
let hasGetterRun = false;

/** Its subclass adds private fields to `target`. */
class Extension {
  constructor(target: object) {
    return target;
  }
}

/** Leads from a part of a record, such as its payload, to its views. A WeakMap would take 0.4 µs a record. */
export class ViewsLink extends Extension {
  #viewed: ViewedRecord;

  /** Faster than `add`, but `part` must have no link yet. */
  constructor(part: object, viewed: ViewedRecord) {
    super(part);
    this.#viewed = viewed;
  }

  static add(part: unknown, viewed: ViewedRecord): void {
    if (typeof part !== "object" || part === null) return;
    if (#viewed in part) part.#viewed = viewed;
    else new ViewsLink(part, viewed);
  }

  static of(part: unknown): ViewedRecord | undefined {
    return typeof part === "object" && part !== null && #viewed in part
      ? part.#viewed
      : undefined;
  }
}

/** The views are on the prototype, so that `{ ...record }` does not compute them. */
export class ViewedRecord implements Record, PayloadViews {
  /** A new record gets the getter much faster than a finished one. So once a record has needed it, all begin with it. */
  static #beginsWithGetter = false;
  static readonly #getter = payloadGetter(function (this: Record): Uint8Array {
    // A proxy or an heir of a record has its getter, but not its private fields.
    const viewed = #bytes in this
      ? this
      : ViewsLink.of(this.id) ?? ViewsLink.of(this.metadata);
    if (!viewed) throw lostChange();
    return ViewedRecord.readPayload(viewed, viewed, false);
  });

  declare id: RecordId | undefined;
  declare recordType: string;
  declare key: Uint8Array;
  declare payload: Uint8Array;
  declare metadata: Record["metadata"];
  declare eventTime: Record["eventTime"];
  declare ingestionTime: Record["ingestionTime"];
  readonly #bytes: Uint8Array;
  #text: string | undefined;
  #document: JsonDocument | undefined;
  #watch: CopyWatch | undefined;
  readonly #source: JsonSource | undefined;
  readonly #start: number;

  /** Only the record of a function or a closure has a `source`. Its payload begins there at `start`, and its parts are new. */
  constructor(record: Record, source?: JsonSource, start = 0) {
    this.#source = source;
    this.#start = start;
    this.id = record.id;
    this.recordType = record.recordType;
    this.key = record.key;
    this.#bytes = record.payload;
    if (source && ViewedRecord.#beginsWithGetter) this.#beginWithGetter(record);
    else this.payload = record.payload;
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
    if (#bytes in this) this.#watchItself();
    defineField(this, "text", value);
  }

  get json(): unknown {
    this.#watchItself();
    return (this.#document ??= this.#parse()).value;
  }

  set json(value: unknown) {
    if (#bytes in this) this.#watchItself();
    defineField(this, "json", value);
  }

  /** Notices the deep copies of a plain `record`, which shows the views of `viewed`. Idempotent. */
  static watch(
    viewed: ViewedRecord,
    record: Record,
    getter: PropertyDescriptor,
  ): void {
    if (viewed.#watch) return;
    hasGetterRun = false;
    const seesReads = record.payload === viewed.#bytes &&
      (hasGetterRun || Reflect.defineProperty(record, "payload", getter));
    viewed.#watch = new CopyWatch(viewed.#bytes, seesReads);
  }

  /** The result of the getter of `record.payload`. `isSent` is true if a client sends the changes of the record. */
  static readPayload(
    viewed: ViewedRecord,
    record: Record,
    isSent: boolean,
  ): Uint8Array {
    hasGetterRun = true;
    const watch = viewed.#watch;
    if (!watch?.countRead()) return watch?.marked ?? viewed.#bytes;
    const isChanged = isAssigned(record, "json") ||
      isAssigned(record, "text") || viewed.#document?.isChanged;
    if (isChanged) ViewsLink.add(watch.mark(isSent), viewed);
    return watch.marked ?? viewed.#bytes;
  }

  /** The payload of an output of `origin`. Undefined if it has neither a payload nor a view. */
  static payloadOf(
    output: Output,
    origin: ViewedRecord,
  ): Payload | undefined {
    // A function can keep a record and return it later.
    if (#bytes in output) {
      return output.#watch
        ? output.#watchedPayload()
        : output.#payloadOf(output);
    }
    const fields = output instanceof ViewedRecord ? fieldsOf(output) : output;
    // It can also keep a shallow copy.
    const kept = fields.id !== origin.id && ViewsLink.of(fields.payload);
    return (kept && kept.id === fields.id ? kept : origin).#payloadOf(fields);
  }

  #watchItself(): void {
    if (this.#watch || !this.#source) return;
    ViewedRecord.#beginsWithGetter = true;
    ViewedRecord.watch(this, this, ViewedRecord.#getter);
    if (hasGetterRun) return;
    ViewsLink.add(this.id, this);
    ViewsLink.add(this.metadata, this);
    if (this.#bytes.length > 0) ViewsLink.add(this.#bytes, this);
  }

  #beginWithGetter({ id, metadata, payload }: Record): void {
    Object.defineProperty(this, "payload", ViewedRecord.#getter);
    new ViewsLink(id!, this);
    new ViewsLink(metadata, this);
    // The empty payloads of a batch are one object.
    if (payload.length > 0) new ViewsLink(payload, this);
  }

  #watchedPayload(): Payload | undefined {
    return unwatched(() => this.#payloadOf(this));
  }

  #payloadOf(output: Output): Payload | undefined {
    const payload = output.payload ?? undefined;
    const hasBytes = "bytes" in output && Object.hasOwn(output, "bytes");
    const hasText = "text" in output && Object.hasOwn(output, "text");
    const hasJson = "json" in output && Object.hasOwn(output, "json");
    if (payload === undefined && !hasBytes && !hasText && !hasJson) return;
    let view: string | undefined;
    let made: Payload = this.#bytes;
    if (
      payload !== undefined && !this.#isOwn(payload) &&
      !this.#isStaleCopy(output, hasJson || hasText)
    ) {
      made = requireBytes(view = "payload", payload);
    }
    if (hasBytes && !this.#isOwn(output.bytes) && output.bytes !== payload) {
      made = requireBytes(view = onlyChange(view, "bytes"), output.bytes);
    }
    if (hasText && requireText("text", output.text) !== this.#text) {
      view = onlyChange(view, "text");
      made = output.text as string;
    }
    const document = this.#document;
    // A change inside `record.json` also counts for a copy, unless the copy has its own payload.
    if (!hasJson && !(document && (output === this || !view))) return made;
    const json = hasJson ? output.json : document!.value;
    if (document && json === document.value && !document.isChanged) return made;
    onlyChange(view, "json");
    return jsonPayload(json, document);
  }

  #isOwn(payload: unknown): boolean {
    return payload === this.#bytes ||
      payload !== undefined && payload === this.#watch?.marked;
  }

  /** True if the output has a copy of the old payload, which a changed view must replace. Throws if that is unknown. */
  #isStaleCopy(output: Output, hasView: boolean): boolean {
    const payload = requireBytes("payload", output.payload);
    // Otherwise the program has chosen the payload.
    const isDeep = isCopyOf(output.ingestionTime, this.ingestionTime) ||
      "metadata" in output && output.key !== this.key &&
        output.id !== this.id;
    const mark = markOf(payload);
    if (!isDeep && mark === 0) return false;
    if (mark !== 0 && mark !== markOf(this.#watch?.marked)) {
      // The payload is from another changed record. Only a copy of it has no link.
      const isCopy = !ViewsLink.of(payload) || hasCopiedParts(output, this);
      if (isDeep && isCopy) throw lostChange();
      return false;
    }
    if (!sameBytes(payload, this.#bytes)) return false;
    if (hasView) return true;
    if (!this.#document?.isChanged) return false;
    const age = this.#watch?.ageOf(payload);
    if (!age && (mark !== 0 || hasCopiedParts(output, this))) {
      throw lostChange();
    }
    return age === "late";
  }

  #parse(): JsonDocument {
    const bytes = this.#bytes;
    const hasMark = bytes[0] === 0xef && bytes[1] === 0xbb && bytes[2] === 0xbf;
    const document = new JsonDocument(
      this.#source ?? { bytes, view: viewOf(bytes) },
      this.#start + (hasMark ? 3 : 0),
      this.#start + bytes.length,
    );
    if (document.value !== undefined) return document;
    const text = payloadText(bytes).slice(hasMark ? 1 : 0);
    throw permanent(
      new TypeError(`the payload is not JSON: ${syntaxFault(text)}`),
    );
  }
}

/** Many records share one getter. V8 keeps getters in its old space, so a closure would keep each record alive for long. */
export function payloadGetter(get: () => Uint8Array): PropertyDescriptor {
  return {
    get,
    set(value: unknown): void {
      defineField(this, "payload", value);
    },
    enumerable: true,
    configurable: true,
  };
}

/** Like `{ ...record }`, but also for `Object.create(record)`. */
export function fieldsOf<Given extends Output>(record: Given): Given {
  const parent = Object.getPrototypeOf(record);
  return parent && "payload" in parent
    ? { ...fieldsOf(parent), ...record }
    : { ...record };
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

function isAssigned(record: Record, view: keyof PayloadViews): boolean {
  return Object.hasOwn(record, view) &&
    Object.prototype.propertyIsEnumerable.call(record, view);
}

function payloadText(bytes: Uint8Array): string {
  const text = decodeUtf8(bytes, 0, bytes.length);
  if (text !== undefined) return text;
  throw permanent(new TypeError("the payload is not UTF-8"));
}

function onlyChange(earlier: string | undefined, view: string): string {
  if (earlier === undefined) return view;
  throw new TypeError(
    `a transform must change only one view of the payload, but changed "${earlier}" and "${view}"`,
  );
}

function jsonPayload(
  json: unknown,
  document: JsonDocument | undefined,
): ByteWriter {
  const { out } = spare;
  out.length = 0;
  try {
    if (document) document.write(out, json);
    else writeJson(out, json);
    return out;
  } catch (error) {
    if (!(error instanceof UnwritableValue)) throw error;
    const field = quote(["json", ...error.path].join("."));
    throw new TypeError(`${field} of a returned record ${error.message}`);
  } finally {
    if (out.bytes.length > spareOutputBytesMax) spare.out = new ByteWriter();
  }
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
