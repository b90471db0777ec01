/**
 * Recognises the retry of a request to a source with a port. A retry waits for the records of the first attempt.
 * If they are settled after their sender has left, the next retry succeeds at once. These tables end with the driver,
 * as at a pause. The flow's `Retries` then recognises the records that were in flight.
 */
import { systemClock } from "../../../base/clock.ts";
import { Code, ConveyorError } from "../../../base/errors.ts";
import { invariant } from "../../../base/invariant.ts";
import { LeftKeys } from "../../../base/left_keys.ts";
import { PassingMap } from "../../../base/passing_map.ts";
import type { KeyedRequest } from "../../../connectors/shared/contract/listener_contract.ts";

type Reasons = readonly string[];

/** The first attempt of a request, until its records are settled. */
export interface OpenRequest {
  readonly identity: string;
  /** True if the sender of its latest attempt has left, or has got an error. */
  isLeft: boolean;
  /** True once one of its records is settled. */
  hasSettled?: true;
  readonly retries: PromiseWithResolvers<Reasons>[];
  /** The answer to its latest retry. */
  latest?: PromiseWithResolvers<Reasons>;
}

export class RequestRetries {
  readonly #open: PassingMap<string, OpenRequest> = new PassingMap();
  #settled: LeftKeys<string> = new LeftKeys(systemClock);

  /** True once for a settled request whose sender has had no answer. */
  fetchSettled({ identity, onLeft }: KeyedRequest): boolean {
    if (!this.#settled.prune() || !this.#settled.has(identity)) return false;
    let isLeft = false;
    onLeft(() => isLeft = true);
    if (!isLeft) this.#settled.delete(identity);
    return true;
  }

  /** The answer to a retry. Undefined if no earlier attempt is open. */
  join({ identity, onLeft }: KeyedRequest): Promise<Reasons> | undefined {
    const open = this.#open.get(identity);
    if (open === undefined) return undefined;
    const answer = Promise.withResolvers<Reasons>();
    open.isLeft = false;
    open.latest = answer;
    open.retries.push(answer);
    // A long outage would otherwise keep each attempt in memory.
    onLeft(() => {
      const at = open.retries.indexOf(answer);
      if (at < 0) return;
      open.retries.splice(at, 1);
      open.isLeft ||= open.latest === answer;
      answer.reject(new ConveyorError(Code.Canceled, "The sender has left"));
    });
    return answer.promise;
  }

  begin({ identity, onLeft }: KeyedRequest): OpenRequest {
    invariant(!this.#open.get(identity), "a request is delivered twice");
    const open: OpenRequest = { identity, isLeft: false, retries: [] };
    this.#open.set(identity, open);
    onLeft(() => open.isLeft ||= open.latest === undefined);
    return open;
  }

  /** With `reasons`, some records can never be accepted. */
  settle(open: OpenRequest, reasons: Reasons): void {
    const isKnown = this.#open.get(open.identity) === open;
    if (isKnown && open.isLeft && reasons.length === 0) {
      this.#settled.add(open.identity);
    }
    this.forget(open);
    for (const { resolve } of open.retries.splice(0)) resolve(reasons);
  }

  /** Fails the retries that wait. The records stay in the flow. */
  refuse(open: OpenRequest, error: ConveyorError): void {
    open.isLeft = true;
    for (const { reject } of open.retries.splice(0)) reject(error);
  }

  /** No later request is the retry of an earlier one. The retries that wait get their answers. */
  forgetAll(): void {
    this.#open.clear();
    this.forgetSettled();
  }

  /** The flow joins the other records of a request that is partly settled. */
  forgetSettled(): void {
    for (const open of this.#open.values()) {
      if (open.hasSettled) this.forget(open);
    }
    this.#settled = new LeftKeys(systemClock);
  }

  /** The next attempt does not wait for this one. */
  forget(open: OpenRequest): void {
    const { identity } = open;
    if (this.#open.get(identity) === open) this.#open.delete(identity);
  }
}
