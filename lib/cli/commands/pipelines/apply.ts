/** `apply`: creates or updates the pipelines in files and folders. */
import process from "node:process";
import { stringify } from "yaml";
import { shortPipeline } from "../../../../clients/forms/short_pipeline.ts";
import { messageOf, notAccepted } from "../../../base/errors.ts";
import { denoVersion } from "../../../base/platform.ts";
import { hasDeno, runInDeno } from "../../process/deno_launcher.ts";
import type { PipelineConfig } from "../../../../proto/messages/router.ts";
import type { AdminClient } from "../../../pipelines/apply/admin_client.ts";
import type { FilePipeline } from "../../../pipelines/files/pipeline_file.ts";
import type { Call } from "../../command.ts";
import { pipelinesIn } from "../pipeline_file/pipeline_folders.ts";
import { textOf } from "../../../pipelines/apply/unchanged.ts";
import { withKeysOf } from "../../../pipelines/plan/key_collisions.ts";
import { escaped } from "../../output.ts";
import { dryRun } from "./dry_run.ts";
import { noteGrants, noteHostsInVariables } from "./grant_note.ts";
import { noteMissingServices } from "./missing_services.ts";
import { lineDiff } from "./line_diff.ts";
import { confirmPrune, listPruned, prune } from "./prune.ts";
import { noteEffects, noteKeyRefusals } from "./preview.ts";
import { applyAll } from "./apply_all.ts";

/** If any pipeline of any file is invalid, none is applied. */
export async function apply(call: Call): Promise<void> {
  const { flags, words } = call;
  const [isDry, isDiff, isPrune] = ["dry-run", "diff", "prune"].map(
    flags.isSet,
  );
  if (flags.isSet("short") && !isDiff) {
    throw notAccepted("--short", "it needs --diff");
  }
  // Only Deno can load a function. Standard input can be read once, so the files are not read here.
  if (isDry && denoVersion === undefined && hasDeno()) {
    process.exit(await runInDeno());
  }
  const paths = [...flags.texts("file"), ...words as readonly string[]];
  const pipelines = await pipelinesIn(paths, call.read);
  if (isDry) {
    await dryRun(call, pipelines);
    await noteGrants(call, pipelines);
  }
  const configs = pipelines.map(({ config }) => config);
  if (isDry && !isDiff) {
    const hasRouter = (isPrune || call.session.namesRouter) &&
      await noteEffects(call, configs.map((config) => ({ config })));
    if (!hasRouter && !isPrune) return noteKeyRefusals(call, pipelines);
  }

  await using admin = await call.session.admin();
  if (isDiff) await showDiff(call, admin, pipelines);
  const pruned = isPrune ? await listPruned(call, admin, configs) : [];
  await noteEffects(call, pruned.map((pipelineId) => ({ pipelineId })));
  if (isDry || isDiff) {
    const stored = await admin.listPipelines(true);
    return noteKeyRefusals(call, pipelines, stored, pruned);
  }
  // A pruned pipeline may only have a new id, which the operator must hear before the question.
  if (pruned.length > 0 && !flags.isSet("yes")) {
    await noteEffects(call, configs.map((config) => ({ config })));
  }
  if (pruned.length > 0) await confirmPrune(call);
  let lacksVariable = false;
  const fail: Call["fail"] = (error) => {
    lacksVariable ||= messageOf(error).includes("--connector-env=");
    call.fail(error);
  };
  const accepted = await applyAll({ ...call, fail }, admin, pipelines, pruned);
  if (lacksVariable) await noteHostsInVariables(call, pipelines);
  if (accepted.length === pipelines.length) await prune(call, admin, pruned);
  else if (pruned.length > 0) {
    call.note("Nothing was removed, because a pipeline was refused");
  }
  await noteMissingServices(call, accepted);
}

async function showDiff(
  call: Call,
  admin: AdminClient,
  pipelines: readonly FilePipeline[],
): Promise<void> {
  const changed: PipelineConfig[] = [], renamed = new Set<string>();
  const write = call.flags.isSet("short") ? shortText : textOf;
  const present = async (id: string | undefined) =>
    id && !renamed.has(id) ? (await admin.getPipeline(id))?.config : undefined;
  for (const { config } of pipelines) {
    const stored = await present(config.id) ?? await present(config.was);
    if (stored && stored.id !== config.id) renamed.add(stored.id);
    const before = stored ? escaped(write(stored)) : "";
    const after = withKeysOf(stored, config);
    const lines = lineDiff(before, escaped(write(after)));
    const outcome = lines.length === 0
      ? "unchanged"
      : `would be ${stored ? "updated" : "created"}`;
    call.say([`pipeline "${config.id}" ${outcome}`, ...lines].join("\n"));
    if (lines.length > 0 && !renamed.has(config.id)) changed.push(config);
  }
  await noteEffects(call, changed.map((config) => ({ config })));
}

function shortText(config: PipelineConfig): string {
  return stringify(shortPipeline(config), { lineWidth: 0 });
}
