/** Applies a pipeline to a router of this process, for `serve` and `RouterServer`. It needs no token. */
import { Code, ConveyorError } from "../base/errors.ts";
import { log } from "../base/log.ts";
import type { CallContext } from "../net/rpc/handler.ts";
import { configOf } from "../plan/stored_plan.ts";
import type { RouterParts } from "./router_parts.ts";
import type { PipelineConfig } from "../../proto/messages/router.ts";
import { serveAttempts } from "../../clients/limits.ts";
import type { Applied } from "../../clients/pipeline_init.ts";
import { type FilePipeline, withLines } from "../apply/pipeline_file.ts";
import { isUnchanged } from "../apply/unchanged.ts";
import { shownConfig } from "../plan/shown_ids.ts";

/** Warnings go to the log. */
export async function applyInside(
  parts: RouterParts,
  pipeline: FilePipeline,
  context: CallContext,
): Promise<Applied> {
  const { config } = pipeline;
  const outcome = await store(parts, config, context).catch((thrown) => {
    throw withLines(pipeline, thrown);
  });
  if (!config.enabled) {
    log.warn('Pipeline is disabled: add "enabled: true" to run it', {
      pipeline: config.id,
    });
  }
  return outcome;
}

/** All routers of a cluster can get SIGHUP at once. The expected version lets only one of them write. */
async function store(
  { admin, replicated }: RouterParts,
  config: PipelineConfig,
  context: CallContext,
): Promise<Applied> {
  const pipelineId = config.id;
  const request = { pipelineId, config, restoredVersion: 0n };
  for (let attempt = 1;; attempt++) {
    const { pipelines } = await replicated.upToDate(context.signal);
    const stored = pipelines.shownAs(pipelineId) ??
      pipelines.shownAs(config.was ?? pipelineId);
    if (stored && isUnchanged(shownConfig(configOf(stored)), config)) {
      return "unchanged";
    }
    const { success, error = "", warnings = [] } = stored
      ? await admin.updatePipeline({
        ...request,
        expectedVersion: BigInt(stored.version),
      }, context)
      : await admin.createPipeline(request, context);
    for (const warning of warnings) {
      log.warn("Pipeline applied with a warning", {
        pipeline: pipelineId,
        warning,
      });
    }
    if (success) return stored ? "updated" : "created";
    if (attempt === serveAttempts) {
      throw new ConveyorError(Code.FailedPrecondition, error);
    }
  }
}
