/** The files of the team's pipelines. */
import { on } from "../fixtures/routers/chains.ts";
import type { Books } from "./books.ts";

/** The pipelines that the team edits. Their ids begin with these words. */
export const editedKinds = ["changes", "lines", "hooks"] as const;
export type Kind = typeof editedKinds[number];

interface Name {
  readonly id: string;
  readonly was?: string;
}

export interface Names {
  readonly pipeline: Name;
  readonly source: Name;
  readonly sink: Name;
}

interface Line {
  readonly stages: readonly Name[];
  readonly edges: readonly string[];
}

export function editedPipeline(
  kind: Kind,
  { pipeline, source, sink }: Names,
  books: Books,
): Line & Name & { readonly enabled: true } {
  const reader = {
    changes: on("postgres", { url: books.database.url, tables: ["orders"] }),
    lines: on("file", { path: "lines.jsonl", follow: true }),
    hooks: on("http", { listen: "${env:HOOKS}" }),
  }[kind];
  const field = kind === "changes" ? "json.after.payload" : "json.payload";
  return {
    ...pipeline,
    enabled: true,
    stages: [{ ...source, ...reader }, { ...sink, ...books.sink(field) }],
    edges: [`${source.id} -> ${sink.id}`],
  };
}

/** Adds a second sink to an edited pipeline. A mask comes before both sinks, so waiting records start again. */
export function withLedger(line: Line, url: string, hasMask = false): object {
  const [source, sink] = line.stages.map(({ id }) => id);
  const mask = { id: "mask", function: "export default (record) => record" };
  const fork = hasMask ? mask.id : source;
  return {
    ...line,
    stages: [
      ...line.stages,
      { id: "ledger", sink: { url } },
      ...hasMask ? [mask] : [],
    ],
    edges: [
      ...hasMask ? [`${source} -> mask`] : [],
      `${fork} -> ${sink}`,
      `${fork} -> ledger`,
    ],
  };
}

export function firstPipelines(books: Books): object[] {
  const pushed = (id: string, sink: object) => ({
    id,
    enabled: true,
    stages: [{ id: "in", source: id }, { id: "out", ...sink }],
    edges: ["in -> out"],
  });
  const stages = { source: { id: "in" }, sink: { id: "out" } };
  return [
    ...["fresh", "log", "numbered"]
      .map((id) => pushed(id, books.sink("json.payload"))),
    ...["pod-fresh", "pod-numbered"].map((id) => pushed(id, { sink: "store" })),
    ...editedKinds
      .map((id) => editedPipeline(id, { pipeline: { id }, ...stages }, books)),
  ];
}
