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
 *
 * A deep copy has another payload. copy_watch.ts recognizes it.
 */
import { unknownFields } from "../../../proto/codec.ts";
import type { Record } from "../../../proto/messages/common.ts";
import { sameBytes } from "../../base/same_bytes.ts";
import { ByteWriter } from "./byte_writer.ts";
import { markAfter } from "./cell_marks.ts";
import { hasCopiedParts, lostChange, markOf, unwatched } from "./copy_watch.ts";
import { wireEventTime } from "./event_date.ts";
import {
  defineField,
  fieldsOf,
  type Output,
  payloadGetter,
  type PayloadViews,
  ViewedRecord,
  ViewsLink,
} from "./payload_views.ts";

/** A block that the small JSON outputs of a transform service share until they are sent. */
const outputBlockBytes = 16 * 1024;

const encoder = new TextEncoder();
const views = Symbol("views");

export interface PlainRecord extends Record, PayloadViews {
  readonly [views]: ViewedRecord;
}

const bytes = Object.getOwnPropertyDescriptor(ViewedRecord.prototype, "bytes")!;
const text = accessorOf("text");
const json = accessorOf("json");

const watchedPayload = payloadGetter(function (this: PlainRecord): Uint8Array {
  const viewed = this[views];
  const isSent = viewed instanceof SentViews;
  const payload = ViewedRecord.readPayload(viewed, this, isSent);
  if (payload !== viewed.payload) lastCopied = viewed;
  return payload;
});

/** A client sends the changes of only these views. It refuses the changed input of a stage, which can mean the original too. */
class SentViews extends ViewedRecord {}

/** The last views whose record was copied after a change. */
let lastCopied: ViewedRecord | undefined;
/** To replace a field by a getter makes an object slow. So once a record has needed the getter, all begin with it. */
let beginsWithGetter = false;
/** Holds the latest outputs of a transform, because a buffer for each costs more than its bytes. No program sees it. */
let block = new ByteWriter();

/** A copy of `given` with views. They are not enumerable, so a spread or a comparison does not see them. */
export function withViews(given: Record): PlainRecord {
  return viewedBy(SentViews, given);
}

/** As `withViews`, for a transform or a callback. A change counts only for the record that it returns. */
export function asStageInput(given: Record): PlainRecord {
  return viewedBy(ViewedRecord, given);
}

function viewedBy(Views: typeof ViewedRecord, given: Record): PlainRecord {
  // The payload leads to the views. The given one may be shared, and its batch would keep the views in memory.
  const fields = { ...given, payload: given.payload?.subarray() };
  const record = beginsWithGetter ? copyWithGetter(fields) : { ...fields };
  Object.defineProperty(record, views, { value: new Views(fields) });
  Object.defineProperty(record, "bytes", bytes);
  Object.defineProperty(record, "text", text);
  return Object.defineProperty(record, "json", json) as PlainRecord;
}

/** As `{ ...given }` for a decoded record. */
function copyWithGetter(given: Record): object {
  const record: { [name: string | symbol]: unknown } = {};
  for (const name in given) {
    if (name === "payload") Object.defineProperty(record, name, watchedPayload);
    else record[name] = given[name as keyof Record];
  }
  if (unknownFields in given) record[unknownFields] = given[unknownFields];
  return record;
}

/** Makes the changed view of an output its payload. The output of a batch can be a copy of any of its inputs. */
export function withoutViews(
  given: Output,
  origin: PlainRecord,
  batch?: readonly PlainRecord[],
): Output {
  return unwatched(() => withChangedView(given, origin, batch));
}

function withChangedView(
  given: Output,
  origin: PlainRecord,
  batch: readonly PlainRecord[] | undefined,
): Output {
  const record = settled(given);
  const own = (record as Partial<PlainRecord>)[views];
  // A watched record is slow to copy, so it is copied only once.
  const output = own && ViewsLink.of(record.payload) ? { ...record } : record;
  const viewed = own ? Object.assign(own, output) : output;
  const input = batch && inputOf(output, origin, batch) || origin[views];
  const made = ViewedRecord.payloadOf(viewed, input);
  const payload = made instanceof ByteWriter ? inBlock(made) : encoded(made);
  const key = encoded(output.key);
  const eventTime = wireEventTime(output.eventTime);
  const isSame = payload === output.payload && key === output.key &&
    eventTime === output.eventTime;
  if (isSame) return output;
  // The result outlives its record, and needs no parsed value.
  return { ...output, payload, key, eventTime, json: undefined };
}

