/** Checks a pipeline before it is proposed. InvalidArgument lists every fault. */
import type { PipelineConfig } from "../../../../proto/messages/router.ts";
import type { FileHomes } from "../../../../proto/messages/state.ts";
import { configCodec } from "../../../../proto/shared_codecs.ts";
import {
  Code,
  ConveyorError,
  type FieldViolation,
  invalidArgument,
} from "../../../base/errors.ts";
import { pipelineBytesMax } from "../../../core/cluster/limits.ts";
import type { PipelinesView } from "../../../core/cluster/state/pipelines.ts";
import {
  keyFaults,
  withOwnKeys,
} from "../../../pipelines/plan/key_collisions.ts";
import { type Plan, planOf } from "../../../pipelines/plan/plan.ts";
import { keyRivals } from "../../../pipelines/plan/related_plans.ts";
import { removalWarnings } from "../../../pipelines/plan/checks/removal_checks.ts";
import { othersIn } from "../../../pipelines/plan/shared_uses.ts";
import { storedPlan } from "../../../pipelines/plan/stored_plan.ts";
import { loopWarnings } from "../../../core/topology/loop_warnings.ts";
import { nameWarnings } from "../../../core/topology/name_warnings.ts";
import { requireRoom } from "../../hosting/stages/hosted_bounds.ts";
import type { HostedLifecycle } from "../../hosting/stages/hosted_lifecycle.ts";
import { shownConfig } from "../../../pipelines/plan/shown_config.ts";
import { shownId } from "../../../pipelines/plan/shown_ids.ts";

/** The plan of a configuration without faults. */
export function checkedPlan(written: PipelineConfig | undefined): Plan {
  if (written === undefined) {
    throw invalidArgument("config", "must be set", written);
  }
  const { length } = configCodec.encode(written);
  if (length > pipelineBytesMax) {
    const rule = `must take at most ${pipelineBytesMax} bytes`;
    throw invalidArgument("config", rule, length);
  }
  const plan = planOf(written);
  refuse(plan.config, plan.faults);
  return plan;
}

/** Checks the connectors and functions of a pipeline. Returns the bytes to store, their level, the homes of files, and all warnings. */
export async function checkHosted(
  plan: Plan,
  pipelines: PipelinesView,
  hosted: Pick<HostedLifecycle, "bounds" | "check">,
  replaces: readonly string[] = [],
): Promise<
  {
    readonly bytes: Uint8Array;
    readonly level: number;
    readonly homes: FileHomes | undefined;
    readonly warnings: string[];
  }
> {
  const { config } = plan;
  requireRoom(plan, pipelines, hosted.bounds);
  const present = pipelines.get(config.id);
  const before = present && storedPlan(present);
  const keyed = withOwnKeys(plan, before);
  const { faults, warnings, homes } = await hosted.check(
    keyed,
    before && { plan: before, homes: present.homes },
  );
  refuse(config, faults);
  const others = othersIn(plan, pipelines, replaces);
  const rivals = keyRivals(before ? [keyed, before] : [keyed], pipelines)
    .filter((rival) => !replaces.includes(shownId(rival.config)));
  refuse(config, keyFaults(keyed, before, rivals, others));
  return {
    bytes: configCodec.encode(keyed.config),
    level: keyed.level,
    homes,
    warnings: [
      ...nameWarnings(shownConfig(config)),
      ...loopWarnings(shownConfig(config)),
      ...removalWarnings(plan, others),
      ...warnings,
    ],
  };
}

/** A version of a request, as the state counts it. */
export function versionOf(field: string, version: bigint): number {
  if (version <= Number.MAX_SAFE_INTEGER) return Number(version);
  throw invalidArgument(field, "must be a version of the pipeline", version);
}

export function refuse(
  config: PipelineConfig,
  faults: readonly FieldViolation[],
): void {
  if (faults.length === 0) return;
  const texts = faults.map(({ field, description }) =>
    `${field} ${description}`
  );
  throw new ConveyorError(
    Code.InvalidArgument,
    `Cannot accept pipeline "${shownId(config)}": ${texts.join("; ")}`,
    { details: faults },
  );
}
