/** Names of folders and indexes that contain the time of a record: `logs-{{date}}`. */
import { Code, ConveyorError } from "../../base/errors.ts";
import { msOf } from "../../base/wire_time.ts";
import type { BatchView } from "../../data/batch_view.ts";
import { type Option, text } from "../option.ts";

export const timePlaceholder = /\{\{(date|hour)\}\}/g;

/** `holds` gets the name with a digit for each placeholder. The caller fills in the `other` ones. */
export function datedName(
  rule: string,
  holds: (name: string) => boolean,
  other: readonly string[] = [],
): Option<string> {
  return text(`${rule}; the placeholders are {{date}} and {{hour}}`, (text) => {
    const name = other.reduce(
      (name, each) => name.replaceAll(`{{${each}}}`, "0"),
      text.replace(timePlaceholder, "0"),
    );
    return !name.includes("{{") && holds(name);
  });
}

const hourMs = 3_600_000;

/** Returns the name of each record, with the time of its event in UTC, or else of its ingestion. */
export function namesFor(
  template: string,
): (batch: BatchView, i: number) => string {
  if (!template.includes("{{")) return () => template;
  let last = { hour: NaN, name: "" };
  return (batch, i) => {
    const ms = msOf(batch.eventTime(i) ?? batch.ingestionTime(i)) ?? 0;
    const hour = Math.floor(Math.trunc(ms) / hourMs);
    if (hour !== last.hour) last = { hour, name: nameAt(template, ms) };
    return last.name;
  };
}

function nameAt(template: string, ms: number): string {
  const time = new Date(ms).toJSON();
  if (!/^\d/.test(time)) {
    throw new ConveyorError(
      Code.InvalidArgument,
      `The event time must be in the years 0 to 9999, found ${ms} ms`,
    );
  }
  return template.replace(
    timePlaceholder,
    (_, part) => part === "date" ? time.slice(0, 10) : time.slice(11, 13),
  );
}
