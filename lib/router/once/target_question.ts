/** Asks the target of a sink whether it has data. A run must not skip that because the server is away for a moment. */
import { systemClock } from "../../base/clock.ts";
import { Code, hasCode } from "../../base/errors.ts";
import { log } from "../../base/log.ts";
import { pause } from "../../base/pause.ts";
import { codeName } from "../../core/flow/failure.ts";
import { errorOf, interrupted, type OnceOptions } from "./once_run.ts";

/** Pause before `once` asks a server that was away again whether its target has data. */
const targetQuestionPauseMs = 500;

export type Patience = Pick<OnceOptions, "waitMs" | "signal">;

const awayCodes = [
  Code.Unavailable,
  Code.DeadlineExceeded,
  Code.ResourceExhausted,
];

/**
 * Undefined if the target will never say it, as to a login that may only write. Rejects with Unavailable if its
 * server stays away, or if the signal aborts. Rejects with FailedPrecondition if the target knows that it has lost rows.
 */
export async function targetHasData(
  stageId: string,
  ask: () => Promise<boolean | undefined>,
  { waitMs, signal }: Patience,
): Promise<boolean | undefined> {
  const endMs = systemClock.monotonicMs() + waitMs;
  for (let isFirst = true; !signal.aborted; isFirst = false) {
    try {
      return await ask();
    } catch (error) {
      if (hasCode(error, Code.DataLoss)) {
        const { message } = error;
        throw errorOf(
          { stageId, code: "FAILED_PRECONDITION", message },
          waitMs,
        );
      }
      if (!hasCode(error, ...awayCodes)) return undefined;
      const { code, message } = error;
      if (systemClock.monotonicMs() >= endMs) {
        throw errorOf({ stageId, code: codeName(code), message }, waitMs);
      }
      if (isFirst) {
        log.warn("Stage waiting", { stage: stageId, reason: message });
      }
    }
    await pause(targetQuestionPauseMs, signal);
  }
  throw interrupted();
}
