/** Passes the tables of a snapshot from the source of a run to its sinks. They are too large to store, and no later run needs them. */
import { Code, ConveyorError } from "../../../base/errors.ts";
import type { StageMemory } from "../../../connectors/shared/contract/contract.ts";
import { snapshotName } from "../../../connectors/shared/contract/snapshot.ts";

export class SnapshotMemory {
  readonly #texts = new Map<string, string>();

  /** `isRead` is true if the run reads a snapshot. */
  constructor(private readonly isRead: () => boolean) {}

  around(memory: Required<StageMemory>): Required<StageMemory> {
    return {
      changed: (name, known, signal) => memory.changed(name, known, signal),
      load: async (name) => {
        if (!name.startsWith(snapshotName)) return await memory.load(name);
        if (this.#texts.size > 0 || !this.isRead()) {
          return this.#texts.get(name);
        }
        throw new ConveyorError(Code.Unavailable, "The snapshot has not begun");
      },
      save: async (name, text) => {
        if (name.startsWith(snapshotName)) this.#texts.set(name, text);
        else await memory.save(name, text);
      },
    };
  }
}
