/**
 * The latest applied requests with their answers. A caller repeats a request if its answer was
 * lost. It then gets the same answer, and the state does not change. The table is part of the
 * replicated state, so every node drops a request at the same entry.
 */

/**
 * Requests with stored answers, for repeats, and the bytes of these. The oldest are deleted first.
 */
export const requestsKeptMax = 65_536;
export const requestsKeptBytesMax = 16 * 1024 * 1024;

/**
 * Answers by request, oldest first. An answer is kept as hexadecimal text, which is the smallest copy. Its
 * bytes are part of a block that many messages share, and would keep that whole block in memory.
 */
export class RequestTable {
  readonly #answers = new Map<string, string>();
  /**
   * The iterator is never restarted. Deleted entries leave gaps in the map, and a new iterator
   * would cross tens of thousands of them at every request. It holds the map's former tables until
   * its next step, so each deletion must come with a step.
   */
  readonly #oldest = this.#answers.entries();
  #bytes = 0;

  /** Number of stored requests. */
  get size(): number {
    return this.#answers.size;
  }

  /** The answer of a request. Undefined if it was not applied, or long ago. */
  get(key: string): Uint8Array | undefined {
    const answer = this.#answers.get(key);
    return answer === undefined ? undefined : Uint8Array.fromHex(answer);
  }

  /** Stores an answer, and drops the oldest ones above the limits. */
  set(key: string, answer: Uint8Array): void {
    this.#answers.set(key, answer.toHex());
    this.#bytes += answer.length;
    while (
      this.#answers.size > requestsKeptMax || this.#bytes > requestsKeptBytesMax
    ) {
      const [oldest, dropped] = this.#oldest.next().value!;
      this.#answers.delete(oldest);
      this.#bytes -= dropped.length / 2;
    }
  }

  /** All requests and their hexadecimal answers at this moment, oldest first. */
  entries(): readonly (readonly [string, string])[] {
    return [...this.#answers];
  }
}
