/**
 * Finds pairs of a source and a sink that cannot work. A condition, a routing rule or a stage between
 * them can make such a pair work. So only a plain edge is refused, and other paths get a warning.
 */
import {
  type ConnectorConfig,
  StageType,
} from "../../../../proto/messages/router.ts";
import type { FieldViolation } from "../../../base/errors.ts";
import type { Facts } from "../../../connectors/shared/contract/facts.ts";
import type { Plan } from "../plan.ts";
import type { PlannedStage } from "../reading.ts";

interface Verdict {
  readonly description: string;
  readonly isCertain: boolean;
}

type Finding = Verdict & { readonly sink: PlannedStage };

export function edgeFaults(plan: Plan): readonly FieldViolation[] {
  return findingsOf(plan).filter(({ isCertain }) => isCertain).map((
    { sink, description },
  ) => ({ field: `stages[${sink.index}].connector`, description }));
}

export function edgeWarnings(plan: Plan): readonly string[] {
  return findingsOf(plan).filter(({ isCertain }) => !isCertain)
    .map(({ sink, description }) => `Stage "${sink.id}" ${description}`);
}

/** The sinks that get every record of a stage, and have its connector. Only their server can show some loops. */
export function ownSinks(
  plan: Plan,
  stageId: string,
): readonly ConnectorConfig[] {
  const from = plan.stages.find(({ id }) => id === stageId);
  if (from === undefined) return [];
  const { plain } = nextOf(plan, from);
  return plan.stages.flatMap((to) =>
    to.config.stageType === StageType.Sink && plain.has(to.id) &&
      hasSameConnector(from, to)
      ? to.config.connector ?? []
      : []
  );
}

/** The stages that the edges lead to from `starts`, and these themselves. */
export function stagesBehind(
  { config, stages }: Plan,
  starts: readonly string[],
): readonly PlannedStage[] {
  const edgesFrom = Map.groupBy(config.edges, ({ fromStage }) => fromStage);
  const reached = new Set(starts);
  for (const id of reached) {
    for (const { toStage } of edgesFrom.get(id) ?? []) reached.add(toStage);
  }
  return stages.filter(({ id }) => reached.has(id));
}

function findingsOf(plan: Plan): Finding[] {
  const sources = plan.stages.filter(({ facts }) => facts.gives || facts.reads);
  return sources.flatMap((source) => {
    const { all, plain } = nextOf(plan, source);
    return stagesBehind(plan, [source.id]).flatMap((sink) => {
      const isPlain = plain.has(sink.id);
      const found = all.has(sink.id) && misfitOf(source, sink.facts) ||
        loopOf(source, sink, isPlain);
      return found
        ? [{ ...found, sink, isCertain: found.isCertain && isPlain }]
        : [];
    });
  });
}

/** The ids at the ends of a stage's edges. The `plain` ones get every record. */
function nextOf(plan: Plan, { id, config }: PlannedStage) {
  const edges = plan.config.edges.filter(({ fromStage }) => fromStage === id);
  const plain = edges.filter(({ condition }) =>
    !condition && config.routingRules.length === 0
  );
  return {
    all: new Set(edges.map(({ toStage }) => toStage)),
    plain: new Set(plain.map(({ toStage }) => toStage)),
  };
}

function hasSameConnector(a: PlannedStage, b: PlannedStage): boolean {
  return a.config.connector?.name === b.config.connector?.name;
}

function loopOf(
  source: PlannedStage,
  sink: PlannedStage,
  isPlain: boolean,
): Verdict | undefined {
  const { reads } = source.facts, { writes } = sink.facts;
  const loop = reads && writes && hasSameConnector(source, sink) &&
    reads.servers.some((server) => writes.servers.includes(server)) &&
    reads.loopWith(writes);
  if (!loop) return undefined;
  const isCertain = loop.isCertain && isPlain;
  const description = isCertain
    ? `writes into its own source "${source.id}", so each record would come back without end`
    : `may write into its own source "${source.id}", so records can come back in a loop`;
  return { description: `${description}: ${loop.wayOut}`, isCertain };
}

/** Checks that the sink can take the source's payloads. */
function misfitOf(
  { id, facts: { gives } }: PlannedStage,
  { needsJson, needsProtocol }: Facts,
): Verdict | undefined {
  const wayOut = "put a transform between them";
  const misfit = (needs: string, found: string, isCertain = false) => ({
    description: `needs ${needs}, but the source "${id}" ${found}`,
    isCertain,
  });
  if (typeof gives === "object") {
    const found = `gives ${gives.protocol}: ${gives.wayOut}`;
    return needsJson ? misfit("JSON", found, true) : undefined;
  }
  if (gives && needsProtocol) {
    return misfit(needsProtocol, `can give other JSON or text: ${wayOut}`);
  }
  const found =
    `gives plain text, and other text becomes a dead letter: ${wayOut}, or change the format`;
  return gives === "text" && needsJson ? misfit("JSON", found) : undefined;
}
