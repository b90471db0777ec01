/** Stores a pipeline through a client, unless the router has the same one. */
import { hostedCount } from "../../core/cluster/state/pipeline_outline.ts";
import { Plan } from "../plan/plan.ts";
import { removalWarnings } from "../plan/checks/removal_checks.ts";
import { othersAmong } from "../plan/shared_uses.ts";
import type { AdminClient } from "./admin_client.ts";
import type {
  Applied,
  ChangePipelineOptions,
} from "../../../clients/pipeline_init.ts";
import { ApplyRun } from "./apply_run.ts";
import { applyOrder } from "./joint_calls.ts";
import type { JointClient } from "./joint_client.ts";
import { type FilePipeline, withLines } from "../files/pipeline_file.ts";
import { predecessorsAmong } from "./predecessors.ts";
import { putPipeline } from "../../../clients/put_pipeline.ts";
import { isUnchanged } from "./unchanged.ts";

type StoredPlans = () => Promise<readonly Plan[]>;

/** Lists the pipelines of the cluster at the first call only, because one `apply` can have thousands. */
export function plansOnce(admin: AdminClient): StoredPlans {
  let plans: Promise<readonly Plan[]> | undefined;
  const list = async () =>
    (await admin.listPipelines(true)).map((each) => new Plan(each));
  return () => plans ??= list();
}

/** Without `plans`, an unchanged pipeline of services lists nothing, because a program can apply thousands. */
export async function applied(
  admin: AdminClient,
  { config, refusal }: Pick<FilePipeline, "config" | "refusal">,
  options: ChangePipelineOptions,
  plans?: StoredPlans,
): Promise<Applied> {
  // The timeout of a change is long. With it, a read would not move on from a silent router.
  const { timeoutMs: _, ...reading } = options;
  const stored = (await admin.getPipeline(config.id, reading))?.config;
  if (stored && isUnchanged(stored, config)) {
    const all = hostedCount(stored) > 0
      ? await (plans ?? plansOnce(admin))()
      // The list can be too large for a message, and only warnings need it.
      : await plans?.().catch(() => []) ?? [];
    const plan = new Plan(stored);
    const warnings = [
      ...plan.warnings,
      ...removalWarnings(plan, othersAmong(plan, all)),
    ];
    for (const warning of warnings) options.onWarning?.(warning);
    return "unchanged";
  }
  const found = { id: config.id, isStored: stored !== undefined };
  const version = await putPipeline(admin, found, config, options)
    .catch((thrown) => {
      throw withLines({ refusal }, thrown);
    });
  return version === 1n ? "created" : "updated";
}

/** The same for several pipelines. The readers of a source change together. */
export async function appliedAll(
  admin: AdminClient,
  joint: JointClient,
  files: readonly FilePipeline[],
  options: ChangePipelineOptions,
): Promise<{ readonly [pipelineId: string]: Applied }> {
  const plans = plansOnce(admin);
  const cluster = await joint.cluster(options);
  const run = new ApplyRun({
    ...joint.port(options),
    applyOne: (file, own) =>
      applied(admin, file, { ...options, ...own }, plans),
  }, predecessorsAmong(files, [], cluster.stored));
  const steps = applyOrder(files, [], cluster);
  try {
    for (const { alone, call } of steps) {
      for (const file of alone) {
        await run.alone(file);
        run.requireRouter([file]);
      }
      if (call) await run.jointly(call);
    }
    run.warnOfPredecessors();
  } finally {
    for (const { warnings } of run.results.values()) {
      for (const warning of warnings) options.onWarning?.(warning);
    }
  }
  return run.outcomes();
}
