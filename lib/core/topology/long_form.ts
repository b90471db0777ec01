/**
 * Expands the short forms of a pipeline: chains of edges, and stages without `stage_type`.
 * Routers store the long form.
 */
import {
  type Edge,
  type PipelineConfig,
  type Stage,
  StageType,
} from "../../../proto/messages/router.ts";
import type { FieldViolation } from "../../base/errors.ts";
import { Faults } from "./faults.ts";
import { pollsBy } from "./function_settings.ts";

export interface LongForm {
  readonly config: PipelineConfig;
  /** Short forms that contradict other fields. */
  readonly faults: readonly FieldViolation[];
  /** Moves a fault of `config` to the place that the user wrote. */
  readonly writtenAt: (fault: FieldViolation) => FieldViolation;
}

const typeOf = {
  source: StageType.Source,
  transform: StageType.Transform,
  lookupService: StageType.Lookup,
  sink: StageType.Sink,
} as const;

export function longForm(written: PipelineConfig): LongForm {
  const chains = withoutRepeats(written.edges.map(edgesOf));
  const origins = chains.flatMap((chain, at) => chain.map(() => at));
  const edges = chains.flat();
  const targets = new Set(edges.map(({ toStage }) => toStage));
  const faults = new Faults();
  const stages = written.stages.map((stage, at) =>
    longStage(stage, targets.has(stage.id), `stages[${at}]`, faults)
  );
  return {
    config: { ...written, stages, edges },
    faults: faults.list(),
    writtenAt: ({ field, description }) => ({
      field: writtenField(field, written, origins),
      description,
    }),
  };
}

/** `origins` has the index of the written edge for each long one. */
function writtenField(
  field: string,
  { edges, stages }: PipelineConfig,
  origins: readonly number[],
): string {
  return field.replace(/^edges\[(\d+)\](\.\w+_stage)?/, (_, at, end = "") => {
    const origin = origins[at]!;
    return `edges[${origin}]${isChain(edges[origin]!) ? "" : end}`;
  }).replace(
    /(?<=^stages\[(\d+)\]\.)service_selector\.service_name/,
    (long, at) => kindOf(stages[at]!)?.replace("Service", "") ?? long,
  );
}

function kindOf(stage: Stage): keyof typeof typeOf | undefined {
  return (Object.keys(typeOf) as (keyof typeof typeOf)[]).find((kind) =>
    stage[kind] !== undefined
  );
}

function isChain({ fromStage, toStage }: Edge): boolean {
  return toStage === "" && fromStage.includes("->");
}

function edgesOf(edge: Edge): readonly Edge[] {
  if (!isChain(edge)) return [edge];
  const ids = edge.fromStage.split("->").map((id) => id.trim());
  return ids.slice(1).map((toStage, at) => ({
    ...edge,
    fromStage: ids[at]!,
    toStage,
  }));
}

/** Chains can begin alike, as `in -> price -> store` and `in -> price -> mail` do. */
function withoutRepeats(chains: readonly (readonly Edge[])[]): Edge[][] {
  const seen = new Set<string>();
  return chains.map((chain) =>
    chain.filter(({ fromStage, toStage, condition }) => {
      const key = JSON.stringify([fromStage, toStage, condition]);
      const isFirst = !seen.has(key);
      seen.add(key);
      return isFirst;
    })
  );
}

function longStage(
  stage: Stage,
  hasInput: boolean,
  path: string,
  faults: Faults,
): Stage {
  if (stage.function || stage.connector || stage.dedupe) {
    const later = stage.lookup ? StageType.Lookup : StageType.Sink;
    const end = hasInput ? later : StageType.Source;
    const implied = stage.connector
      ? end
      : pollsBy(stage)
      ? StageType.Source
      : StageType.Transform;
    return { ...stage, stageType: stage.stageType || implied };
  }
  const kind = kindOf(stage);
  if (kind === undefined) return stage;
  const { [kind]: serviceName, ...long } = stage;
  if (stage.stageType || stage.serviceSelector?.serviceName) {
    const rule =
      "must not have stage_type or service_name beside the short form";
    faults.add(path, rule, serviceName);
  }
  return {
    ...long,
    stageType: typeOf[kind],
    serviceSelector: {
      groupId: "",
      labels: {},
      loadBalance: 0,
      ...stage.serviceSelector,
      serviceName: serviceName!,
    },
  };
}
