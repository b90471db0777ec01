/** Checks the sinks with `aggregate`, and finds the origins of the keys that they count. */
import { type FieldViolation, quote } from "../../../base/errors.ts";
import type { KeyOrigins } from "../../../connectors/shared/contract/facts.ts";
import { hostedName } from "../../../core/cluster/state/pipeline_outline.ts";
import { stagesBehind } from "./edge_checks.ts";
import { nameOf } from "../edits/effect.ts";
import type { Plan } from "../plan.ts";
import type { PlannedStage } from "../reading.ts";
import { sourcesOf } from "./replace_checks.ts";

export function aggregateFaults(plan: Plan): readonly FieldViolation[] {
  return totalsSinks(plan).flatMap((sink) =>
    sourcesOf(plan, sink).filter(({ facts }) => facts.describes === "tables")
      .map((source) => ({
        field: `stages[${sink.index}]`,
        description: `(${quote(sink.id)}) has "aggregate", but stage ${
          quote(source.id)
        } reads a set of tables. Let it read one query, or the files of one table`,
      }))
  );
}

export function aggregateWarnings(plan: Plan): string[] {
  return totalsSinks(plan).filter(({ facts }) => !facts.totals!.forgets)
    .map((sink) =>
      `Stage ${
        nameOf(sink)
      } lists each counted event in a ledger, which grows for good. To bound it, set ${
        sink.facts.totals!.hasWindow
          ? '"window.close_after"'
          : 'a "window" with "close_after"'
      }`
    );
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

function sourceName(
  pipelineId: string,
  { id, config, facts }: PlannedStage,
): string {
  if (facts.keysFrom === "content") return config.connector!.name;
  return config.serviceSelector?.serviceName || hostedName(pipelineId, id);
}
