/** Which stages use which service. The stages of an idle pipeline are visited only after a pipeline has changed. */
import { ServiceType } from "../../../proto/messages/common.ts";
import {
  type PipelineConfig,
  StageType,
} from "../../../proto/messages/router.ts";
import type { Pipeline } from "../../../proto/messages/state.ts";
import { quote } from "../../base/errors.ts";
import { selectedBy } from "../../pipelines/plan/selected_services.ts";
import { shownId } from "../../pipelines/plan/shown_ids.ts";
import { configOf } from "../../pipelines/plan/stored_plan.ts";
import type { PipelineList } from "./shown_parts.ts";
import type { StageTraffic, Traffic } from "./traffic.ts";

export interface ServiceUse {
  /** The same for all uses of one service. */
  readonly key: string;
  readonly name: string;
  readonly type: string;
  /** The URL as the file has it. Empty if the stage selects the service by name. */
  readonly address: string;
  readonly pipelineId: string;
  readonly stageId: string;
  readonly place: string;
}

type UsesByKey = ReadonlyMap<string, readonly ServiceUse[]>;

const noUses: readonly ServiceUse[] = [];

/** The state replaces the object of a pipeline at each change. */
const ofPipeline = new WeakMap<Readonly<Pipeline>, readonly ServiceUse[]>();
const ofCluster = new WeakMap<
  PipelineList,
  {
    readonly lists: readonly (readonly ServiceUse[])[];
    readonly uses: UsesByKey;
  }
>();

export function serviceKey(type: string, name: string, address = ""): string {
  return JSON.stringify([type, name, address]);
}

export function serviceTypeText(type: ServiceType): string {
  return ServiceType[type]?.toLowerCase() ?? "";
}

/** The uses in all enabled pipelines. */
export function serviceUses(pipelines: PipelineList): UsesByKey {
  const lists = pipelines.list().map(usesOf);
  const known = ofCluster.get(pipelines);
  const isCurrent = known?.lists.length === lists.length &&
    known.lists.every((list, at) => list === lists[at]);
  if (isCurrent) return known.uses;
  const uses = Map.groupBy(lists.flat(), ({ key }) => key);
  ofCluster.set(pipelines, { lists, uses });
  return uses;
}

/** The stages that have had records or trouble, by the key of their service. */
export function serviceTraffic(
  pipelines: PipelineList,
  traffic: Traffic,
): ReadonlyMap<string, readonly StageTraffic[]> {
  const found = new Map<string, StageTraffic[]>();
  for (const [pipelineId, { stages }] of traffic.pipelines) {
    const pipeline = pipelines.get(pipelineId);
    for (const { key, stageId } of pipeline ? usesOf(pipeline) : []) {
      const stage = stages.get(stageId);
      if (stage === undefined) continue;
      if (!found.has(key)) found.set(key, []);
      found.get(key)!.push(stage);
    }
  }
  return found;
}

function usesOf(pipeline: Readonly<Pipeline>): readonly ServiceUse[] {
  return pipeline.enabled ? everyUse(pipeline) : noUses;
}

/** The uses of a pipeline, even if it is paused. */
export function everyUse(pipeline: Readonly<Pipeline>): readonly ServiceUse[] {
  return ofPipeline.getOrInsertComputed(pipeline, () => {
    const { pipelineId } = pipeline;
    const uses = usesIn(configOf(pipeline));
    return Array.from(uses, (use) => ({ ...use, pipelineId }));
  });
}

function* usesIn(
  config: PipelineConfig,
): Iterable<Omit<ServiceUse, "pipelineId">> {
  for (const selected of selectedBy(config)) {
    const { name, stageId, place } = selected;
    const type = serviceTypeText(selected.type);
    yield {
      key: serviceKey(type, name),
      name,
      type,
      address: "",
      stageId,
      place,
    };
  }
  const pipeline = quote(shownId(config));
  for (const stage of config.stages) {
    if (stage.address === undefined) continue;
    const { name, url } = stage.address;
    const type = StageType[stage.stageType]?.toLowerCase() ?? "";
    yield {
      key: serviceKey(type, name, url),
      name: name || shownId(stage),
      type,
      address: url,
      stageId: stage.id,
      place: `stage ${quote(shownId(stage))} of pipeline ${pipeline}`,
    };
  }
}
