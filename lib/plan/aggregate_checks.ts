/** Finds what could make a sink with `aggregate` count an event twice. */
import { type FieldViolation, quote } from "../base/errors.ts";
import type { KeyOrigins } from "../connector/facts.ts";
import { hostedName } from "../metadata/state/pipeline_outline.ts";
import { pollsBy } from "../records/pipeline/function_settings.ts";
import { stagesBehind } from "./edge_checks.ts";
import { nameOf } from "./edits/effect.ts";
import type { Plan } from "./plan.ts";
import type { PlannedStage } from "./reading.ts";
import { sourcesOf } from "./replace_checks.ts";

const idAdvice =
  'Set "id" in "aggregate" to the parts that identify an event, such as json.id';

export function aggregateFaults(plan: Plan): readonly FieldViolation[] {
  return totalsSinks(plan).flatMap((sink) =>
    sourcesOf(plan, sink).flatMap((source) => {
      const reason = sourceFault(source, sink);
      if (reason === undefined) return [];
      const description = `(${quote(sink.id)}) has "aggregate", but stage ${
        quote(source.id)
      } ${reason}`;
      return [{ field: `stages[${sink.index}]`, description }];
    })
  );
}

export function aggregateWarnings(plan: Plan): string[] {
  return totalsSinks(plan).flatMap((sink) => {
    const { hasId, hasWindow, forgets } = sink.facts.totals!;
    const risks = hasId ? [] : sourcesOf(plan, sink).map(riskOf);
    const growth = "lists each counted event in a ledger, which grows for good";
    return [
      risks.length > 0 &&
      `counts an event twice after ${
        [...new Set(risks)].join(", or ")
      }. ${idAdvice}. If that cannot happen, set "id: idempotency_key"`,
      !forgets &&
      `${growth}. To bound it, set ${
        hasWindow ? '"window.close_after"' : 'a "window" with "close_after"'
      }`,
    ].filter(Boolean).map((text) => `Stage ${nameOf(sink)} ${text}`);
  });
}

/** The origins of the keys that this pipeline brings to the table of a sink. Ledgers store these texts. Undefined if the stage counts no keys. */
export function keyOrigins(plan: Plan, sinkId: string): KeyOrigins | undefined {
  const { config, running } = plan, all = totalsSinks(plan);
  const scope = all.find(({ id }) => id === sinkId)?.facts.keyScope;
  const sinks = all.filter(({ facts }) => facts.keyScope === scope);
  if (scope === undefined) return undefined;
  const sources = sinks.flatMap((sink) => {
    const isExtended = running.pipeline?.sinks
      .some(({ id, extendsKeys }) => id === sink.id && extendsKeys);
    return sourcesOf(plan, sink).map((source) =>
      sourceName(config.id, source) +
      (isExtended ? ` with the own keys of ${sink.id}` : "")
    );
  });
  const buffer = config.buffer ? " with a buffer" : "";
  const edges = config.edges.filter(({ toStage }) =>
    stagesBehind(plan, [toStage]).some((stage) => sinks.includes(stage))
  ).map(({ fromStage, toStage }) =>
    `${hostedName(config.id, fromStage)} -> ${toStage}${buffer}`
  );
  return { sources, edges };
}

function totalsSinks({ stages }: Plan): readonly PlannedStage[] {
  return stages.filter(({ facts }) => facts.totals);
}

function sourceFault(
  { config, facts }: PlannedStage,
  sink: PlannedStage,
): string | undefined {
  if (facts.describes === "tables") {
    return "reads a set of tables. Let it read one query, or the files of one table";
  }
  const renewsKeys = facts.sendsRowsAgain || facts.describes ||
    facts.feedsMirror || pollsBy(config);
  return renewsKeys && !sink.facts.totals!.hasId
    ? `can send an event again under a new idempotency key, so it would count twice. ${idAdvice}`
    : undefined;
}

/** What gives the events of a source new keys, though no pipeline shows it. */
function riskOf({ facts }: PlannedStage): string {
  if (facts.readsFiles) return "an edit or a copy of its file";
  if (facts.listens) return "a retry of a request that has no id";
  return facts.holdsLog
    ? "a failover of its database"
    : "its producer has sent it again under a new idempotency key";
}

function sourceName(
  pipelineId: string,
  { id, config, facts }: PlannedStage,
): string {
  if (facts.keysFrom === "content") return config.connector!.name;
  return config.serviceSelector?.serviceName || hostedName(pipelineId, id);
}
