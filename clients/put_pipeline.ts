/** Creates or replaces a pipeline whose id the caller has just looked up. */
import type { ChangePipelineOptions, PipelineInit } from "./pipeline_init.ts";
import { asConveyorError, Code } from "../lib/base/errors.ts";

interface Admin {
  getPipeline(
    id: string,
    options?: ChangePipelineOptions,
  ): Promise<object | undefined>;
  createPipeline(
    config: PipelineInit,
    options?: ChangePipelineOptions,
  ): Promise<unknown>;
  updatePipeline(
    id: string,
    config: PipelineInit,
    options?: ChangePipelineOptions,
  ): Promise<bigint>;
}

/** Resolves with the version. */
export async function putPipeline(
  admin: Admin,
  { id, isStored }: { readonly id: string; readonly isStored: boolean },
  config: PipelineInit,
  options?: ChangePipelineOptions,
): Promise<bigint> {
  const exists = isStored ||
    (config.was && await admin.getPipeline(config.was, options));
  if (!exists) {
    try {
      await admin.createPipeline(config, options);
      return 1n;
    } catch (error) {
      // Another client may have created it since the lookup.
      const { code } = asConveyorError(error);
      if (code !== Code.FailedPrecondition) throw error;
      if (await admin.getPipeline(id, options) === undefined) throw error;
    }
  }
  return await admin.updatePipeline(id, config, options);
}
