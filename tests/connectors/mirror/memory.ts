/** What a cluster keeps for a mirror, for tests without a router. */
import type { ReadGap, SinkMemory } from "../../../lib/connector/contract.ts";

export class Memory implements SinkMemory {
  #text: string | undefined;
  /** Whether each gap is accepted, by its id. */
  readonly #gaps = new Map<string, boolean>();

  load(): Promise<string | undefined> {
    return Promise.resolve(this.#text);
  }

  save(text: string): Promise<void> {
    return Promise.resolve(void (this.#text = text));
  }

  keepGap({ id }: ReadGap): Promise<void> {
    return Promise.resolve(
      void this.#gaps.set(id, this.#gaps.get(id) ?? false),
    );
  }

  passGaps(): Promise<void> {
    return this.#gaps.values().every(Boolean)
      ? Promise.resolve()
      : new Promise(() => {});
  }

  accept(): void {
    for (const id of this.#gaps.keys()) this.#gaps.set(id, true);
  }
}
