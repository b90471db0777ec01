/** What a cluster keeps for a mirror, for tests without a router. */
import type {
  ReadGap,
  SinkGaps,
  StageMemory,
} from "../../../lib/connectors/shared/contract/contract.ts";

export class Memory implements StageMemory, SinkGaps {
  readonly #texts = new Map<string, string>();
  /** Whether each gap is accepted, by its id. */
  readonly #gaps = new Map<string, boolean>();

  load(name: string): Promise<string | undefined> {
    return Promise.resolve(this.#texts.get(name));
  }

  save(name: string, text: string): Promise<void> {
    return Promise.resolve(void this.#texts.set(name, text));
  }

  keep({ id }: ReadGap): Promise<void> {
    return Promise.resolve(
      void this.#gaps.set(id, this.#gaps.get(id) ?? false),
    );
  }

  pass(): Promise<void> {
    return this.#gaps.values().every(Boolean)
      ? Promise.resolve()
      : new Promise(() => {});
  }

  accept(): void {
    for (const id of this.#gaps.keys()) this.#gaps.set(id, true);
  }
}
