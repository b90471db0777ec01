/** Finds the stages with which `conveyor once` would wait forever. */
import type { PipelineConfig } from "../../../proto/messages/router.ts";
import { type FieldViolation, quote } from "../../base/errors.ts";
import { compilePipeline } from "../../records/pipeline/pipeline.ts";
import type { CompiledStage } from "../../records/pipeline/types.ts";
import { resolvedOptions, specOf } from "./connector_options.ts";

const wayOut = 'Use "conveyor serve" for this pipeline';
const needsService = "it needs a service, and the run has no port for one";

/** `config` is valid. */
export function endlessFaults(
  config: PipelineConfig,
): readonly FieldViolation[] {
  const compiled = compilePipeline(config);
  if (compiled.kind !== "valid") return compiled.faults;
  const { stages, deadLetter } = compiled.pipeline;
  const faults = stages.flatMap((stage) => {
    const reason = reasonOf(stage);
    const description = `(${
      quote(stage.id)
    }) cannot run once: ${reason}. ${wayOut}`;
    return reason ? [{ field: `stages[${stage.index}]`, description }] : [];
  });
  const description = `cannot run once: ${needsService}. ${wayOut}`;
  return deadLetter.sinkService === ""
    ? faults
    : [...faults, { field: "dead_letter", description }];
}

function reasonOf({ selector: { hosted } }: CompiledStage): string | undefined {
  if (hosted === undefined) return needsService;
  if (hosted.kind !== "connector") return undefined;
  return specOf(hosted)?.endless?.(resolvedOptions(hosted));
}
