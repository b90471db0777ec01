/** Stores the target key that a sink has learned from its server. */
import type { Log } from "../../../base/log.ts";
import { inTime } from "../../../base/pause.ts";
import type { StageMemory } from "../contract/contract.ts";
import { digest } from "../contract/digest.ts";
import type { TargetKeys } from "../contract/target_keys.ts";

/** Time that a write waits until the cluster has stored the key of its target. Then the write goes on. */
const targetKeyWaitMs = 250;

/** The name of the text in the memory of the stage. Each router reads it there. */
export const targetKeyName = "target key";

/** The parts of a stored note. Undefined if it is about other options, which can name another target. */
export function notedParts(
  note: string | undefined,
  options: string,
): readonly string[] | undefined {
  const { of, parts } = JSON.parse(note ?? "{}");
  return of === digest([options]) ? parts : undefined;
}

export class TargetKeyNote implements TargetKeys {
  readonly #memory: StageMemory;
  readonly #log: Log;
  readonly #of: string;
  /** The targets that replace records, or may. */
  readonly #parts = new Map<string, readonly string[] | undefined>();
  #wanted: string | undefined;
  #stored: string | undefined;
  #storing: Promise<void> | undefined;

  /** `options` is the JSON of the stage, with references to secrets. */
  constructor(memory: StageMemory, log: Log, options: string) {
    this.#memory = memory;
    this.#log = log;
    this.#of = digest([options]);
  }

  async note(parts: readonly string[] | undefined, target = ""): Promise<void> {
    const before = this.#wanted, known = this.#parts;
    const earlier = known.has(target) ? known.get(target) : [];
    if (!before || earlier?.join() !== parts?.join()) {
      if (parts?.length === 0) known.delete(target);
      else known.set(target, parts);
      const all = [...new Set([...known.values()].flat())].sort();
      const union = all.includes(undefined) ? undefined : all;
      this.#wanted = JSON.stringify({ of: this.#of, parts: union });
    }
    if (this.#wanted === this.#stored) return;
    this.#storing ??= this.#store().finally(() => this.#storing = undefined);
    if (this.#wanted !== before) await inTime(targetKeyWaitMs, this.#storing);
  }

  async #store(): Promise<void> {
    try {
      while (this.#stored !== this.#wanted) {
        const text = this.#wanted!;
        if (await this.#memory.load(targetKeyName) !== text) {
          await this.#memory.save(targetKeyName, text);
        }
        this.#stored = text;
      }
    } catch (reason) {
      this.#stored = undefined;
      this.#log.debug("Cannot store the key of a target", { reason });
    }
  }
}
