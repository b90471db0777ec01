/** Compiles pipelines that the cluster has stored. */
import { messageOf } from "../../../base/errors.ts";
import { log } from "../../../base/log.ts";
import type { PipelineResult } from "../../topology/pipeline.ts";
import type { CompiledPipeline } from "../../topology/types.ts";

/**
 * Compiles a stored pipeline. If it is invalid here, logs the reason and returns undefined. This happens if a router
 * with another version accepted it. `compile` may throw.
 */
export function runnablePipeline(
  pipelineId: string,
  compile: () => PipelineResult,
): CompiledPipeline | undefined {
  try {
    const result = compile();
    if (result.kind === "valid") return { ...result.pipeline, id: pipelineId };
    log.error(
      "Cannot run pipeline: it is invalid in this version of the router",
      {
        pipeline: pipelineId,
        faults: result.faults,
      },
    );
  } catch (error) {
    log.error("Cannot run pipeline", {
      pipeline: pipelineId,
      reason: messageOf(error),
    });
  }
  return undefined;
}
