/**
 * Gives the record of a service or a client the views that a function stage has. The record stays a
 * plain object, because programs pass it to libraries that refuse or skip instances of classes.
 */
import type { Record } from "../../proto/messages/common.ts";
import { ByteWriter } from "./byte_writer.ts";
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

/** A copy of `given` with views. They are not enumerable, so a spread or a comparison does not see them. */
export function withViews(given: Record): PlainRecord {
  const record = { ...given };
  Object.defineProperty(record, views, { value: new ViewedRecord(record) });
  Object.defineProperty(record, "bytes", bytes);
  Object.defineProperty(record, "text", text);
  return Object.defineProperty(record, "json", json) as PlainRecord;
}

/** Makes the changed view of an output its payload. */
export function withoutViews(output: Output, origin: PlainRecord): Output {
  const own = (output as Partial<PlainRecord>)[views];
  const viewed = own ? Object.assign(own, output) : output;
  const payload = encoded(ViewedRecord.payloadOf(viewed, origin[views]));
  const key = encoded(output.key);
  const isSame = payload === output.payload && key === output.key;
  return isSame ? output : { ...output, payload, key };
}

function accessorOf(name: "text" | "json"): PropertyDescriptor {
  return {
    configurable: true,
    get(this: PlainRecord): unknown {
      return this[views][name];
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
