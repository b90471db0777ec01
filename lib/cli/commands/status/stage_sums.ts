/** Adds the rows that the routers and the sidecars have for one stage. */
import type { Form } from "../../../../clients/forms/write_form.ts";
import { fieldAt } from "../../output.ts";

const counts = [
  "records_processed",
  "records_buffered",
  "records_filtered",
  "records_dead_lettered",
  "records_missed",
  "records_skipped",
  "records_repeated",
  "records_per_second",
  "dead_letters",
  "errors",
];

/** One row for each stage, in the order of the first router. */
export function stageSums(forms: readonly Form[]): Form[] {
  const byStage = Map.groupBy(
    forms,
    (form) =>
      JSON.stringify([fieldAt(form, "pipeline_id"), fieldAt(form, "stage_id")]),
  );
  return Array.from(byStage.values(), sumOf);
}

/** Each router reports the lag and the gaps of the whole cluster, so those of the first row stay. */
function sumOf(rows: readonly Form[]): Form {
  const number = (row: Form, name: string) => Number(fieldAt(row, name) ?? 0);
  const total = (name: string) =>
    rows.reduce<number>((sum, row) => sum + number(row, name), 0);
  const texts = (name: string) =>
    [...new Set(rows.map((row) => fieldAt(row, name)))].filter(Boolean).join(
      "; ",
    );
  const processed = total("records_processed");
  const latencyMs = rows.reduce<number>(
    (sum, row) =>
      sum + number(row, "avg_latency_ms") * number(row, "records_processed"),
    0,
  );
  return Object.assign({}, ...rows.toReversed(), {
    ...Object.fromEntries(counts.map((name) => [name, total(name)])),
    ...processed > 0 && { avg_latency_ms: latencyMs / processed },
    oldest_ms: Math.max(...rows.map((row) => number(row, "oldest_ms"))),
    trouble: texts("trouble"),
    advice: texts("advice"),
  });
}
