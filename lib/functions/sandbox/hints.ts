/**
 * Notices a function that reads a record as a condition does, and gets undefined. The wrong names become
 * getters of the prototypes, so a function that does not read them is as fast as before.
 */
import { decodeUtf8 } from "../../../proto/utf8.ts";
import { viewOf } from "../../core/records/byte_writer.ts";
import { JsonParts, scanJson } from "../../core/records/json/json_scan.ts";
import { defineField, ViewedRecord } from "../../core/records/payload_views.ts";
import type { LoadedFunction } from "./load_function.ts";
import { hintStart } from "./protocol.ts";

/** The hint for `record.payload.NAME` learns the names of the first records, and then of one of so many. */
const namedRecordsFirst = 16;
const namedRecordsEvery = 1_024;

const { error: print } = console;
let lastPayload: Uint8Array | undefined;

/** The names of conditions, and those of functions. */
const otherNames = {
  type: "recordType",
  event_time: "eventTime",
  source_id: "id.sourceId",
  partition: "id.partition",
  sequence: "id.sequenceNumber",
};

export function withHints(
  loaded: LoadedFunction,
  code: string,
): LoadedFunction {
  for (const [name, own] of Object.entries(otherNames)) {
    watch(
      ViewedRecord.prototype,
      name,
      `record.${name} is undefined. Write record.${own}`,
    );
  }
  if (!/\bpayload\b/.test(code)) return loaded;
  let calls = 0;
  return (record, context) => {
    // A polling source gets no record.
    if (record instanceof ViewedRecord) {
      lastPayload = record.payload;
      if (++calls <= namedRecordsFirst || calls % namedRecordsEvery === 0) {
        watchFields(lastPayload, code);
      }
    }
    return loaded(record, context);
  };
}

/** Only the names in the code count, so the getters are few. */
function watchFields(payload: Uint8Array, code: string): void {
  const parts = new JsonParts();
  if (!scanJson(viewOf(payload), 0, payload.length, parts)) return;
  for (let k = 0; k < parts.count; k++) {
    const name = decodeUtf8(payload, parts.nameStarts[k]!, parts.nameEnds[k]!)!;
    if (!/^\D/.test(name) || name in payload || !code.includes(name)) continue;
    watch(
      Uint8Array.prototype,
      name,
      `record.payload.${name} is undefined, because record.payload is bytes. Write record.json.${name}`,
      // A library may look for the same name in bytes of its own.
      ({ buffer }) => buffer === lastPayload!.buffer,
    );
  }
}

function watch<T extends object>(
  prototype: T,
  name: string,
  hint: string,
  isMeant: (holder: T) => boolean = () => true,
): void {
  let isSaid = false;
  Object.defineProperty(prototype, name, {
    configurable: true,
    get(this: T): undefined {
      if (!isSaid && this !== prototype && isMeant(this)) {
        isSaid = true;
        print(hintStart + hint);
      }
      return undefined;
    },
    set(this: T, value: unknown): void {
      defineField(this, name, value);
    },
  });
}
