/** The metrics of the flow, under the names that a scraper sees. */
import type { Flow } from "./flow.ts";
import { stageHistogramsMax } from "../../limits.ts";
import type { FlowCounters } from "../counters.ts";
import type { StageReport } from "./flow_report.ts";
import { type Metric, type Sample, single } from "../../monitoring/sample.ts";

const totals: readonly (readonly [
  name: string,
  help: string,
  counter: Exclude<keyof FlowCounters, "latency" | "untaken">,
])[] = [
  ["accepted", "Records acked as accepted.", "accepted"],
  ["duplicate", "Records acked as duplicates.", "duplicates"],
  ["rejected", "Records rejected.", "rejected"],
  ["never_taken", "Rejected records that can never be taken.", "neverTaken"],
  ["joined", "Records that arrived again while in flight.", "joined"],
  ["filtered", "Records that a stage filtered.", "filtered"],
  ["unrouted", "Records that no edge or rule matched.", "unrouted"],
  ["dropped", "Records dropped by their stage.", "dropped"],
  ["dead_lettered", "Records that became dead letters.", "deadLettered"],
  ["abandoned", "Records whose pipeline was removed.", "abandoned"],
];

const stageMetrics: readonly (readonly [
  name: string,
  kind: Metric["kind"],
  help: string,
  value: (stage: StageReport) => number,
])[] = [
  [
    "records_total",
    "counter",
    "Records that a stage has processed.",
    ({ processed }) => processed,
  ],
  [
    "errors_total",
    "counter",
    "Attempts that failed.",
    ({ errors }) => errors,
  ],
  [
    "dead_letters_total",
    "counter",
    "Records of a stage that became dead letters.",
    ({ deadLettered }) => deadLettered,
  ],
  [
    "dropped_total",
    "counter",
    "Records that a stage dropped.",
    ({ dropped }) => dropped,
  ],
  [
    "lookup_misses_total",
    "counter",
    "Records that a lookup passed on or dropped because it found nothing.",
    ({ missed }) => missed,
  ],
  [
    "repeated_total",
    "counter",
    "Records that a stage sent again although its target may have them: after a call without an answer, or in a repair.",
    ({ repeated }) => repeated,
  ],
  [
    "waiting_records",
    "gauge",
    "Records that wait at a stage or are in flight.",
    ({ buffered }) => buffered,
  ],
  [
    "oldest_record_seconds",
    "gauge",
    "Time since the oldest record at a stage arrived.",
    ({ oldestMs }) => Math.round(oldestMs) / 1_000,
  ],
  [
    "limiting",
    "gauge",
    "1 if a stage works, and limits the speed of its pipeline.",
    ({ limit }) => limit ? 1 : 0,
  ],
  [
    "held_back",
    "gauge",
    "1 if the records of a stage wait only for a later stage or a router.",
    ({ isHeldBack }) => isHeldBack ? 1 : 0,
  ],
];

/** Reads the current value of every metric. `backlog` is what the ports of sources hold for the flow. */
export function* flowMetrics(
  flow: Flow,
  backlog = { records: 0, bytes: 0 },
): Generator<Metric, void, void> {
  const { inFlight } = flow, { partitions } = inFlight;
  const records = inFlight.records + backlog.records;
  const bytes = inFlight.bytes + backlog.bytes;
  yield gauge("records_under_way", "Records that are not settled.", records);
  yield gauge("bytes_under_way", "Bytes of unsettled records.", bytes);
  yield gauge(
    "partitions",
    "Partitions of sources with duplicate detection.",
    partitions,
  );
  for (const [name, help, counter] of totals) {
    yield single(
      `conveyor_records_${name}_total`,
      "counter",
      help,
      flow.counters[counter],
    );
  }
  const stages = flow.pipelineIds.flatMap((pipeline) =>
    Array.from(
      flow.report(pipeline)?.stages ?? [],
      ([stage, report]) => ({ labels: { pipeline, stage }, report }),
    )
  );
  for (const [name, kind, help, value] of stageMetrics) {
    yield {
      name: `conveyor_stage_${name}`,
      kind,
      help,
      samples: stages.map(({ labels, report }) => ({
        labels,
        value: value(report),
      })),
    };
  }
  const measured = stages.filter(({ report }) =>
    report.latency.counts.length > 0
  ).slice(0, stageHistogramsMax);
  const latencies = (ofSources: boolean) =>
    measured.filter(({ report }) => report.isSource === ofSources)
      .flatMap(({ labels, report }) => report.latency.samples(labels));
  yield latency(
    "record",
    "Time from the arrival of a record to its settlement.",
    flow.counters.latency.samples(),
  );
  yield latency(
    "pipeline",
    "Time from arrival to settlement, by the source stage that took the record.",
    latencies(true),
  );
  yield latency(
    "stage",
    "Duration of the call in which a stage processed a record.",
    latencies(false),
  );
}

function latency(of: string, help: string, samples: readonly Sample[]): Metric {
  const name = `conveyor_${of}_latency_seconds`;
  return { name, kind: "histogram", help, samples };
}

function gauge(name: string, help: string, value: number): Metric {
  return single(`conveyor_${name}`, "gauge", help, value);
}
