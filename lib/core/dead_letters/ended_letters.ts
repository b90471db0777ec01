/**
 * The ids of sidecars' dead letters that were replayed or discarded here. A sidecar that gets no answer sends a
 * dead letter to another router. So a lost store can have had it too, and its spare must not be adopted.
 *
 *     ["e", id]     an empty value
 */
import type { KvEntry } from "../cluster/store/kv.ts";
import type { LetterWrite } from "./erasing_kv.ts";
import { isNamedBySidecar } from "./letter_id.ts";

/** Replayed and discarded dead letters of sidecars whose ids a router remembers, so that no spare brings them back. */
const endedLettersKept = 50_000;

const prefix = "e";
const empty = new Uint8Array(0);

export class EndedLetters {
  /** The oldest comes first. */
  readonly #ids: Set<string> = new Set();

  async load(
    list: (prefix: Deno.KvKey) => AsyncIterable<KvEntry>,
  ): Promise<void> {
    for await (const { key } of list([prefix])) this.#ids.add(String(key[1]));
  }

  has(id: string): boolean {
    return this.#ids.has(id);
  }

  /** Returns the writes that store these ids, and that forget the oldest. */
  add(ids: readonly string[]): LetterWrite[] {
    const writes: LetterWrite[] = [];
    for (const id of ids.filter(isNamedBySidecar)) {
      this.#ids.add(id);
      writes.push({ key: [prefix, id], value: empty });
    }
    for (const id of this.#ids) {
      if (this.#ids.size <= endedLettersKept) break;
      this.#ids.delete(id);
      writes.push({ key: [prefix, id], value: undefined });
    }
    return writes;
  }
}
