/** Sends the pipelines of `apply` in waves, and reports each one in the order of the files. */
import { applySlowWaveMs } from "../../../clients/limits.ts";
import type { Applied } from "../../../clients/pipeline_init.ts";
import type { PipelineConfig } from "../../../proto/messages/router.ts";
import type { AdminClient } from "../../apply/admin_client.ts";
import { applied, plansOnce } from "../../apply/applied.ts";
import type { FilePipeline } from "../../apply/pipeline_file.ts";
import { requireFreeId } from "../../apply/rename_order.ts";
import { systemClock } from "../../base/clock.ts";
import {
  asConveyorError,
  Code,
  ConveyorError,
  hasCode,
} from "../../base/errors.ts";
import type { Call } from "../command.ts";
import { pacedWaves, waveSizes } from "./apply_waves.ts";

interface Result {
  readonly config: PipelineConfig;
  readonly warnings: readonly string[];
  readonly outcome: Applied | ConveyorError;
}

/** Returns the pipelines that the router has accepted. */
export async function applyAll(
  call: Call,
  admin: AdminClient,
  pipelines: readonly FilePipeline[],
): Promise<readonly PipelineConfig[]> {
  const accepted: PipelineConfig[] = [];
  const refused: PipelineConfig[] = [];
  const plans = plansOnce(admin);

  async function send(
    pipeline: FilePipeline,
    earlier: readonly Promise<Result>[],
  ): Promise<Result> {
    const { config } = pipeline;
    const warnings: string[] = [];
    const onWarning = (warning: string) => void warnings.push(warning);
    const options = { ...call.session.patient, onWarning };
    // The warnings of unchanged pipelines must know what the earlier files have changed.
    const stored = () => Promise.all(earlier).then(plans);
    try {
      requireFreeId(config, refused);
      const outcome = await applied(admin, pipeline, options, stored);
      return { config, warnings, outcome };
    } catch (thrown) {
      return { config, warnings, outcome: asConveyorError(thrown) };
    }
  }

  const waves = await wavesOf(admin, pipelines);
  // A wave can take twice as long as the one before it, and must end well within --timeout-ms.
  const { timeoutMs = Infinity } = call.session.patient;
  const slowMs = Math.min(applySlowWaveMs, timeoutMs / 4);
  for (const wave of pacedWaves(waves, slowMs, systemClock)) {
    const sent: Promise<Result>[] = [];
    for (const pipeline of wave) sent.push(send(pipeline, [...sent]));
    let unavailable: ConveyorError | undefined;
    for (const result of sent) {
      const done = accepted.length + refused.length;
      const clear = showProgress(call, done, pipelines.length);
      const { config, warnings, outcome } = await result.finally(clear);
      for (const warning of warnings) call.note(`Warning: ${warning}`);
      if (!(outcome instanceof ConveyorError)) {
        const state = config.enabled ? "" : ", and is disabled";
        call.say(`pipeline "${config.id}" ${outcome}${state}`);
        accepted.push(config);
      } else if (outcome.code === Code.Unavailable) {
        unavailable ??= outcome;
      } else {
        refused.push(config);
        call.fail(outcome);
      }
    }
    // Without a router, the other pipelines would fail in the same way.
    if (unavailable) throw unavailable;
  }
  return accepted;
}

/** Each pipeline goes alone if the router cannot name its bounds, or cannot list what it has. */
async function wavesOf(
  admin: AdminClient,
  pipelines: readonly FilePipeline[],
): Promise<readonly FilePipeline[][]> {
  const unknown = (error: unknown): undefined => {
    if (hasCode(error, Code.Unavailable)) throw error;
  };
  const bounds = pipelines.length > 1 &&
    await admin.hostedBounds().catch(unknown);
  const stored = bounds && await plansOnce(admin)().catch(unknown);
  if (!bounds || !stored) return pipelines.map((each) => [each]);
  const left = [...pipelines];
  return waveSizes(pipelines.map(({ plan }) => plan), stored, bounds)
    .map((size) => left.splice(0, size));
}

/** Only a terminal gets the line. Returns the function that removes it. */
function showProgress(call: Call, done: number, total: number): () => void {
  if (total === 1 || !call.isWatched) return () => {};
  call.print("stderr", `${done} of ${total} pipelines done\r`);
  return () => call.print("stderr", "\x1b[K");
}
