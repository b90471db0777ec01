/** Runs the job of `runOnce` or `copy` for the calling program. Only Deno can import this file. */
import { Code, ConveyorError } from "../../../base/errors.ts";
import { callTimeoutMs } from "../../../core/net/limits.ts";
import { localWorkers } from "../../../router/once/local_workers.ts";
import { prepareWorkers } from "../../../router/once/prepare_workers.ts";
import type { FilePipeline } from "../../../pipelines/files/pipeline_file.ts";
import { onceWaitMs } from "../../../../clients/limits.ts";
import { type Job, runJob } from "./once_job.ts";
import type { Outcome } from "./outcome.ts";
import type { RunOnceOptions } from "./run_once.ts";

export async function runCall(
  pipeline: FilePipeline,
  options: RunOnceOptions,
  more: Pick<
    Job,
    "onWarning" | "own" | "variables" | "needsServers" | "abandoned"
  >,
  stack: AsyncDisposableStack,
): Promise<Outcome> {
  const {
    waitMs = onceWaitMs,
    signal = new AbortController().signal,
    onProgress,
  } = options;
  if (signal.aborted) {
    throw new ConveyorError(
      Code.Canceled,
      "Cannot run the pipeline: the signal has aborted",
      { cause: signal.reason },
    );
  }
  const workers = stack.adopt(localWorkers(), (workers) => workers.close());
  prepareWorkers(workers, pipeline.plan);
  const outcome = await runJob(pipeline, {
    ...options,
    ...more,
    waitMs,
    isWaitGiven: options.waitMs !== undefined,
    signal,
    workers,
    storing: { timeoutMs: callTimeoutMs },
    progress: ({ counts, trouble }) =>
      onProgress?.({
        ...counts,
        ...trouble &&
          { waiting: { stage: trouble.stageId, reason: trouble.message } },
      }),
  }, stack);
  const { read, written, filtered, refused } = outcome.result;
  onProgress?.({ read, written, filtered, refused });
  return outcome;
}
