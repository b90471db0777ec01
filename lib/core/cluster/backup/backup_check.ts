/**
 * Checks a whole backup without restoring it, piece by piece as its bytes arrive. So damage is
 * found before the backup is stored or restored.
 */
import type { BackupHead } from "../../../../proto/messages/state.ts";
import { StateBuilder } from "../state/state_builder.ts";
import { Tables } from "../state/tables.ts";
import { BackupReader } from "./backup_format.ts";

/** The summary of a backup. */
export interface CheckedBackup {
  readonly head: BackupHead;
  /** The number of its last command. */
  readonly commands: number;
  readonly services: number;
  readonly pipelines: number;
  readonly pipelineIds: ReadonlySet<string>;
  /** The stored configuration of each pipeline. */
  readonly configs: readonly Uint8Array[];
}

/** Checks one backup. DataLoss if it is damaged, FailedPrecondition if a newer version wrote it. */
export class BackupCheck {
  readonly #reader: BackupReader = new BackupReader();
  readonly #builder: StateBuilder = new StateBuilder(new Tables());

  /** Checks the next bytes. */
  push(piece: Uint8Array): void {
    const state = this.#reader.push(piece);
    if (state.length > 0) this.#builder.push(state);
  }

  /** Finishes the check after the last byte. */
  finish(): CheckedBackup {
    const { head } = this.#reader;
    const { tables: { services, pipelines }, commands } = this.#builder
      .finish();
    const stored = pipelines.list();
    return {
      head,
      commands,
      services: services.size,
      pipelines: pipelines.size,
      pipelineIds: new Set(stored.map(({ pipelineId }) => pipelineId)),
      configs: stored.map(({ config }) => config),
    };
  }

  /** Passes the bytes on, and ends with an error if they are not a complete backup. */
  async *watch(
    bytes: AsyncIterable<Uint8Array>,
  ): AsyncGenerator<Uint8Array, void, void> {
    for await (const piece of bytes) {
      this.push(piece);
      yield piece;
    }
    this.finish();
  }
}
