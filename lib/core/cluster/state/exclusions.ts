/**
 * The stages that each router does not run, and what that means for partitions. A source goes to the
 * routers that run all stages of its pipelines. If there is none, it goes to the routers that run the
 * source itself. If there is none either, all routers are candidates.
 */
import type {
  Exclusions,
  PipelineExclusions,
  RouterNode,
} from "../../../../proto/messages/state.ts";
import { hostedName } from "./pipeline_outline.ts";

type Node = Readonly<Pick<RouterNode, "exclusions">>;

/** A lower rank is a better place for a source. */
enum Rank {
  RunsAll,
  RunsSource,
  RunsNoSource,
}

/** The nodes that are the best places for a source, in their order. */
export function fittest<N extends Node>(
  nodes: readonly N[],
  sourceId: string,
): readonly N[] {
  if (!nodes.some(({ exclusions }) => exclusions)) return nodes;
  const ranks = nodes.map(({ exclusions }) =>
    (exclusions && ranksOf(exclusions).get(sourceId)) ?? Rank.RunsAll
  );
  const best = Math.min(...ranks);
  return nodes.filter((_, at) => ranks[at] === best);
}

/** The entry of one pipeline. Undefined if the node runs all of its stages. */
export function exclusionsOf(
  { exclusions }: Node,
  pipelineId: string,
): PipelineExclusions | undefined {
  return exclusions?.pipelines.find((each) => each.pipelineId === pipelineId);
}

/** The node after a report. */
export function withExclusions(
  { exclusions, ...node }: Readonly<RouterNode>,
  reported: readonly PipelineExclusions[],
): RouterNode {
  const latest = new Map(
    [...exclusions?.pipelines ?? [], ...reported].map((
      each,
    ) => [each.pipelineId, each]),
  );
  const pipelines = [...latest.keys()].sort().map((id) => latest.get(id)!)
    .filter(({ stages }) => stages.length > 0);
  return pipelines.length > 0 ? { ...node, exclusions: { pipelines } } : node;
}

/** By source id. The state replaces the object of a node's exclusions at each report. */
const ranks = new WeakMap<Exclusions, ReadonlyMap<string, Rank>>();

function ranksOf(exclusions: Exclusions): ReadonlyMap<string, Rank> {
  const known = ranks.get(exclusions);
  if (known) return known;
  const found = new Map<string, Rank>();
  for (const { pipelineId, stages, sourceIds } of exclusions.pipelines) {
    for (const id of sourceIds) found.set(id, found.get(id) ?? Rank.RunsSource);
    for (const { stageId } of stages) {
      found.set(hostedName(pipelineId, stageId), Rank.RunsNoSource);
    }
  }
  ranks.set(exclusions, found);
  return found;
}
