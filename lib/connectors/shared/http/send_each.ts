/** Sends one request for each record of a batch, within the time of the call. */
import { systemClock } from "../../../base/clock.ts";
import { hasCode } from "../../../base/errors.ts";
import type { BatchView } from "../../../core/records/batch_view.ts";
import type { Failure, WriteCall } from "../contract/contract.ts";
import { unknownFault } from "../sink/unknown_fault.ts";
import { asRefusal, failureAt } from "../sink/write_encoded.ts";

/**
 * `send` throws InvalidArgument to refuse record `i`. After another error, or after half of the time,
 * the remaining records are not tried. So the router does not repeat the requests that have succeeded.
 * Among several, a record whose request has failed for an unknown cause gets that error, and is not "not tried".
 */
export async function sendEach(
  { count }: Pick<BatchView, "count">,
  { signal, timeoutMs, deadlineMs }: WriteCall,
  concurrency: number,
  send: (i: number) => Promise<void>,
): Promise<readonly Failure[]> {
  const failures: Failure[] = [];
  const outages: unknown[] = [];
  let next = 0;
  let hasFailed = false;
  // The first record is always tried. Otherwise a slow record never would be.
  const hasTime = (): boolean =>
    next === 0 || systemClock.monotonicMs() <= deadlineMs - timeoutMs / 2;
  const sendNext = async (): Promise<void> => {
    while (next < count && !hasFailed && !signal.aborted && hasTime()) {
      const i = next++;
      try {
        const refusal = await Promise.try(send, i).catch(asRefusal);
        if (refusal) failures.push(failureAt(i, refusal));
      } catch (error) {
        hasFailed = true;
        if (count > 1 && hasCode(error, unknownFault)) {
          failures.push(failureAt(i, error));
          return;
        }
        outages.push(error);
        failures.push(failureAt(i));
      }
    }
  };
  await Promise.all(
    Array.from({ length: Math.min(concurrency, count) }, sendNext),
  );
  if (next > 0 && outages.length === next) throw outages[0];
  if (next < count) failures.push({ from: next, to: count });
  return failures;
}
