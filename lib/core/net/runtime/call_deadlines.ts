/**
 * Runs the timers for the deadlines of calls. Most calls end long before their deadline, and a
 * timer is a costly part of a small call. So a call with a distant deadline gets its
 * timer only if it is still open after a moment. The deadline itself stays the same.
 *
 * This file also limits deadlines. The server of grpc-js 1.14.7 stores a grpc-timeout as 32 bits of
 * milliseconds, which is about 24 days. With a longer one, the call would fail at once.
 */
import { clearTimeout, setTimeout } from "node:timers";
import { BaseServerInterceptingCall } from "@grpc/grpc-js/build/src/server-interceptors.js";
import { systemClock } from "../../../base/clock.ts";
import { Code } from "../../../base/errors.ts";
import { timeoutMsMax } from "../../../base/limits.ts";
import { PassingMap } from "../../../base/passing_map.ts";
import { atTurnEnd } from "../../../base/scheduler.ts";
import { markPatched } from "./patch_mark.ts";

/** A call with a distant deadline gets its timer after at most this time. */
export const deadlineTimerDelayMs = 100;

const timeoutForm = /^\d{1,8}[HMSmun]$/;
const unitMs: Readonly<Record<string, number>> = {
  H: 3_600_000,
  M: 60_000,
  S: 1_000,
  m: 1,
  u: 1e-3,
  n: 1e-6,
};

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
let willAdjust = false;

/** Patches all calls that servers receive from now on. Idempotent. */
export function installCallDeadlines(): void {
  const call = BaseServerInterceptingCall.prototype as unknown as ServedCall;
  if (!markPatched(call, "call deadlines")) return;
  const handleMalformed = call.handleTimeoutHeader;
  call.handleTimeoutHeader = function (this: ServedCall, timeout) {
    if (!timeoutForm.test(timeout)) return handleMalformed.call(this, timeout);
    const askedMs = Number.parseInt(timeout) * unitMs[timeout.at(-1)!]!;
    const ms = Math.min(Math.floor(askedMs), timeoutMsMax);
    this.deadline = systemClock.nowMs() + ms;
    const status = {
      code: Code.DeadlineExceeded,
      details: "Deadline exceeded",
    };
    this.stream.on("close", afterTimeout(ms, () => this.sendStatus(status)));
  };
}

/** The value of grpc-timeout for whole milliseconds. It may have eight digits. */
export function timeoutHeader(ms: number): string {
  return ms < 1e8 ? `${ms}m` : `${Math.ceil(ms / 1_000)}S`;
}

/** Calls `expire` after `ms`. The returned function cancels that. */
export function afterTimeout(ms: number, expire: () => void): () => void {
  const number = ++count;
  let timer: NodeJS.Timeout | undefined;
  if (ms < 2 * deadlineTimerDelayMs) timer = setTimeout(expire, ms);
  else {
    const endMs = systemClock.monotonicMs() + ms;
    delayed.set(number, () => {
      const leftMs = Math.ceil(endMs - systemClock.monotonicMs());
      timer = setTimeout(expire, Math.max(0, leftMs));
    });
    if (!delay) adjustSoon();
  }
  return () => {
    if (!delayed.delete(number)) clearTimeout(timer);
    else if (delayed.size === 0) adjustSoon();
  };
}

function startDelayed(): void {
  delay = undefined;
  for (const number of delayed.keys()) {
    delayed.get(number)!();
    delayed.delete(number);
  }
}

/** A server often answers within the turn, and a client often starts its next call in it. */
function adjustSoon(): void {
  if (!willAdjust) atTurnEnd(adjustDelay);
  willAdjust = true;
}

/** No timer may outlive the calls: it would delay the end of a program, and fail its tests. */
function adjustDelay(): void {
  willAdjust = false;
  if (delayed.size > 0) {
    delay ??= setTimeout(startDelayed, deadlineTimerDelayMs);
  } else if (delay) {
    clearTimeout(delay);
    delay = undefined;
  }
}
