/** Passes the tables of a snapshot from the source of a run to its sinks. They are too large to store, and no later run needs them. */
import { Code, ConveyorError } from "../../base/errors.ts";
import type { StageMemory } from "../../connector/contract.ts";
import { snapshotName } from "../../connector/snapshot.ts";

export class SnapshotMemory {
  #tables: string | undefined;

  /** `isRead` is true if the run reads a snapshot. */
  constructor(private readonly isRead: () => boolean) {}

  around(memory: StageMemory): StageMemory {
    return {
      load: async (name) => {
        if (name !== snapshotName) return await memory.load(name);
        if (this.#tables || !this.isRead()) return this.#tables;
        throw new ConveyorError(Code.Unavailable, "The snapshot has not begun");
      },
      save: async (name, text) => {
        if (name === snapshotName) this.#tables = text;
        else await memory.save(name, text);
      },
    };
  }
}
