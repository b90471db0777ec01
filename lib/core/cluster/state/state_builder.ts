/**
 * Builds a state from the chunks of a snapshot, one at a time, so that a large snapshot does not
 * block the process. Damaged chunks cause DataLoss, and chunks of a newer version
 * FailedPrecondition.
 */
import { Code, ConveyorError } from "../../../base/errors.ts";
import type { SnapshotEntry } from "../../../../proto/messages/state.ts";
import { commandLevel } from "./command_levels.ts";
import { SnapshotReader } from "./snapshot_reader.ts";
import type { Tables } from "./tables.ts";
import type { BuiltState } from "./types.ts";

/** The command level that introduced each kind of entry. Kinds without a row have level 0. */
const entryLevels: { readonly [kind in keyof SnapshotEntry]?: number } = {
  partitionHolds: 1,
  pipelineChange: 3,
};

/** Fills empty tables. */
export class StateBuilder {
  readonly #tables: Tables;
  readonly #level: number;
  readonly #reader: SnapshotReader = new SnapshotReader();

  /** Refuses entries that `level` does not have. */
  constructor(tables: Tables, level: number = commandLevel) {
    this.#tables = tables;
    this.#level = level;
  }

  /** Loads the next piece of the snapshot. Pieces can be cut anywhere. */
  push(chunk: Uint8Array): void {
    const aggregates = this.#tables.aggregates();
    for (const entry of this.#reader.push(chunk)) {
      const [kind] = Object.keys(entry) as (keyof SnapshotEntry)[];
      const isLater = kind && (entryLevels[kind] ?? 0) > this.#level;
      if (isLater || !aggregates.some((aggregate) => aggregate.load(entry))) {
        throw new ConveyorError(
          Code.FailedPrecondition,
          "Cannot restore snapshot: it has an entry of a kind that this version does not know",
        );
      }
    }
  }

  /** Returns the state after the last chunk. */
  finish(): BuiltState {
    this.#reader.end();
    const commands = this.#reader.header?.commands ?? 0;
    return { tables: this.#tables, commands };
  }
}
