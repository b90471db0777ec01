/**
 * Starts the timers for the deadlines of calls. Most calls end long before their deadline, and a
 * timer costs more than any other part of a small call. So a call with a distant deadline gets its
 * timer only if it is still open after a moment. The deadline itself stays the same.
 *
 * This file also limits deadlines. The server of grpc-js 1.14.7 stores a grpc-timeout as 32 bits of
 * milliseconds, which is about 24 days. With a longer one, the call would fail at once.
 */
import { clearTimeout, setTimeout } from "node:timers";
import { ResolvingCall } from "@grpc/grpc-js/build/src/resolving-call.js";
import { BaseServerInterceptingCall } from "@grpc/grpc-js/build/src/server-interceptors.js";
import { systemClock } from "../../base/clock.ts";
import { Code } from "../../base/errors.ts";
import { timeoutMsMax } from "../../base/limits.ts";
import { PassingMap } from "../../base/passing_map.ts";
import { atTurnEnd } from "../../base/scheduler.ts";
import { deadlineTimerDelayMs } from "../limits.ts";

/** Marks grpc-js as patched, for every copy of this package in the process. */
const installed = Symbol.for("@conveyor/grpc call deadlines");

const timeoutForm = /^\d{1,8}[HMSmun]$/;
const unitMs: Readonly<Record<string, number>> = {
  H: 3_600_000,
  M: 60_000,
  S: 1_000,
  m: 1,
  u: 1e-3,
  n: 1e-6,
};

/** A call of a client. */
interface ClientCall {
  readonly deadline: number | Date;
  /** The start of the call, for the text of its error. */
  deadlineStartTime: number | null;
  runDeadlineTimer(): void;
  addStatusWatcher(ended: () => void): void;
  [installed]?: true;
}

/** A call that a server answers. */
interface ServedCall {
  readonly stream: { on(event: "close", ended: () => void): void };
  deadline: number;
  handleTimeoutHeader(timeout: string): void;
  sendStatus(status: { readonly code: Code; readonly details: string }): void;
}

/** Functions that start the timers of recent calls, by a number for each call. */
const delayed = new PassingMap<number, () => void>();
let count = 0;
let delay: NodeJS.Timeout | undefined;

/** Patches all calls that start from now on. Idempotent. */
export function installCallDeadlines(): void {
  const client = ResolvingCall.prototype as unknown as ClientCall;
  if (client[installed]) return;
  client[installed] = true;
  patchClients(client);
  patchServers(BaseServerInterceptingCall.prototype as unknown as ServedCall);
}

function patchClients(call: ClientCall): void {
  const runTimer = call.runDeadlineTimer;
  call.runDeadlineTimer = function (this: ClientCall) {
    const startMs = systemClock.nowMs();
    this.addStatusWatcher(startInTime(Number(this.deadline) - startMs, () => {
      runTimer.call(this);
      this.deadlineStartTime = startMs;
    }));
  };
}

function patchServers(call: ServedCall): void {
  const handleMalformed = call.handleTimeoutHeader;
  call.handleTimeoutHeader = function (this: ServedCall, timeout) {
    if (!timeoutForm.test(timeout)) return handleMalformed.call(this, timeout);
    const askedMs = Number.parseInt(timeout) * unitMs[timeout.at(-1)!]!;
    const ms = Math.min(Math.floor(askedMs), timeoutMsMax);
    this.deadline = systemClock.nowMs() + ms;
    this.stream.on("close", startInTime(ms, () => runServerTimer(this, ms)));
  };
}

function runServerTimer(call: ServedCall, timeoutMs: number): void {
  const leftMs = Math.min(call.deadline - systemClock.nowMs(), timeoutMs);
  const status = { code: Code.DeadlineExceeded, details: "Deadline exceeded" };
  const timer = setTimeout(() => call.sendStatus(status), Math.max(0, leftMs));
  call.stream.on("close", () => clearTimeout(timer));
}

/** Calls `start` now if the deadline is near, and otherwise in a moment. The result cancels that. */
function startInTime(leftMs: number, start: () => void): () => void {
  const number = ++count;
  if (leftMs < 2 * deadlineTimerDelayMs || leftMs === Infinity) start();
  else {
    delayed.set(number, start);
    delay ??= setTimeout(startDelayed, deadlineTimerDelayMs);
  }
  return () => {
    // The next call often starts in the same turn.
    if (delayed.delete(number) && delayed.size === 0) atTurnEnd(stopIfIdle);
  };
}

function startDelayed(): void {
  delay = undefined;
  for (const number of delayed.keys()) {
    delayed.get(number)!();
    delayed.delete(number);
  }
}

/** No timer may outlive the calls: it would delay the end of a program, and fail its tests. */
function stopIfIdle(): void {
  if (delayed.size > 0) return;
  clearTimeout(delay);
  delay = undefined;
}
