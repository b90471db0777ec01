/** The options of a sink that decide for each record: the time of its message, and whether it is a tombstone. */
import { readTimestamp } from "../../../proto/time_text.ts";
import { Code, ConveyorError, quote } from "../../base/errors.ts";
import { msOf } from "../../base/wire_time.ts";
import {
  fieldNamed,
  fieldText,
  type RecordField,
} from "../../core/records/field.ts";
import { readJson } from "../../core/records/json/json_reader.ts";
import { type Option, parsed } from "../shared/contract/option.ts";
import { removalOf } from "../shared/sink/removals.ts";

/** A field gives milliseconds since 1970, or undefined if the record has no time. */
export const messageTime: Option<"event_time" | "now" | RecordField> = parsed(
  "must be event_time, now, or a part of the record such as json.created_at",
  (name) => {
    if (name === "event_time" || name === "now") return name;
    const field = typeof name === "string" ? fieldNamed(name) : undefined;
    return field && ((batch, i) => {
      // A tombstone has no payload.
      const { starts, ends } = batch.payloads;
      if (field.jsonPath && starts[i] === ends[i]) return undefined;
      return msIn(fieldText(field(batch, i)), `${name}`);
    });
  },
);

function msIn(text: string | undefined, name: string): number | undefined {
  if (text === undefined) return undefined;
  const ms = /^\d{1,15}$/.test(text) ? Number(text) : msOf(readTimestamp(text));
  if (ms !== undefined && ms >= 0) return ms;
  throw new ConveyorError(
    Code.InvalidArgument,
    `The part "${name}" must be a time such as "2026-01-31T08:00:00Z", or milliseconds since 1970, found ${
      quote(text)
    }`,
  );
}

/** The field is true for a record that becomes a tombstone. */
export const deleteRule: Option<RecordField | false> = parsed(
  "must be one of message, tombstone",
  (name) =>
    name === "tombstone" ? isDelete : name === "message" ? false : undefined,
  { kind: "choice", names: ["message", "tombstone"] },
);

const isDelete: RecordField = (batch, i) => {
  const start = batch.payloads.starts[i]!, end = batch.payloads.ends[i]!;
  if (start === end) return true;
  const json = readJson(batch, start, end, Number);
  return json === null || removalOf(json) === "delete";
};
