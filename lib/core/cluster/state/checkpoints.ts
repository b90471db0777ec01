/**
 * The latest checkpoint of each service, with the source positions that belong to it. A checkpoint
 * keeps the registered name of its service. So a pipeline that resumes finds the checkpoints of
 * services that are no longer registered.
 */
import { Code } from "../../../base/errors.ts";
import { checkpointBytesMax, checkpointBytesTotalMax } from "../limits.ts";
import type { PartitionOffsets } from "../../../../proto/messages/checkpoint.ts";
import type {
  Checkpoint,
  DeleteCheckpoint,
  SaveCheckpoint,
  SnapshotEntry,
} from "../../../../proto/messages/state.ts";
import { NameIndex } from "./name_index.ts";
import { OrderedTable } from "./ordered_table.ts";
import { badId, done, noRoomFor, refuse } from "./rules.ts";
import { byName } from "./service_rules.ts";
import type { ServicesView } from "./services.ts";
import type {
  Aggregate,
  AppliedAt,
  Outcome,
  Refused,
  SnapshotEntries,
} from "./types.ts";

/** Positions of a checkpoint. More are InvalidArgument. */
export const checkpointOffsetsMax = 65_536;

/** The value of `replaces` for a service that has no checkpoint yet. */
export const noCheckpoint = "-";

/** Read access to the checkpoints. */
export interface CheckpointsView {
  readonly size: number;
  /** The latest checkpoint of a service. */
  get(serviceId: string): Readonly<Checkpoint> | undefined;
  /** The checkpoints of services that have or had this name, in order of the services' ids. */
  named(serviceName: string): Readonly<Checkpoint>[];
  /** The checkpoints whose service id begins with this text, in order of that id. */
  under(prefix: string): Readonly<Checkpoint>[];
}

/** The checkpoints, by service. */
export class Checkpoints implements Aggregate, CheckpointsView {
  readonly #table: OrderedTable<Readonly<Checkpoint>> = new OrderedTable();
  readonly #byName: NameIndex = new NameIndex();
  /** Total size of the data of all checkpoints. */
  #bytes = 0;

  get size(): number {
    return this.#table.size;
  }

  get(serviceId: string): Readonly<Checkpoint> | undefined {
    return this.#table.get(serviceId);
  }

  named(serviceName: string): Readonly<Checkpoint>[] {
    return this.#byName.ids(serviceName).map((id) => this.#table.get(id)!);
  }

  under(prefix: string): Readonly<Checkpoint>[] {
    const found = [];
    for (const [id, checkpoint] of this.#table.entriesFrom(prefix)) {
      if (!id.startsWith(prefix)) break;
      found.push(checkpoint);
    }
    return found;
  }

  save(
    command: SaveCheckpoint,
    { atMs }: AppliedAt,
    services: ServicesView,
  ): Outcome {
    const { serviceId, checkpointId, data } = command;
    const before = this.#table.get(serviceId);
    const bad = badId("service_id", serviceId) ??
      badId("checkpoint_id", checkpointId) ?? badData(data) ??
      badSourceOffsets(command.sourceOffsets);
    if (bad) return bad;
    const { replaces } = command;
    if (replaces && replaces !== (before?.checkpointId ?? noCheckpoint)) {
      const rule = "must name the present checkpoint";
      return refuse(Code.Aborted, "replaces", rule, replaces);
    }
    if (this.#bytes - bytesOf(before) + data.length > checkpointBytesTotalMax) {
      return noRoomFor("data", "bytes in all", checkpointBytesTotalMax);
    }
    this.#put({
      serviceId,
      checkpointId,
      // The bytes of the command belong to the log, so they are copied.
      data: data.slice(),
      sourceOffsets: inOrder(command.sourceOffsets),
      createdAtMs: atMs,
      serviceName: services.get(serviceId)?.identity.name ??
        before?.serviceName ?? "",
    });
    return done([{ kind: "checkpointSaved", serviceId, checkpointId }], {
      checkpoint: { checkpointId, createdAtMs: atMs },
    });
  }

  delete({ serviceId }: DeleteCheckpoint): Outcome {
    this.#remove(serviceId);
    return done([]);
  }

  freeze(): SnapshotEntries {
    return this.#table.fork().map((checkpoint) => ({ checkpoint }));
  }

  load({ checkpoint }: SnapshotEntry): boolean {
    if (!checkpoint) return false;
    this.#put({ ...checkpoint, data: checkpoint.data.slice() });
    return true;
  }

  #put(checkpoint: Readonly<Checkpoint>): void {
    const { serviceId, serviceName } = checkpoint;
    this.#remove(serviceId);
    this.#byName.add(serviceName, serviceId);
    this.#bytes += bytesOf(checkpoint);
    this.#table.set(serviceId, checkpoint);
  }

  #remove(serviceId: string): void {
    const before = this.#table.get(serviceId);
    if (before === undefined) return;
    this.#byName.remove(before.serviceName, serviceId);
    this.#bytes -= bytesOf(before);
    this.#table.delete(serviceId);
  }
}

function bytesOf(checkpoint: Readonly<Checkpoint> | undefined): number {
  return checkpoint?.data.length ?? 0;
}

/** Sorts positions by source and partition. */
function inOrder(
  sourceOffsets: { [sourceId: string]: PartitionOffsets },
): { [sourceId: string]: PartitionOffsets } {
  return byName(Object.fromEntries(
    Object.entries(sourceOffsets).map(([sourceId, { offsets }]) => [
      sourceId,
      { offsets: byName(offsets) },
    ]),
  ));
}

function badData(data: Uint8Array): Refused | undefined {
  if (data.length <= checkpointBytesMax) return undefined;
  return refuse(
    Code.InvalidArgument,
    "data",
    `must have at most ${checkpointBytesMax} bytes`,
    data,
  );
}

function badSourceOffsets(
  sourceOffsets: { readonly [sourceId: string]: PartitionOffsets },
): Refused | undefined {
  let count = 0;
  for (const [sourceId, { offsets }] of Object.entries(sourceOffsets)) {
    const bad = badId("source_offsets", sourceId);
    if (bad) return bad;
    count += 1 + Object.keys(offsets).length;
  }
  if (count <= checkpointOffsetsMax) return undefined;
  return refuse(
    Code.InvalidArgument,
    "source_offsets",
    `must have at most ${checkpointOffsetsMax} positions`,
    `${count} positions`,
  );
}
