/** Fits the requests of a sink into the time of its call. */
import type { Record } from "../../../proto/messages/common.ts";
import { systemClock } from "../../base/clock.ts";
import { attemptTimeoutMs } from "../../records/limits.ts";
import { writeTimeoutShare } from "../limits.ts";
import { notTried, workInOrder } from "../kit/record_order.ts";
import type { SinkContext } from "../kit/serve_sink.ts";
import { asRefusal } from "./write_encoded.ts";

export interface Deadline {
  readonly signal: AbortSignal;
  /** On the monotonic clock. */
  readonly deadlineMs: number;
}

/** Requests end before the call does, so that the router learns that the server is at fault. */
export function writeTimeoutMs({ options }: SinkContext): number {
  return Math.ceil(
    (options?.timeoutMs || attemptTimeoutMs) * writeTimeoutShare,
  );
}

export function deadlineOf(context: SinkContext): Deadline {
  const deadlineMs = systemClock.monotonicMs() + writeTimeoutMs(context);
  return { signal: context.signal, deadlineMs };
}

/**
 * Sends one request for each record. After an outage, or when time runs short, the remaining records
 * are not tried. So the router does not repeat the requests that have succeeded.
 */
export async function sendEach(
  records: readonly Record[],
  context: SinkContext,
  concurrency: number,
  send: (record: Record, deadline: Deadline) => Promise<void>,
): Promise<readonly (Error | typeof notTried | undefined)[]> {
  const deadline = deadlineOf(context);
  const timeLeftMs = deadline.deadlineMs - systemClock.monotonicMs();
  const call = { signal: context.signal, timeLeftMs };
  const results = await workInOrder<{ readonly refusal?: Error }>(
    records,
    { concurrency, order: "none", acceptsNotTried: true, call },
    (record) =>
      send(record, deadline).then(
        () => ({}),
        (error) => ({ refusal: asRefusal(error) }),
      ),
    () => false,
  );
  return results.map((result) => result ? result.refusal : notTried);
}
