/** Writes the lag of a source, the age of a record and the fill of a buffer for `status`. */
import type { Form } from "../../../../clients/forms/write_form.ts";
import { writeTimestamp } from "../../../../proto/time_text.ts";
import type { PipelineDescription } from "../../../pipelines/apply/admin_client.ts";
import { fieldAt } from "../../output.ts";

const sizes = ["KiB", "MiB", "GiB", "TiB"];

/** Empty if the stage has no lag. */
export function lagText(form: Form): string {
  const unit = fieldAt(form, "lag.unit");
  const amount = Number(fieldAt(form, "lag.amount"));
  if (!unit) return fieldAt(form, "lag.error") ? "unknown" : "";
  const text = unit === "bytes" ? sizeText(amount) : `${amount} ${unit}`;
  return fieldAt(form, "lag.error") ? `at least ${text}` : text;
}

/** The records of a source include those at its server. Empty if no record waits. */
export function oldestText(form: Form): string {
  const [ms, lagMs, waiting] = ["oldest_ms", "lag.age_ms", "records_buffered"]
    .map((path) => Number(fieldAt(form, path) ?? 0));
  if (ms! + lagMs! + waiting! === 0) return "";
  return ageText(Math.max(ms!, lagMs!));
}

/** A line about the buffer of a pipeline, if that has figures. */
export function bufferTexts({ config, status }: PipelineDescription): string[] {
  const fill = Object.values(status.lags).find((lag) => lag.buffer)?.buffer;
  if (!fill) return [];
  const [held, capacity, waiting] = [
    fill.bytes,
    fill.capacityBytes,
    fill.waitingBytes,
  ]
    .map((bytes) => sizeText(Number(bytes)));
  const contents = fill.oldestAt
    ? `${held} of ${capacity}, of which ${waiting} wait. It reaches back to ${
      writeTimestamp(fill.oldestAt)
    }`
    : `nothing, and has room for ${capacity}`;
  return [`The buffer of ${config.id} holds ${contents}`];
}

export function ageText(ms: number): string {
  const seconds = Math.floor(ms / 1_000);
  if (seconds < 120) return `${seconds} s`;
  if (seconds < 7_200) return `${Math.floor(seconds / 60)} min`;
  return `${Math.floor(seconds / 3_600)} h`;
}

export function sizeText(bytes: number): string {
  const at = sizes.findLastIndex((_, at) => bytes >= 1_024 ** (at + 1));
  return at < 0
    ? `${bytes} bytes`
    : `${(bytes / 1_024 ** (at + 1)).toFixed(1)} ${sizes[at]}`;
}
