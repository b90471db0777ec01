/** `apply --dry-run`: checks pipelines and loads their functions, without a router. */
import {
  asConveyorError,
  Code,
  type FieldViolation,
} from "../../../base/errors.ts";
import { denoVersion, thisSystem } from "../../../base/platform.ts";
import { denoAdvice } from "../../../base/systems.ts";
import { hostedName } from "../../../core/cluster/state/pipeline_outline.ts";
import { Faults } from "../../../core/topology/faults.ts";
import { functionSettings } from "../../../core/topology/function_settings.ts";
import type { FunctionConfig } from "../../../../proto/messages/router.ts";
import type { Call } from "../../command.ts";
import type { FilePipeline } from "../../../pipelines/files/pipeline_file.ts";

export async function dryRun(
  { say, note, fail }: Call,
  pipelines: readonly FilePipeline[],
): Promise<void> {
  for (const { plan, config, refusal } of pipelines) {
    const warnings = [...plan.warnings];
    const faults: FieldViolation[] = [];
    for (const [at, { id, function: written }] of config.stages.entries()) {
      if (written === undefined) continue;
      try {
        await load(hostedName(config.id, id), written);
      } catch (error) {
        const { code, message } = asConveyorError(error);
        if (code === Code.InvalidArgument) {
          const description = `cannot work: ${message}`;
          faults.push({ field: `stages[${at}].function`, description });
        } else warnings.push(`Stage "${id}": not checked. ${message}`);
      }
    }
    for (const warning of warnings) note(`Warning: ${warning}`);
    if (faults.length > 0) fail(refusal(faults));
    else say(`pipeline "${config.id}" is valid`);
  }
}

async function load(name: string, written: FunctionConfig): Promise<void> {
  if (denoVersion === undefined) {
    throw new Error(`A function needs Deno; ${denoAdvice(thisSystem)}`);
  }
  const { HostedFunction } = await import(
    "../../../functions/hosted_function.ts"
  );
  // With stand-ins, a function that has `hosts` gets no network.
  const settings = {
    ...functionSettings(written, "", new Faults()),
    standIns: [],
  };
  await using hosted = new HostedFunction(name, settings);
  await hosted.check();
}
