/** Checks a pipeline before it is proposed. InvalidArgument lists every fault. */
import { codecOf } from "../../../proto/codec.ts";
import type { PipelineConfig } from "../../../proto/messages/router.ts";
import { schema } from "../../../proto/schema.ts";
import {
  Code,
  ConveyorError,
  type FieldViolation,
  invalidArgument,
} from "../../base/errors.ts";
import { checkPipeline } from "../../connector/host/hosted_config.ts";
import {
  keyWarnings,
  withOwnKeys,
} from "../../connector/host/key_collisions.ts";
import { pipelineBytesMax } from "../../metadata/limits.ts";
import {
  hostedConfigs,
  hostedCount,
  hostedCountIn,
} from "../../metadata/state/pipeline_outline.ts";
import type { PipelinesView } from "../../metadata/state/pipelines.ts";
import { nameWarnings } from "../../records/pipeline/name_warnings.ts";
import type { HostedLifecycle } from "../hosted/hosted_lifecycle.ts";
import { hostedStagesMax } from "../limits.ts";

const codec = codecOf<PipelineConfig>(
  schema.lookupType("conveyor.router.PipelineConfig"),
);

/** The long form of a configuration that compiles. */
export function checkedConfig(
  written: PipelineConfig | undefined,
): PipelineConfig {
  if (written === undefined) {
    throw invalidArgument("config", "must be set", written);
  }
  const { length } = codec.encode(written);
  if (length > pipelineBytesMax) {
    const rule = `must take at most ${pipelineBytesMax} bytes`;
    throw invalidArgument("config", rule, length);
  }
  const { config, faults } = checkPipeline(written);
  refuse(config, faults);
  return config;
}

/** Checks the connectors and functions of a pipeline. Returns the bytes to store, and all warnings. */
export async function checkHosted(
  config: PipelineConfig,
  pipelines: PipelinesView,
  hosted: Pick<HostedLifecycle, "check">,
): Promise<{ readonly bytes: Uint8Array; readonly warnings: string[] }> {
  const own = hostedCount(config);
  const total = own &&
    pipelines.list().filter(({ pipelineId }) => pipelineId !== config.id)
      .reduce((sum, other) => sum + hostedCountIn(other.config), own);
  if (total > hostedStagesMax) {
    const rule =
      `must have at most ${hostedStagesMax} connectors and functions with all other pipelines`;
    throw invalidArgument("stages", rule, total);
  }
  const bytes = pipelines.get(config.id)?.config;
  const before = bytes && codec.decode(bytes);
  const { faults, warnings } = await hosted.check(config, before);
  refuse(config, faults);
  const stored = own > 0 ? hostedConfigs(pipelines.list()) : [];
  const keyed = withOwnKeys(config, before, stored);
  return {
    bytes: codec.encode(keyed),
    warnings: [
      ...nameWarnings(config),
      ...keyWarnings(keyed, stored),
      ...warnings,
    ],
  };
}

/** A version of a request, as the state counts it. */
export function versionOf(field: string, version: bigint): number {
  if (version <= Number.MAX_SAFE_INTEGER) return Number(version);
  throw invalidArgument(field, "must be a version of the pipeline", version);
}

function refuse(
  { id }: PipelineConfig,
  faults: readonly FieldViolation[],
): void {
  if (faults.length === 0) return;
  const texts = faults.map(({ field, description }) =>
    `${field} ${description}`
  );
  throw new ConveyorError(
    Code.InvalidArgument,
    `Cannot accept pipeline "${id}": ${texts.join("; ")}`,
    { details: faults },
  );
}
