/**
 * Tells a member from a copy of its disk. A copy has all ids of its original, and may count more starts.
 * But only one run answers when this node dials the member's address, and only that run is believed.
 */
import { abortable } from "../../../base/abortable.ts";
import type { Hello } from "./transport.ts";

type Answer = Pick<Hello, "run" | "secretDigest">;

export class PeerRuns {
  /** For each dialled peer, the run that has answered last. Undefined before the first answer. */
  #runs = new Map<number, Answer | undefined>();
  readonly #waiting = new Set<() => void>();

  get dialled(): readonly number[] {
    return [...this.#runs.keys()];
  }

  /** Replaces the peers that this node dials. */
  setDialled(nodeIds: Iterable<number>): void {
    this.#runs = new Map(Array.from(nodeIds, (id) => [id, this.#runs.get(id)]));
    this.#wake();
  }

  /** Takes the Hello that has answered at a member's address. */
  answered(hello: Hello): void {
    if (!this.#runs.has(hello.nodeId)) return;
    this.#runs.set(hello.nodeId, hello);
    this.#wake();
  }

  /** A node that is not dialled has no address to compare. Secrets are compared if both Hellos have one. */
  isBelieved({ nodeId, run, secretDigest }: Hello): boolean {
    if (!this.#runs.has(nodeId)) return true;
    const answer = this.#runs.get(nodeId);
    const expected = answer?.secretDigest ?? secretDigest;
    return answer?.run === run && (secretDigest ?? expected) === expected;
  }

  /** True if a member has answered with this digest. Undefined asks for a member that has answered with none. */
  hasSecretDigest(digest: string | undefined): boolean {
    return this.#runs.values()
      .some((answer) => answer !== undefined && answer.secretDigest === digest);
  }

  /** For a copy, this ends only with `signal`. */
  async untilBelieved(hello: Hello, signal: AbortSignal): Promise<void> {
    while (!this.isBelieved(hello)) {
      const { promise, resolve } = Promise.withResolvers<void>();
      this.#waiting.add(resolve);
      await abortable(promise, signal)
        .finally(() => this.#waiting.delete(resolve));
    }
  }

  #wake(): void {
    for (const wake of this.#waiting) wake();
  }
}
