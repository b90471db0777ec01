/** `apply`: creates or updates the pipelines in files. */
import {
  asConveyorError,
  Code,
  invalidArgument,
} from "../../lib/base/errors.ts";
import { connectorWarnings } from "../../lib/connector/host/hosted_config.ts";
import {
  keyWarnings,
  withKeysOf,
} from "../../lib/connector/host/key_collisions.ts";
import { hostedCount } from "../../lib/metadata/state/pipeline_outline.ts";
import type { PipelineConfig } from "../../proto/messages/router.ts";
import type { AdminClient, ChangePipelineOptions } from "../admin_client.ts";
import type { Call } from "./command.ts";
import { noteMissingServices } from "./missing_services.ts";
import {
  type FilePipeline,
  loadPipelines,
  pipelineType,
} from "./pipeline_file.ts";
import { changeOptions } from "./pipelines.ts";
import { writeForm } from "./write_form.ts";

/** If any pipeline of any file is invalid, none is applied. */
export async function apply(call: Call): Promise<void> {
  const pipelines = await pipelinesOf(call);
  if (call.flags.isSet("dry-run")) {
    for (const { config } of pipelines) {
      for (const warning of connectorWarnings(config)) {
        call.note(`Warning: ${warning}`);
      }
      call.say(`pipeline "${config.id}" is valid`);
    }
    return;
  }
  await using admin = await call.session.admin();
  const accepted: PipelineConfig[] = [];
  for (const pipeline of pipelines) {
    const { id, enabled } = pipeline.config;
    try {
      const outcome = await applied(admin, pipeline, changeOptions(call));
      call.say(
        `pipeline "${id}" ${outcome}${enabled ? "" : ", and is disabled"}`,
      );
      accepted.push(pipeline.config);
    } catch (thrown) {
      const error = asConveyorError(thrown);
      // Without a router, the other pipelines would fail in the same way.
      if (error.code === Code.Unavailable) throw error;
      const told = error.code === Code.InvalidArgument &&
        error.details.length > 0;
      call.fail(told ? pipeline.refusal(error.details) : error);
    }
  }
  await noteMissingServices(call, accepted);
}

async function pipelinesOf({ flags, read }: Call): Promise<FilePipeline[]> {
  const all: FilePipeline[] = [];
  for (const file of flags.texts("file")) {
    const found = await loadPipelines(
      file === "-" ? "standard input" : file,
      await read(file),
    );
    if (found.length === 0) {
      throw invalidArgument(file, "must contain a pipeline", "none");
    }
    all.push(...found);
  }
  const ids = all.map(({ config }) => config.id);
  const twice = ids.find((id, at) => ids.indexOf(id) !== at);
  if (twice !== undefined) {
    throw invalidArgument("--file", "must contain each pipeline once", twice);
  }
  return all;
}

export async function applied(
  admin: AdminClient,
  { config }: FilePipeline,
  options: ChangePipelineOptions,
): Promise<"created" | "updated" | "unchanged"> {
  const present = await admin.getPipeline(config.id);
  const stored = present?.config;
  if (stored && sameText(stored, withKeysOf(stored, config))) {
    const all = hostedCount(stored) > 0 ? await admin.listPipelines(true) : [];
    for (const warning of keyWarnings(stored, all)) {
      options.onWarning?.(warning);
    }
    return "unchanged";
  }
  return await admin.putPipeline(config, options) === 1n
    ? "created"
    : "updated";
}

/** Whether two configurations are written as the same file. */
function sameText(a: PipelineConfig, b: PipelineConfig): boolean {
  const [one, other] = [a, b].map((config) =>
    JSON.stringify(
      writeForm(pipelineType, config),
      (_key, value) => typeof value === "bigint" ? `${value}` : value,
    )
  );
  return one === other;
}
