/** The stages of `runOnce` that are data and code of the calling program. The plan sees them as services. */
import type { RecordFunction } from "../../../sdk/serve_transform.ts";
import { hostedName } from "../../../core/cluster/state/pipeline_outline.ts";
import type { ServiceInstance } from "../../../core/flow/ports.ts";
import {
  type SinkCallback,
  sinkInstance,
  transformInstance,
} from "../../../router/once/closure_instances.ts";
import {
  type Items,
  IterableSource,
} from "../../../router/once/iterable_source.ts";
import type { Pipeline } from "../../../../clients/forms/pipeline.ts";
import { isMapping, ownField } from "../../../../clients/forms/short_forms.ts";

export interface OwnStages {
  readonly sources: readonly IterableSource[];
  /** By the name of their service. */
  readonly instances: ReadonlyMap<string, ServiceInstance>;
}

/** Replaces each such stage by a service of its own name. The reader of the pipeline reports all faults. */
export function withOwnStages(
  given: unknown,
): { readonly pipeline: Pipeline | string; readonly own: OwnStages } {
  const sources: IterableSource[] = [];
  const instances = new Map<string, ServiceInstance>();
  const own = { sources, instances };
  if (!isMapping(given) || !Array.isArray(given.stages)) {
    return { pipeline: given as Pipeline, own };
  }
  const stages = given.stages.map((stage) => {
    const field = ownField(stage);
    if (!field) return stage;
    const { [field]: value, ...rest } = stage;
    const pipelineId = `${given.id}`, stageId = `${stage.id}`;
    const name = hostedName(pipelineId, stageId);
    if (field === "source") {
      sources.push(new IterableSource({ pipelineId, stageId }, value as Items));
    } else if (field === "sink") {
      instances.set(name, sinkInstance(name, value as SinkCallback));
    } else {
      instances.set(name, transformInstance(name, value as RecordFunction));
    }
    return { ...rest, [field === "function" ? "transform" : field]: name };
  });
  return { pipeline: { ...given, stages } as unknown as Pipeline, own };
}
