/** The cursors of a source that runs in a process of its own. */
import { CheckpointClient } from "../../clients/checkpoint_client.ts";
import { cursorTimeoutMs } from "./cursors/limits.ts";
import type { RegisterOptions } from "./register_options.ts";
import { connectionOf, serviceFolderFor } from "./service_folder.ts";
import {
  checkpointOf,
  cursorIn,
  cursorKey,
  type CursorStore,
  type SavedCursor,
} from "./cursors/cursor_store.ts";

const options = { timeoutMs: cursorTimeoutMs };

export class RouterCursors implements CursorStore {
  readonly #register: RegisterOptions;
  #client: Promise<CheckpointClient> | undefined;

  constructor(register: RegisterOptions) {
    this.#register = register;
  }

  async load(
    sourceId: string,
    partition: number,
  ): Promise<SavedCursor | undefined> {
    const client = await this.#connected();
    return cursorIn(
      await client.checkpoint(cursorKey(sourceId, partition), options),
    );
  }

  async save(
    sourceId: string,
    partition: number,
    saved: SavedCursor,
  ): Promise<void> {
    const client = await this.#connected();
    await client.saveCheckpoint(
      checkpointOf(sourceId, partition, saved),
      options,
    );
  }

  async epoch(sourceId: string, partition: number): Promise<number> {
    const client = await this.#connected();
    return (await client.committedPositions(sourceId, options)).get(partition)
      ?.epoch ?? 0;
  }

  async close(): Promise<void> {
    await this.#client?.then((client) => client.close(), () => {});
  }

  #connected(): Promise<CheckpointClient> {
    const register = this.#register;
    return this.#client ??= CheckpointClient.connect(
      register.router,
      connectionOf(register, serviceFolderFor(register)),
    ).catch(
      (error) => {
        this.#client = undefined;
        throw error;
      },
    );
  }
}
