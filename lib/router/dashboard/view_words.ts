// Pure
/** A view for a browser without the right to see records. service_words.ts has the rule. */
import {
  errorWithoutWords,
  troubleWithoutWords,
  waitWithoutWords,
} from "../../core/net/access/service_words.ts";
import type { MirrorRow, PipelineGraph, View } from "./types.ts";

/** The view of services mixes errors with other texts, so it leaves out the words itself. */
export function viewWithoutWords(view: View): View {
  switch (view.kind) {
    case "overview":
      return { ...view, graphs: view.graphs.map(graphWithoutWords) };
    case "pipeline":
      return {
        ...view,
        graph: graphWithoutWords(view.graph),
        mirrors: view.mirrors.map(mirrorWithoutWords),
      };
    default:
      return view;
  }
}

function graphWithoutWords(graph: PipelineGraph): PipelineGraph {
  const stages = graph.stages.map((stage) => ({
    ...stage,
    lagError: errorWithoutWords(stage.lagError),
    troubles: stage.troubles.map(({ reason, places }) => ({
      reason: troubleWithoutWords(reason),
      places,
    })),
  }));
  return { ...graph, stages };
}

function mirrorWithoutWords(mirror: MirrorRow): MirrorRow {
  const rows = mirror.tables.rows.map((table) => ({
    ...table,
    waitsFor: waitWithoutWords(table.waitsFor),
  }));
  return { ...mirror, tables: { ...mirror.tables, rows } };
}
