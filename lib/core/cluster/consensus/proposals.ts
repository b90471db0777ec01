/**
 * Requests of the leader that wait to be applied, by id. If a request is repeated, both callers
 * wait for the same result. If the node loses the lead, the result is unknown, so all requests
 * fail. Callers can repeat them with the same ids, and they are still applied once.
 */
import { PassingMap } from "../../../base/passing_map.ts";

/** The result of an applied request. */
export interface Proposed {
  /** The index of its entry, or a later index at which it is certainly applied. */
  readonly index: number;
  readonly answer: Uint8Array;
}

interface Waiting {
  readonly promise: Promise<Proposed>;
  readonly resolve: (proposed: Proposed) => void;
  readonly reject: (reason: Error) => void;
}

/** Requests in flight on this node. */
export class Proposals {
  readonly #waiting = new PassingMap<string, Waiting>();

  get size(): number {
    return this.#waiting.size;
  }

  /** The result of a request that is already in flight. */
  get(request: string): Promise<Proposed> | undefined {
    return this.#waiting.get(request)?.promise;
  }

  /** Adds a request. Resolves with its result. */
  open(request: string): Promise<Proposed> {
    const waiting = Promise.withResolvers<Proposed>();
    this.#waiting.set(request, waiting);
    return waiting.promise;
  }

  settle(request: string, proposed: Proposed): void {
    this.#waiting.get(request)?.resolve(proposed);
    this.#waiting.delete(request);
  }

  refuse(request: string, reason: Error): void {
    this.#waiting.get(request)?.reject(reason);
    this.#waiting.delete(request);
  }

  refuseAll(reason: Error): void {
    for (const request of this.#waiting.keys()) {
      this.refuse(request, reason);
    }
  }

  /** Resolves the requests that a restored snapshot contains. */
  settleApplied(
    index: number,
    answerTo: (request: string) => Uint8Array | undefined,
  ): void {
    for (const request of this.#waiting.keys()) {
      const answer = answerTo(request);
      if (answer !== undefined) this.settle(request, { index, answer });
    }
  }
}