function inputOf(
  output: Output,
  origin: PlainRecord,
  batch: readonly PlainRecord[],
): ViewedRecord | undefined {
  const viewed = ViewsLink.of(output.payload);
  const { id, key } = output as Partial<Record>;
  const mayBeOfOther = !viewed && id && key && key !== origin.key &&
    !isSameId(id, origin.id);
  return mayBeOfOther
    ? batch.find((each) => isDeepCopy(output, each[views]))?.[views]
    : viewed;
}

/** A record of `withViews`, or a copy of one, with its changed view as its payload. Throws a TypeError for a bad change. */
export function settled<Given extends Output>(record: Given): Given {
  const viewed = ViewsLink.of(record.payload);
  if (!viewed && markOf(record.payload) > 0) throw lostChange();
  if (!(viewed instanceof SentViews)) return record;
  const copy = fieldsOf(record);
  const payload = encoded(ViewedRecord.payloadOf(copy, viewed)) as Uint8Array;
  const { json: _json, text: _text, bytes: _bytes, ...fields } = copy;
  const cells = typeof fields.cells === "string" &&
    markAfter(fields.cells, record.payload as Uint8Array, payload);
  return { ...fields, payload, ...cells && { cells } } as Given;
}

/** As `settled`, and with plain fields only, because a function stage takes each own view for a change. */
export function asFunctionOutput(output: Output): Output {
  return unwatched(() => settled(views in output ? { ...output } : output));
}

/** True if `record` is the input of a stage, or a copy of it, and has a changed view. */
export function isChangedInput(record: Output): boolean {
  const viewed = ViewsLink.of(record.payload);
  if (!viewed) return markOf(record.payload) < 0;
  try {
    return ViewedRecord.payloadOf(fieldsOf(record), viewed) !== record.payload;
  } catch {
    return true;
  }
}

/** True for a deep copy of the last changed record that lacks the buffer, and so cannot have a mark. */
export function mayLackChange(record: Output): boolean {
  return lastCopied !== undefined && isDeepCopy(record, lastCopied) &&
    hasCopiedParts(record, lastCopied) &&
    (record.payload as Uint8Array).byteOffset !== lastCopied.payload.byteOffset;
}

function accessorOf(name: "text" | "json"): PropertyDescriptor {
  return {
    configurable: true,
    get(this: PlainRecord): unknown {
      const viewed = this[views];
      ViewsLink.add(viewed.payload, viewed);
      // A stage sees a changed text in the copy itself.
      if (name === "json" || viewed instanceof SentViews) {
        beginsWithGetter = true;
        ViewedRecord.watch(viewed, this, watchedPayload);
      }
      return viewed[name];
    },
    set(value: unknown): void {
      defineField(this, name, value);
    },
  };
}

/** True if `output` has the id and the old bytes of `viewed`, and shares no object with it. */
function isDeepCopy(output: Output, viewed: ViewedRecord): boolean {
  const { id, key, payload } = output as Partial<Record>;
  return isSameId(id, viewed.id) &&
    id !== viewed.id && key !== undefined && key !== viewed.key &&
    payload instanceof Uint8Array && sameBytes(payload, viewed.payload);
}

function isSameId(a: Record["id"], b: Record["id"]): boolean {
  return a?.sequenceNumber === b?.sequenceNumber &&
    a?.partition === b?.partition && a?.sourceId === b?.sourceId;
}

function inBlock({ bytes, view, length }: ByteWriter): Uint8Array {
  if (length > outputBlockBytes / 2) return bytes.slice(0, length);
  if (block.length + length > block.bytes.length) {
    block = new ByteWriter(new Uint8Array(outputBlockBytes));
  }
  const start = block.length;
  return block.range(view, 0, length).bytes.subarray(start, start + length);
}

function encoded(value: unknown): unknown {
  if (value instanceof ByteWriter) return value.bytes.slice(0, value.length);
  return typeof value === "string" ? encoder.encode(value) : value;
}
