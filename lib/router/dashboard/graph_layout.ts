/**
 * Lays out the graph of a pipeline with dagre. The browser cannot do this, because the router may
 * lack the permission to read and serve the files of the library.
 */
import { Graph, layout } from "@dagrejs/dagre";
import { nextTurn } from "../../base/pause.ts";
import { drawnEdgesMax, graphPixelsMax } from "./limits.ts";
import type { EdgeRow, Layout, Position } from "./types.ts";

const box = { width: 204, height: 112 };
const label = { width: 52, height: 20, labelpos: "c" };
/** The rate is in the middle, and the text of the condition below it. */
const conditionLabel = { ...label, width: 132, height: 88 };

/** Records flow from left to right, or downwards if there is no room. Undefined if the graph is too large. */
export async function layoutOf(
  stageIds: readonly string[],
  edges: readonly Pick<EdgeRow, "from" | "to" | "isConditional">[],
  isNarrow: boolean,
): Promise<Layout | undefined> {
  if (edges.length > drawnEdgesMax) return undefined;
  const across = isNarrow ? undefined : await arrange(stageIds, edges, false);
  if (across && across.width <= graphPixelsMax) return across;
  const downwards = await arrange(stageIds, edges, true);
  return across && across.width < downwards.width ? across : downwards;
}

async function arrange(
  stageIds: readonly string[],
  edges: readonly Pick<EdgeRow, "from" | "to" | "isConditional">[],
  isDownwards: boolean,
): Promise<Layout> {
  // Other work runs between the layouts of an overview.
  await nextTurn();
  const graph = new Graph();
  graph.setGraph({
    rankdir: isDownwards ? "TB" : "LR",
    nodesep: isDownwards ? 8 : 22,
    ranksep: 48,
    marginx: 2,
    marginy: 4,
  });
  // The library keeps nodes in plain objects, in which an id like "constructor" is taken.
  const nodeOf = (id: string): string => `${stageIds.indexOf(id)}`;
  const size = isDownwards ? { ...box, width: 168 } : box;
  for (const id of stageIds) graph.setNode(nodeOf(id), { ...size });
  for (const { from, to, isConditional } of edges) {
    graph.setEdge(nodeOf(from), nodeOf(to), {
      ...isConditional ? conditionLabel : label,
    });
  }
  layout(graph);
  const { width, height } = graph.graph();
  return {
    width,
    height,
    boxes: stageIds.map((id) => {
      const { x, y } = graph.node(nodeOf(id));
      return { x: x - size.width / 2, y: y - size.height / 2, ...size };
    }),
    lines: edges.map(({ from, to }) => {
      const edge = graph.edge(nodeOf(from), nodeOf(to));
      return { label: pixel(edge), points: edge.points.map(pixel) };
    }),
  };
}

function pixel({ x, y }: Position): Position {
  return { x: Math.round(x), y: Math.round(y) };
}
