/** Ends a producer's wait for acks at its timeout or its signal. */
import { Code, ConveyorError } from "../lib/base/errors.ts";
import { requiredObject, timeOption } from "../lib/base/options.ts";
import {
  optionNames,
  refuseUnknownOptions,
} from "../lib/base/unknown_options.ts";
import { requireSignal } from "../lib/core/net/call_options.ts";

/** Limits the wait of `SourceClient.push` or `drain`. The records may still arrive after it. */
export interface PushOptions {
  /** Time until the call rejects with DeadlineExceeded, in ms. @default none */
  readonly timeoutMs?: number | undefined;
  /** The call rejects with Canceled when it aborts, or with DeadlineExceeded for `AbortSignal.timeout`. @default none */
  readonly signal?: AbortSignal | undefined;
}

const pushNames = optionNames<PushOptions>({ timeoutMs: true, signal: true });

export const mayArrive =
  "The records may still arrive. To retry safely, give each record an id.idempotencyKey";

/** Node.js warns of a leak if a signal has over ten listeners, so all waits of a signal share one. */
const waits = new WeakMap<AbortSignal, Set<() => void>>();

export function requirePushOptions(owner: string, options: PushOptions): void {
  const { timeoutMs, signal } = requiredObject("options", options);
  timeOption("timeoutMs", timeoutMs, 0);
  requireSignal(signal);
  refuseUnknownOptions(owner, options, pushNames);
}

/** The error of a call whose signal has aborted already. */
export function abortOf({ signal }: PushOptions): ConveyorError | undefined {
  return signal?.aborted ? aborted(signal) : undefined;
}

/** Calls `leave` at the limit, unless the returned function was called before. It ignores an earlier abort. */
export function limitWait(
  { timeoutMs, signal }: PushOptions,
  leave: (reason: ConveyorError) => void,
): () => void {
  const timer = timeoutMs &&
    setTimeout(() => leave(late(timeoutMs)), timeoutMs);
  const onAbort = (): void => leave(aborted(signal!));
  const ofSignal = signal && waitsOf(signal).add(onAbort);
  return () => {
    if (timer) clearTimeout(timer);
    ofSignal?.delete(onAbort);
    if (ofSignal?.size === 0) signal!.removeEventListener("abort", endWaits);
  };
}

function waitsOf(signal: AbortSignal): Set<() => void> {
  const found = waits.get(signal) ?? new Set();
  waits.set(signal, found);
  if (found.size === 0) signal.addEventListener("abort", endWaits);
  return found;
}

function endWaits(this: AbortSignal): void {
  for (const onAbort of waits.get(this)!) onAbort();
}

function late(timeoutMs: number): ConveyorError {
  return new ConveyorError(
    Code.DeadlineExceeded,
    `Push not settled within ${timeoutMs} ms. ${mayArrive}`,
  );
}

function aborted({ reason }: AbortSignal): ConveyorError {
  return new ConveyorError(
    reason?.name === "TimeoutError" ? Code.DeadlineExceeded : Code.Canceled,
    `Push not settled before its signal aborted. ${mayArrive}`,
    { cause: reason },
  );
}
