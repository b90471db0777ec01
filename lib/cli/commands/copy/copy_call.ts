/** The function `copy`: collects what the command would print. Only Deno can import this file. */
import { asConveyorError, Code } from "../../../base/errors.ts";
import { inScope, outsideScope } from "../../../base/scope.ts";
import { callTimeoutMs } from "../../../core/net/limits.ts";
import { loadGiven } from "../../../pipelines/files/pipeline_file.ts";
import { runWarningsMax } from "../../../../clients/limits.ts";
import { runCall } from "../once/once_call.ts";
import { lossesOf } from "../once/run_once.ts";
import { checkCall } from "./call_checks.ts";
import type { CopyOptions } from "./copy.ts";
import { copyError, letterStep } from "./copy_error.ts";
import { runCopy } from "./copy_job.ts";
import type { Note } from "./copy_notes.ts";
import { formOf, planCopy } from "./copy_plan.ts";
import { CopyError, type CopyResult } from "./copy_result.ts";

export function copyCall(
  from: string,
  to: string,
  given: CopyOptions,
): Promise<CopyResult> {
  checkCall(from, to, given);
  const { replay, force, waitMs, onProgress, onWarning } = given;
  const thrown = new AbortController();
  const signal = AbortSignal.any([thrown.signal, given.signal ?? []].flat());
  /** The run would take the error of a callback for its own, and could go on. */
  const callBack = (callback: () => void): void => {
    try {
      outsideScope(callback);
    } catch (error) {
      thrown.abort(error);
    }
  };
  const warnings: string[] = [], notes: string[] = [];
  const tell = ([text, label]: Note): void => {
    const list = label === "Warning" ? warnings : notes;
    if (list.length < runWarningsMax) list.push(text);
    if (list === warnings) callBack(() => onWarning?.(text));
  };
  return inScope("call", async () => {
    const plan = await planCopy([from, to], given, tell);
    const { result, failure } = await loadGiven(formOf(plan.copy)).then((
      loaded,
    ) =>
      runCopy(plan, loaded, callTimeoutMs, async (pipeline, manner) => {
        await using job = new AsyncDisposableStack();
        const outcome = await runCall(pipeline, {
          replay,
          force,
          waitMs,
          signal,
          onProgress: (now) => callBack(() => onProgress?.(now)),
        }, {
          variables: manner.variables,
          abandoned: manner.abandoned,
          needsServers: waitMs === undefined,
          onWarning: (text) => tell([text, "Warning"]),
        }, job);
        const columns = await manner.columns(outcome, job);
        const told = { warnings, notes, ...columns && { columns } };
        return { ...outcome, result: { ...outcome.result, ...told } };
      })
    ).catch((error) => Promise.reject(copyError(error, plan)));
    if (failure !== undefined) {
      const { code, message } = asConveyorError(copyError(failure, plan));
      throw new CopyError(code, message, result);
    }
    const losses = lossesOf(result);
    if (losses.length === 0) return result;
    const lines = [
      ...losses,
      ...result.reasons.map((it) => `  ${it.count} of this kind: ${it.reason}`),
      ...result.dead_letters > 0 ? [letterStep(result, given)] : [],
    ];
    throw new CopyError(Code.Aborted, lines.join("\n"), result);
  }).finally(() => thrown.signal.throwIfAborted());
}
