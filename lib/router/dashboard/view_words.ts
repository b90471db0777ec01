// Pure
/**
 * A frame for a browser without the right to see records. Each text has a class here, by which service_words.ts
 * decides. A text without a class is hidden, and fails the check of types.
 */
import { ownEntry } from "../../base/own_entry.ts";
import { shownText } from "../../core/net/access/service_words.ts";
import type { TextClass } from "../../core/net/access/text_classes.ts";
import type {
  Frame,
  PipelineGraph,
  PipelineRow,
  ProblemRow,
  Trend,
  View,
} from "./types.ts";

type HasText<T> = T extends string ? true
  : T extends readonly (infer Item)[] ? HasText<Item>
  : T extends object ? HasText<T[keyof T]>
  : false;

/** The shape of `T`, with a class in place of each text. A list has the shape of its items. */
type Classes<T> = T extends string ? TextClass
  : T extends readonly (infer Item)[] ? Classes<Item>
  : {
    readonly [K in keyof T as true extends HasText<T[K]> ? K : never]-?:
      Classes<NonNullable<T[K]>>;
  };

type AnyClasses = TextClass | { readonly [field: string]: AnyClasses };

const lags = { unit: "own" } as const;
const trend: Classes<Trend> = { lags };

const pipeline: Classes<PipelineRow> = {
  id: "configured",
  activity: "own",
  severity: "own",
  lags,
};

const graph: Classes<PipelineGraph> = {
  ...pipeline,
  description: "configured",
  buffer: "configured",
  stages: {
    id: "configured",
    type: "own",
    worker: "configured",
    severity: "own",
    lags,
    lagError: "error",
    waitsFor: "own",
    troubles: { reason: "trouble", places: "own" },
    failure: "trouble",
    limits: { reason: "own", places: "own" },
  },
  edges: { from: "configured", to: "configured", condition: "configured" },
  gaps: { stage: "configured", summary: "own" },
};

const views: { readonly [V in View as V["kind"]]: Classes<V> } = {
  overview: {
    kind: "own",
    trend,
    pipelines: { rows: pipeline },
    graphs: graph,
  },
  pipeline: {
    kind: "own",
    graph,
    trend,
    sources: "own",
    mirrors: {
      stageId: "configured",
      tables: { rows: { name: "own", phase: "own", waitsFor: "wait" } },
    },
    history: { change: "own", author: "own" },
  },
  letters: {
    kind: "own",
    groups: { rows: { pipeline: "own", stage: "own", code: "own" } },
  },
  services: {
    kind: "own",
    services: {
      rows: {
        id: "configured",
        name: "configured",
        type: "own",
        address: "configured",
        health: "own",
        message: "filtered",
        stages: { pipeline: "configured", stage: "configured" },
      },
    },
  },
  nodes: {
    kind: "own",
    nodes: { address: "own", role: "own", status: { version: "own" } },
  },
  source: {
    kind: "own",
    id: "own",
    partitions: { resumesAt: "own", cursor: "own", hold: "own" },
  },
  error: { kind: "own", message: "own" },
};

const problem: Classes<ProblemRow> = {
  kind: "own",
  severity: "own",
  pipeline: "own",
  stage: "own",
  service: "configured",
  text: "filtered",
  detail: "filtered",
  advice: "own",
  places: "own",
};

const aroundView: Classes<Omit<Frame, "view">> = {
  warnings: "own",
  problems: { open: { rows: problem }, ended: { rows: problem } },
  missing: { rows: "own" },
};

export function frameWithoutWords(frame: Frame): Frame {
  const classes = { ...aroundView, view: views[frame.view.kind] };
  return shown(frame, classes) as Frame;
}

function shown(value: unknown, classes: AnyClasses | undefined): unknown {
  if (typeof value === "string") {
    return shownText(typeof classes === "string" ? classes : undefined, value);
  }
  if (Array.isArray(value)) return value.map((item) => shown(item, classes));
  if (typeof value !== "object" || value === null) return value;
  const inner = typeof classes === "object" ? classes : {};
  // Most objects are the points of plots, which have no text and need no copy.
  const fields = value as Record<string, unknown>;
  let copy: typeof fields | undefined;
  for (const name in fields) {
    const each = fields[name];
    if (typeof each === "number" || each === null) continue;
    const seen = shown(each, ownEntry(inner, name));
    if (seen !== each) (copy ??= { ...fields })[name] = seen;
  }
  return copy ?? value;
}
