/** Names of folders and indexes that contain the time of a record: `logs-{{date}}`. */
import type { Record } from "../../../proto/messages/common.ts";
import { Code, ConveyorError } from "../../base/errors.ts";
import { msOf } from "../../base/wire_time.ts";
import { type Option, text } from "../option.ts";

export const timePlaceholder = /\{\{(date|hour)\}\}/g;

/** `holds` gets the name with a digit for each placeholder. */
export function datedName(
  rule: string,
  holds: (name: string) => boolean,
): Option<string> {
  return text(`${rule}; the placeholders are {{date}} and {{hour}}`, (text) => {
    const name = text.replace(timePlaceholder, "0");
    return !name.includes("{{") && holds(name);
  });
}

/** Fills in the time of the event in UTC, or else the time of ingestion. */
export function nameFor(template: string, record: Record): string {
  return template.replace(timePlaceholder, (_, part) => {
    const ms = msOf(record.eventTime ?? record.ingestionTime) ?? 0;
    const time = new Date(ms).toJSON();
    if (!/^\d/.test(time)) {
      throw new ConveyorError(
        Code.InvalidArgument,
        `The event time must be in the years 0 to 9999, found ${ms} ms`,
      );
    }
    return part === "date" ? time.slice(0, 10) : time.slice(11, 13);
  });
}
