/**
 * Lays out the graph of a pipeline with dagre. The browser cannot do this, because the router may
 * lack the permission to read and serve the files of the library.
 */
import { nextTurn } from "../../base/pause.ts";
import type { EdgeRow, Layout, Position } from "./types.ts";

/** A pipeline with more edges is shown as a table only, as its layout would hold the event loop. */
export const drawnEdgesMax = 64;
/** A wider graph is drawn downwards, if that makes it narrower. Six stages in a row fit. */
const graphPixelsMax = 1_750;

const box = { width: 204, height: 112 };
const label = { width: 52, height: 20, labelpos: "c" };
const text = { width: 128, height: 32 };
/** The distance from the middle of a line to the text of its condition. */
const textGap = 12;
/** The room for a round corner. */
const corner = 12;

/**
 * The room of a condition, for each direction. All lines run straight for `reach` before and after its middle, so
 * that none crosses the text. `lineX` and `textX` are measured from that middle.
 */
const rooms = {
  across: {
    axis: "x",
    width: 152,
    height: 88,
    reach: 64,
    lineX: 0,
    textX: -64,
  },
  down: {
    axis: "y",
    width: 168,
    height: 112,
    reach: 44,
    lineX: -56,
    textX: -44,
  },
} as const;

type Room = typeof rooms[keyof typeof rooms];

/** An edge as the library has placed it. Its own position is that of its label. */
interface Placed extends Position {
  readonly points: readonly Position[];
  readonly isConditional: boolean;
}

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
  const { Graph, layout } = await import("@dagrejs/dagre");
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
  const room = isDownwards ? rooms.down : rooms.across;
  for (const id of stageIds) graph.setNode(nodeOf(id), { ...size });
  for (const { from, to, isConditional } of edges) {
    graph.setEdge(nodeOf(from), nodeOf(to), {
      ...label,
      ...isConditional && { width: room.width, height: room.height },
      isConditional,
    });
  }
  layout(graph);
  const { width, height } = graph.graph();
  // A line that left a stage at its side could cross a text beside that stage.
  const port = (id: string, near: Position, side: 1 | -1): Position => {
    const { x, y } = graph.node(nodeOf(id));
    return isDownwards
      ? { x: within(near.x, x, size.width), y: y + side * size.height / 2 }
      : { x: x + side * size.width / 2, y: within(near.y, y, size.height) };
  };
  const placed = edges.map(({ from, to }): Placed => {
    const { points, ...edge }: Placed = graph.edge(nodeOf(from), nodeOf(to));
    const start = port(from, points[0]!, 1), end = port(to, points.at(-1)!, -1);
    return { ...edge, points: points.with(0, start).with(-1, end) };
  });
  return {
    width,
    height,
    boxes: stageIds.map((id) => {
      const { x, y } = graph.node(nodeOf(id));
      return { x: x - size.width / 2, y: y - size.height / 2, ...size };
    }),
    lines: linesOf(placed, room),
  };
}

function linesOf(edges: readonly Placed[], room: Room): Layout["lines"] {
  const { axis, reach, lineX, textX } = room;
  const ranksWithText = new Set(
    edges.filter((edge) => edge.isConditional).map((edge) => edge[axis]),
  );
  // The page rounds each corner up to halfway to the next point.
  const steps = [-reach - corner, -reach, reach, reach + corner];
  const straightened = (point: Position): Position[] =>
    ranksWithText.has(point[axis])
      ? steps.map((step) => ({ ...point, [axis]: point[axis] + step }))
      : [point];
  return edges.map(({ x, y, points, isConditional }) => {
    const label = { x: isConditional ? x + lineX : x, y };
    // A short line that was straight moves as a whole.
    const moves = (point: Position): boolean =>
      point.x === x && (point.y === y || points.length === 3);
    return {
      label: pixel(label),
      points: points.map((point) =>
        moves(point) ? { ...point, x: label.x } : point
      )
        .flatMap(straightened).map(pixel),
      ...isConditional &&
        { condition: { ...pixel({ x: x + textX, y: y + textGap }), ...text } },
    };
  });
}

/** The nearest value on a side of this length, apart from its corners. */
function within(value: number, middle: number, length: number): number {
  const half = length / 2 - corner;
  return Math.min(Math.max(value, middle - half), middle + half);
}

function pixel({ x, y }: Position): Position {
  return { x: Math.round(x), y: Math.round(y) };
}
