/** The record of one share in the replicated state. It is a checkpoint, so routers of earlier versions replicate it too. */
import { createHash } from "node:crypto";
import { Code, hasCode } from "../../base/errors.ts";
import type { ReplicatedState } from "../../metadata/consensus/replicated_state.ts";
import { noCheckpoint } from "../../metadata/state/checkpoints.ts";
import { freeShare, type ShareRecord } from "./share_record.ts";

/** The part of a source that one router pulls. */
export interface Share {
  readonly sourceId: string;
  readonly partition: number;
}

/** Begins the service id of each such checkpoint. */
export const shareKeysPrefix = "conveyor/shares/";

export class StoredShare {
  readonly #replicated: ReplicatedState;
  readonly #share: Share;
  readonly #key: string;
  #parsed:
    | { readonly data: Uint8Array; readonly record: ShareRecord }
    | undefined;

  constructor(replicated: ReplicatedState, share: Share) {
    this.#replicated = replicated;
    this.#share = share;
    // A source id can be as long as a whole key.
    const name = createHash("sha256").update(share.sourceId).digest("hex");
    this.#key = `${shareKeysPrefix}${name.slice(0, 32)}/${share.partition}/`;
  }

  /** As this router knows it. Undefined if no router has ever claimed the share. */
  get record(): ShareRecord | undefined {
    const { data } = this.#replicated.state.checkpoints.get(this.#key) ?? {};
    if (data === undefined) return undefined;
    if (this.#parsed?.data !== data) {
      this.#parsed = {
        data,
        record: JSON.parse(new TextDecoder().decode(data)),
      };
    }
    return this.#parsed.record;
  }

  /** Stores what `change` makes of the record. If another router was faster, it calls `change` again. */
  async update(
    change: (record: ShareRecord) => ShareRecord,
    signal: AbortSignal,
  ): Promise<void> {
    const { sourceId, partition } = this.#share;
    for (;;) {
      const { checkpoints } = await this.#replicated.upToDate(signal);
      const before = this.record ?? freeShare, after = change(before);
      if (after === before) return;
      const saveCheckpoint = {
        serviceId: this.#key,
        checkpointId: crypto.randomUUID(),
        replaces: checkpoints.get(this.#key)?.checkpointId ?? noCheckpoint,
        data: new TextEncoder().encode(JSON.stringify(after)),
      };
      const action =
        `store the holder of partition ${partition} of source "${sourceId}"`;
      try {
        return void await this.#replicated.change(
          action,
          { saveCheckpoint },
          signal,
        );
      } catch (error) {
        if (!hasCode(error, Code.Aborted)) throw error;
      }
    }
  }
}
