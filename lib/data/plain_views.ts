/**
 * Gives the record of a service or a client the views that a function stage has. The record stays a
 * plain object, because programs pass it to libraries that refuse or skip instances of classes. That
 * rules out views on a prototype, which would cost a tenth of the time.
 *
 * A change of a view must survive `{ ...record }`, which copies only the payload. So the payload leads to its views:
 *
 *   record.json.total = 4       notes the views under the payload {"total":3}
 *   copy = { ...record, key }   has the same payload
 *   settled(copy)               finds the views, and gives the payload {"total":4}
 */
import type { Record } from "../../proto/messages/common.ts";
import { ByteWriter } from "./byte_writer.ts";
import { markAfter } from "./cell_marks.ts";
import {
  defineField,
  type Output,
  type PayloadViews,
  ViewedRecord,
} from "./payload_views.ts";

const encoder = new TextEncoder();
const views = Symbol("views");

export interface PlainRecord extends Record, PayloadViews {
  readonly [views]: ViewedRecord;
}

const bytes = Object.getOwnPropertyDescriptor(ViewedRecord.prototype, "bytes")!;
const text = accessorOf("text");
const json = accessorOf("json");

/** Its subclass adds private fields to `target`. */
class Extension {
  constructor(target: object) {
    return target;
  }
}

/** The views that a program has read, in a private field of their payload. A WeakMap would take 0.4 µs a record. */
class ReadViews extends Extension {
  #viewed: ViewedRecord | undefined;

  static add(viewed: ViewedRecord): void {
    const { payload } = viewed;
    if (!(payload instanceof Uint8Array)) return;
    (#viewed in payload ? payload : new ReadViews(payload)).#viewed = viewed;
  }

  static of({ payload }: Output): ViewedRecord | undefined {
    return payload instanceof Uint8Array && #viewed in payload
      ? payload.#viewed
      : undefined;
  }
}

/** A client sends the changes of only these views. Released programs pass it the input of a stage, and expect the old payload. */
class SentViews extends ViewedRecord {}

/** A copy of `given` with views. They are not enumerable, so a spread or a comparison does not see them. */
export function withViews(given: Record): PlainRecord {
  return viewedBy(SentViews, given);
}

/** As `withViews`, for a transform or a callback. A change counts only for the record that it returns. */
export function asStageInput(given: Record): PlainRecord {
  return viewedBy(ViewedRecord, given);
}

/** Lets `isChangedInput` recognize the copies of a closure's input. */
export function noteInput(record: ViewedRecord): void {
  // Their empty payloads are one object.
  if (record.payload.length > 0) ReadViews.add(record);
}

function viewedBy(Views: typeof ViewedRecord, given: Record): PlainRecord {
  const record = { ...given };
  // A shared empty payload could not lead to the views of this record.
  if (record.payload?.length === 0) record.payload = new Uint8Array();
  Object.defineProperty(record, views, { value: new Views(record) });
  Object.defineProperty(record, "bytes", bytes);
  Object.defineProperty(record, "text", text);
  return Object.defineProperty(record, "json", json) as PlainRecord;
}

/** Makes the changed view of an output its payload. The output of a batch can be a copy of any of its inputs. */
export function withoutViews(
  given: Output,
  origin: PlainRecord,
  isOfBatch: boolean,
): Output {
  const output = settled(given);
  const own = (output as Partial<PlainRecord>)[views];
  const viewed = own ? Object.assign(own, output) : output;
  const input = isOfBatch && ReadViews.of(output) || origin[views];
  const payload = encoded(ViewedRecord.payloadOf(viewed, input));
  const key = encoded(output.key);
  const isSame = payload === output.payload && key === output.key;
  return isSame ? output : { ...output, payload, key };
}

/** A record of `withViews`, or a copy of one, with its changed view as its payload. Throws a TypeError for a bad change. */
export function settled<Given extends Output>(record: Given): Given {
  const viewed = ReadViews.of(record);
  if (!(viewed instanceof SentViews)) return record;
  const copy = { ...record };
  const payload = encoded(ViewedRecord.payloadOf(copy, viewed)) as Uint8Array;
  const { json: _json, text: _text, bytes: _bytes, ...fields } = copy;
  const cells = typeof fields.cells === "string" &&
    markAfter(fields.cells, record.payload as Uint8Array, payload);
  return { ...fields, payload, ...cells && { cells } } as Given;
}

/** As `settled`, and with plain fields only, because a function stage takes each own view for a change. */
export function asFunctionOutput(output: Output): Output {
  return settled(views in output ? { ...output } : output);
}

/** True if `record` is the input of a stage, or a copy of it, and has a changed view. */
export function isChangedInput(record: Output): boolean {
  const viewed = ReadViews.of(record);
  if (!viewed) return false;
  try {
    return ViewedRecord.payloadOf({ ...record }, viewed) !== record.payload;
  } catch {
    return true;
  }
}

function accessorOf(name: "text" | "json"): PropertyDescriptor {
  return {
    configurable: true,
    get(this: PlainRecord): unknown {
      const viewed = this[views];
      ReadViews.add(viewed);
      return viewed[name];
    },
    set(value: unknown): void {
      defineField(this, name, value);
    },
  };
}

function encoded(value: unknown): unknown {
  if (value instanceof ByteWriter) return value.bytes.slice(0, value.length);
  return typeof value === "string" ? encoder.encode(value) : value;
}
