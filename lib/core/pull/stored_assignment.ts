/** The record of one assignment, as a checkpoint in the replicated state. */
import { createHash } from "node:crypto";
import { Code, hasCode } from "../../base/errors.ts";
import type { ReplicatedState } from "../cluster/consensus/replicated_state.ts";
import { noCheckpoint } from "../cluster/state/checkpoints.ts";
import { clusterKinds } from "../net/access/checkpoint_kinds.ts";
import { type AssignmentRecord, freeAssignment } from "./assignment_record.ts";

/** The part of a source that one router pulls. */
export interface Assignment {
  readonly sourceId: string;
  readonly partition: number;
}

/** A source id can be as long as a whole key, so a key has its digest. */
export function assignmentKey({ sourceId, partition }: Assignment): string {
  const name = createHash("sha256").update(sourceId).digest("hex");
  return `${clusterKinds.holders.prefix}${name.slice(0, 32)}/${partition}/`;
}

/** A checkpoint in the state is replaced, and never changed. */
const parsed: WeakMap<object, AssignmentRecord> = new WeakMap();

export class StoredAssignment {
  readonly #replicated: ReplicatedState;
  readonly #key: string;

  constructor(replicated: ReplicatedState, key: string) {
    this.#replicated = replicated;
    this.#key = key;
  }

  /** As this router knows it. Undefined if no router has ever claimed the assignment. */
  get record(): AssignmentRecord | undefined {
    const checkpoint = this.#replicated.state.checkpoints.get(this.#key);
    if (checkpoint && !parsed.has(checkpoint)) {
      parsed.set(
        checkpoint,
        JSON.parse(new TextDecoder().decode(checkpoint.data)),
      );
    }
    return checkpoint && parsed.get(checkpoint);
  }

  /** Stores what `change` makes of the record. If another router was faster, it calls `change` again. */
  async update(
    change: (
      record: AssignmentRecord,
    ) => AssignmentRecord | Promise<AssignmentRecord>,
    signal: AbortSignal,
  ): Promise<void> {
    for (;;) {
      const { checkpoints } = await this.#replicated.upToDate(signal);
      const replaces = checkpoints.get(this.#key)?.checkpointId ?? noCheckpoint;
      const before = this.record ?? freeAssignment,
        after = await change(before);
      if (after === before) return;
      const saveCheckpoint = {
        serviceId: this.#key,
        checkpointId: crypto.randomUUID(),
        replaces,
        data: new TextEncoder().encode(JSON.stringify(after)),
      };
      const action = "store the holder of a partition";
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
