/** The error of a request after which its record waits. */
import { blame } from "../../../base/blame.ts";
import { systemClock } from "../../../base/clock.ts";
import type { Note } from "../../network_protocol.ts";

export const tooManyRequests = 429;

export interface OutageFacts {
  readonly status?: number | undefined;
  /** The end of a pause that the server has asked for, on the monotonic clock. */
  readonly untilMs?: number;
  /** The server, if the request has reached it. */
  readonly origin?: string | undefined;
  /** True if the server has turned the request away, for a quota or by asking for a pause. */
  readonly isRefusal?: boolean;
  /** True if the request got no answer in time. */
  readonly isTimeout?: boolean;
  /** The start of the server's answer. */
  readonly reason?: string;
}

/** A server cannot work now. A message names no path or query, as these can hold a secret. */
export class Outage extends Error {
  readonly status: number | undefined;
  readonly untilMs: number;
  readonly origin: string | undefined;
  readonly isRefusal: boolean;
  readonly isTimeout: boolean;
  readonly reason: string;

  constructor(message: string, facts: OutageFacts) {
    super(message);
    this.status = facts.status;
    this.untilMs = facts.untilMs ?? 0;
    this.origin = facts.origin;
    this.isRefusal = facts.isRefusal ?? false;
    this.isTimeout = facts.isTimeout ?? false;
    this.reason = facts.reason ?? "";
  }

  /** False for a timeout, and for a status such as 500, which one record can cause. */
  get isAwayOrBusy(): boolean {
    const { status } = this;
    if (status === undefined) return !this.isTimeout;
    return this.isRefusal || blame({ status }) !== "either";
  }

  /** The message with the server's own words. */
  get description(): string {
    return this.reason ? `${this.message}: ${this.reason}` : this.message;
  }

  failure(isStuck: boolean): NonNullable<Note["failure"]> {
    const ms = Math.max(0, Math.ceil(this.untilMs - systemClock.monotonicMs()));
    return {
      message: this.description,
      isOutage: true,
      retryDelayMs: ms,
      isStuck,
    };
  }
}
