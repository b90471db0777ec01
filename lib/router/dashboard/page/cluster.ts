/** The views of services, of nodes, and of the offsets of one source. */
import type {
  NodesView,
  ServiceRow,
  ServicesView,
  SourceView,
  StageLink,
} from "../types.ts";
import { type Child, h } from "./dom.ts";
import { ago, causeFirst, count, duration, rate, size } from "./format.ts";
import { searchField } from "./search.ts";
import {
  badge,
  empty,
  heading,
  link,
  pageLinks,
  table,
  type Tone,
} from "./widgets.ts";

const tones: Readonly<Record<string, Tone>> = {
  healthy: "good",
  flowing: "good",
  idle: "calm",
  "in trouble": "bad",
  missing: "bad",
  unhealthy: "bad",
  "lease expired": "bad",
};

export function servicesView({ services }: ServicesView, nowMs: number): Child {
  return [
    heading(
      "Services",
      badge("calm", count(services.total)),
      searchField("find", "Find a service"),
    ),
    services.total === 0 ? empty("No service was found.") : table(
      services.rows,
      (row) => [row.type, row.name, row.id, row.address],
      [
        ["Service", (row) => h("b", {}, row.name)],
        ["Instance", (row) => row.id || "–"],
        ["Type", (row) => row.type],
        ["Address", (row) => row.address || "–"],
        [
          "Health",
          (
            { health, message },
          ) => [
            badge(tones[health] ?? "warn", health),
            ` ${causeFirst(message)}`,
          ],
        ],
        ["Rate", ({ calls }) => calls ? rate(calls.rate) : "–", "number"],
        ["Errors", ({ calls }) => calls ? count(calls.errors) : "–", "number"],
        ["Heartbeat", (row) => ago(row.heardAtMs, nowMs)],
        ["Lease", (row) => lease(row, nowMs)],
        [
          "Stages",
          ({ stages }) => stages.length > 0 ? stages.map(stageLink) : "–",
        ],
      ],
    ),
    pageLinks(services),
    services.total > 0 &&
    h(
      "p.dim",
      {},
      "Rate and errors are those of all instances of a service together.",
    ),
  ];
}

function stageLink({ pipeline, stage, waits }: StageLink): Element {
  const to = link(
    { view: "pipeline", pipeline, stage },
    pipeline,
    stage && ` / ${stage}`,
  );
  return h("div.use", {}, to, waits && [" ", badge("warn", "waits")]);
}

function lease({ leaseMs, heardAtMs }: ServiceRow, nowMs: number): Child {
  if (heardAtMs === undefined) return duration(leaseMs || null);
  const leftMs = Math.max(0, Math.min(leaseMs, heardAtMs + leaseMs - nowMs));
  return [
    h("meter", {
      max: leaseMs,
      low: leaseMs / 3,
      optimum: leaseMs,
      value: leftMs,
      "aria-label": "Time left",
    }),
    ` ${duration(leftMs)} of ${duration(leaseMs)}`,
  ];
}

export function nodesView({ nodes }: NodesView): Child {
  return [
    heading("Nodes", badge("calm", count(nodes.length))),
    table(nodes, (row) => row.id, [
      ["Node", ({ id }) => h("b", {}, `Router ${id}`)],
      [
        "Role",
        ({ role }) =>
          role ? badge(role === "leader" ? "good" : "calm", role) : "–",
      ],
      ["State", ({ status }) => status ? "up" : badge("bad", "no report")],
      ["Address", ({ address }) => address || "–"],
      ["Version", ({ status }) => status?.version ?? "–"],
      [
        "CPU",
        ({ status }) =>
          status?.cores === undefined
            ? "–"
            : `${Math.round(status.cores * 100)}%`,
        "number",
      ],
      [
        "Memory",
        ({ status }) => status?.memoryBytes ? size(status.memoryBytes) : "–",
        "number",
      ],
      ["Term", ({ status }) => status ? count(status.term) : "–", "number"],
      [
        "Applied",
        ({ status }) => status ? count(status.applied) : "–",
        "number",
      ],
      ["Lag", ({ status }) => status ? count(status.lag) : "–", "number"],
    ]),
    h(
      "p.dim",
      {},
      "A CPU use of 100% is one core. Lag counts the log entries that a router has not applied yet.",
    ),
  ];
}

export function sourceView(
  { id, partitions, next }: SourceView,
  nowMs: number,
): Child {
  return [
    heading(
      `Source ${id}`,
      searchField("partition", "From partition", "\\d{1,10}"),
    ),
    partitions.length === 0
      ? empty("No committed offset was found.")
      : table(partitions, (row) => row.partition, [
        ["Partition", (row) => `${row.partition}`],
        ["Resumes at", (row) => row.cursor || row.resumesAt || "–", "number"],
        ["Committed", (row) => ago(row.committedAtMs, nowMs), "number"],
        [
          "Held by refused records",
          ({ hold }) => hold ? badge("warn", hold) : "–",
          "number",
        ],
      ]),
    next !== undefined &&
    link(
      { view: "source", source: id, partition: `${next}` },
      "Next partitions",
    ),
  ];
}
