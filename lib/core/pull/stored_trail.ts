/**
 * Hands the trail of a read to the next read of its partition, on any router. It is a checkpoint beside the cursor,
 * which a read can ignore at the price of repeats. It counts for one read only, and not after a deletion, a restore, or
 * a reset for all sinks.
 */
import { messageOf } from "../../base/errors.ts";
import { log } from "../../base/log.ts";
import { withTimeout } from "../../base/pause.ts";
import type { ReplicatedState } from "../cluster/consensus/replicated_state.ts";
import type { Fence } from "../flow/acks/fence.ts";
import type { Rewound } from "../flow/acks/inbound_batch.ts";
import { ReadTrail } from "../flow/acks/read_trail.ts";
import { meaningOfKey, sourceKinds } from "../net/access/checkpoint_kinds.ts";
import { decodePassed, encodePassed } from "./passed_form.ts";
import type { Assignment } from "./stored_assignment.ts";

/** Time for the cluster to store a trail. Then its records come again. */
const trailWriteMs = 3_000;

/** Names the stored cursor of a partition. */
export interface CursorMark {
  /** Changes when a reset replaces the cursor, and with the deletion of the pipeline. */
  readonly reset: string;
  /** The number of the latest restore. It is not stored. */
  readonly restoredAt: number;
  /** The stored requests to rewind the cursor, the oldest first. Their ids count from 1. */
  readonly rewinds: readonly { id: number; sinks?: Rewound["sinks"] }[];
  /** Changes with each read that sends a record. */
  readonly read: string;
}

export interface TrailParts {
  readonly replicated: ReplicatedState;
  readonly markOf: (assignment: Assignment) => CursorMark;
}

export class StoredTrail {
  readonly trail: ReadTrail = new ReadTrail();
  readonly #parts: TrailParts;
  readonly #assignment: Assignment;
  readonly #fence: Fence;
  /** As the read has found it. */
  #mark: CursorMark | undefined;
  /** True while the cluster has the trail of the last read. */
  #hasInherited = false;
  #writes: Promise<void> = Promise.resolve();
  #isStored = false;

  constructor(parts: TrailParts, assignment: Assignment, fence: Fence) {
    this.#parts = parts;
    this.#assignment = assignment;
    this.#fence = fence;
  }

  /** Call this before the read begins, with a state that is up to date. */
  load(): void {
    const { replicated: { state }, markOf } = this.#parts;
    const mark = this.#mark = markOf(this.#assignment);
    const { checkpointId, data } = state.checkpoints.get(this.#key) ?? {};
    if (checkpointId !== sourceKinds.trail.id || !data?.length) return;
    this.#hasInherited = true;
    // Requests to rewind can have followed the trail.
    for (const id of [...mark.rewinds.map(({ id }) => id - 1), lastId(mark)]) {
      const left = decodePassed(data, textOf(mark, id));
      if (left === undefined) continue;
      this.trail.inherit(left);
      return this.#takeRewinds(mark, id);
    }
  }

  /** The read has sent a record, so the stored trail only takes room. */
  outdate(): void {
    if (!this.#hasInherited) return;
    this.#hasInherited = false;
    this.#write(new Uint8Array(0));
  }

  /** The read goes on after a reset for some sinks, which must get the records again. */
  rewound(): void {
    if (this.#mark === undefined) return;
    const mark = this.#parts.markOf(this.#assignment);
    this.#takeRewinds(mark, lastId(this.#mark));
    this.#mark = { ...this.#mark, rewinds: mark.rewinds };
  }

  /** Only the first call stores. Never rejects. */
  store(): Promise<void> {
    if (!this.#isStored) this.#storeOnce();
    this.#isStored = true;
    return this.#writes;
  }

  #takeRewinds({ rewinds }: CursorMark, afterId: number): void {
    for (const { id, sinks } of rewinds) {
      if (id > afterId) this.trail.reset({ id, sinks });
    }
  }

  #storeOnce(): void {
    this.rewound();
    const mark = this.#parts.markOf(this.#assignment), before = this.#mark;
    if (before?.reset !== mark.reset || before.read === mark.read) return;
    if (before.restoredAt !== mark.restoredAt) return;
    // The repair of a late write needs the newer records once more.
    if (this.#fence.watches.size > 0 || this.#fence.lease.leftMs() <= 0) return;
    const passed = this.trail.passed();
    if (passed.prints.length > 0) {
      this.#write(encodePassed(textOf(mark, lastId(mark)), passed));
    }
  }

  get #key(): string {
    const { sourceId, partition } = this.#assignment;
    return `${sourceId}/${partition}/passed/`;
  }

  #write(data: Uint8Array): void {
    this.#writes = this.#writes
      .then(() => saveTrail(this.#parts.replicated, this.#key, data))
      .then(() => {}, (error) => {
        if (data.length === 0) return;
        log.warn("Records behind a waiting one will be repeated", {
          source: this.#assignment.sourceId,
          reason: messageOf(error),
        });
      });
  }
}

/** Frees the bytes of a deleted pipeline's trails. They stopped counting with the deletion itself. Never rejects. */
export async function removeTrails(
  replicated: ReplicatedState,
  pipelineId: string,
): Promise<void> {
  const trails = replicated.state.checkpoints.under(`${pipelineId}/`)
    .filter(({ serviceId, data }) =>
      data.length > 0 && isTrailOf(pipelineId, serviceId)
    );
  await Promise.allSettled(
    trails.map(({ serviceId }) =>
      saveTrail(replicated, serviceId, new Uint8Array(0))
    ),
  );
}

/** The id of another pipeline can begin with this id and a slash. */
function isTrailOf(pipelineId: string, key: string): boolean {
  const { kind, source } = meaningOfKey(key);
  return kind === sourceKinds.trail &&
    source?.lastIndexOf("/") === pipelineId.length;
}

function saveTrail(
  replicated: ReplicatedState,
  serviceId: string,
  data: Uint8Array,
): Promise<unknown> {
  const saveCheckpoint = {
    serviceId,
    checkpointId: sourceKinds.trail.id,
    data,
  };
  const action = "store the records that have passed a waiting one";
  return withTimeout(
    replicated.timeoutMs(trailWriteMs),
    (signal) => replicated.change(action, { saveCheckpoint }, signal),
  );
}

function lastId({ rewinds }: CursorMark): number {
  return rewinds.at(-1)?.id ?? 0;
}

function textOf({ reset, read }: CursorMark, rewindId: number): string {
  return `${reset} ${rewindId} ${read}`;
}
