/** Collects the facts about a failed call from which `blame` decides. */
import { type Blame, blame, type Seen } from "../../../base/blame.ts";
import {
  Code,
  type ConveyorError,
  isTooLargeForProxy,
  UnansweredError,
} from "../../../base/errors.ts";
import { isRefusedToken } from "../../../net/refused_token.ts";
import { type Symptom, symptomOf } from "../scheduling/symptom.ts";
import type { CallingBatch } from "./next_call.ts";
import type { StageScope } from "./stage_scope.ts";
import type { ServiceCall } from "./stage_service.ts";

const decoder = new TextDecoder();

export function seenIn(error: ConveyorError, calling: CallingBatch): Seen {
  const { code, message } = error;
  if (isTooLargeForProxy(error.cause)) return { code, noAnswer: "proxy" };
  if (isRefusedToken(error)) return { code, noAnswer: "refused" };
  const noAnswer = error instanceof UnansweredError ? error.reason : undefined;
  const words = code === Code.ResourceExhausted
    ? { message }
    : wordsIn(message, calling, calling.calls.next.positions);
  // A connector reports each reason to wait as a refused call.
  const isAnswer = noAnswer === "refused" &&
    calling.stage.settings.callsAnyApi &&
    blame(words) === "quota";
  return { ...words, code, noAnswer: isAnswer ? undefined : noAnswer };
}

/**
 * The words of an error about these records. They do not count if the stage would drop records for them, or at a
 * connector or a function that has judged the error itself.
 */
export function wordsIn(
  message: string,
  calling: CallingBatch,
  positions: Iterable<number>,
): Seen {
  const { batch, stage: { settings } } = calling;
  const isKnown = settings.selector.hosted && !settings.callsAnyApi;
  if (isKnown || settings.onUnavailable !== "block") return {};
  const textAt = (at: number): string =>
    decoder.decode(batch.buffer(at).view.payload(batch.indexes[at]!));
  return { message, sent: () => Array.from(positions, textAt).join() };
}

/**
 * The blame for a record that has failed alone. If the service has never shown a quota, neither words alone nor the
 * refusal that a bad record has just got make the last records wait for ever.
 */
export function hintFor(seen: Seen, { stage, service }: CallingBatch): Blame {
  const { refusals, passedMs } = service;
  if (refusals.hasShownQuota) return blame(seen);
  const hint = blame({ ...seen, message: "" });
  const isAsBefore = hint === "quota" && !stage.settings.selector.hosted &&
    refusals.meansRecord(seen.message ?? "", passedMs);
  return isAsBefore ? "either" : hint;
}

/** Connectors and functions know more than a status says, and size their own requests. */
export function symptomIn(
  error: ConveyorError,
  hint: Blame,
  call: ServiceCall,
  stage: StageScope,
  turnedAwayCalls: number,
): Symptom | undefined {
  const { settings: { selector, retry, callsAnyApi }, hasTimeout } = stage;
  if (!hasTimeout) return undefined;
  if (selector.hosted) {
    return callsAnyApi && hint === "quota" ? "busy" : undefined;
  }
  if (call.isLeft) return "timeout";
  // A proxy can get a lower limit, so longer calls of the past soon prove nothing.
  const isOutdated = hint !== "quota" && turnedAwayCalls > 1;
  const longestMs = isOutdated ? 0 : call.model.size.longestMs;
  return symptomOf(
    error,
    hint,
    call.timed,
    retry.attemptTimeoutMs,
    longestMs,
  );
}
