/**
 * The replicated state machine. Only commands change it. Nodes that apply the same commands have
 * the same state and make the same snapshot, byte for byte. Its parts offer the read access.
 */
import type { Checkpoint, Pipeline } from "../../../../proto/messages/state.ts";
import type { HeldLease } from "../registry/lease.ts";
import { encodeAnswer } from "./answer.ts";
import { applyCommand } from "./apply.ts";
import type { AssignmentsView } from "./assignments.ts";
import type { CheckpointsView } from "./checkpoints.ts";
import { commandLevel, oldestLevel } from "./command_levels.ts";
import type { GroupOffsetsView } from "./group_offsets.ts";
import type { GroupsView } from "./groups.ts";
import type { HistoryView } from "./history.ts";
import { notedRestore } from "./last_restore.ts";
import type { NodesView } from "./nodes.ts";
import type { OffsetsView } from "./offsets.ts";
import type { PartitionHold, PartitionHoldsView } from "./partition_holds.ts";
import type { PipelinesView } from "./pipelines.ts";
import {
  checkpointsOf,
  pulledSources,
  selectServices,
  sourceIdsOf,
} from "./selection.ts";
import type { ServiceQuery, ServicesView } from "./services.ts";
import type { SidecarsView } from "./sidecars.ts";
import { snapshotChunks } from "./snapshot_writer.ts";
import { StateBuilder } from "./state_builder.ts";
import { Tables } from "./tables.ts";
import type {
  AppliedAt,
  BuiltState,
  RegisteredService,
  Restoration,
  StateEvent,
} from "./types.ts";
import type { WatermarksView } from "./watermarks.ts";
import { PodLists } from "./pod_lists.ts";

/** The result of a command. */
export interface Applied {
  /** A serialized `conveyor.state.Answer`. */
  readonly answer: Uint8Array;
  readonly events: readonly StateEvent[];
  /** True if the whole state was replaced. No events describe that change. */
  readonly replaced: boolean;
}

/** The committed offset of a partition, the hold that limits it, and the epoch. */
export interface CommittedPosition extends PartitionHold {
  readonly offset: bigint | undefined;
}

/** The state machine that consensus replicates. */
export class State {
  #tables: Tables = new Tables();
  #pods: PodLists = new PodLists(this.#tables);
  /** Number of commands that made this state. */
  #commands = 0;
  /** The highest level of commands that this state machine supports. */
  readonly level: number;
  readonly oldestLevel: number = oldestLevel;
  /** Each snapshot begins a new epoch. Data of an earlier epoch is copied before it is changed. */
  #epoch = 0;
  /** The latest restore that this process has applied. Its checkpoint comes with a later command. */
  #restoredAt = 0;

  /** Tests use `level` to simulate another version. */
  constructor(level: number = commandLevel) {
    this.level = level;
  }

  /** The number of the last command. A later reset or restore has a higher one. */
  get lastNumber(): number {
    return this.#commands;
  }

  /** The number of the latest restore, or 0. Later epochs of resets are higher. */
  get restoredAt(): number {
    return Math.max(this.#restoredAt, notedRestore(this.checkpoints));
  }

  /** True from the first command of a restore to its last. */
  get isRestoring(): boolean {
    return this.#tables.restoreParts.leases().length > 0;
  }

  get pipelines(): PipelinesView {
    return this.#tables.pipelines;
  }

  /** The latest changes of pipelines. */
  get history(): HistoryView {
    return this.#tables.pipelineChanges;
  }

  /** The offsets of sources. */
  get offsets(): OffsetsView {
    return this.#tables.offsets;
  }

  /** The committed offset, hold and epoch of a partition. Undefined if it has none of them. */
  position(sourceId: string, partition: number): CommittedPosition | undefined {
    const offset = this.offsets.get(sourceId, partition)?.offset;
    const held = this.partitionHolds.get(sourceId, partition);
    return offset === undefined && held === undefined
      ? undefined
      : { offset, hold: held?.hold, epoch: held?.epoch ?? 0 };
  }

  /** The holds that limit offsets of sources, and the epochs of resets. */
  get partitionHolds(): PartitionHoldsView {
    return this.#tables.partitionHolds;
  }

  /** The registered services. */
  get services(): ServicesView {
    return this.#tables.services;
  }

  /** The groups of services that share partitions. */
  get groups(): GroupsView {
    return this.#tables.groups;
  }

  /** The offsets that groups have committed. */
  get groupOffsets(): GroupOffsetsView {
    return this.#tables.groupOffsets;
  }

  /** The watermarks of sources. */
  get watermarks(): WatermarksView {
    return this.#tables.watermarks;
  }

  /** The checkpoints of services. */
  get checkpoints(): CheckpointsView {
    return this.#tables.checkpoints;
  }

  /** The registered sidecars. */
  get sidecars(): SidecarsView {
    return this.#tables.sidecars;
  }

  /** The services in the pods of the sidecars. */
  get pods(): Pick<PodLists, "named"> {
    return this.#pods;
  }

  /** The assignments of sidecars. */
  get assignments(): AssignmentsView {
    return this.#tables.assignments;
  }

  /** The nodes of the router, and the partitions that each pulls. */
  get nodes(): NodesView {
    return this.#tables.nodes;
  }

  /** The services that match a query, members of its group included, in order of their id. */
  select(query: ServiceQuery): RegisteredService[] {
    return selectServices(this.#tables, query);
  }

  /** The sources that the router must pull from, in order of their id. */
  pulledSources(): RegisteredService[] {
    return pulledSources(this.#tables);
  }

  /** The known ids of the sources whose records a pipeline takes, sorted. */
  sourceIdsOf(pipeline: Readonly<Pipeline>): string[] {
    return sourceIdsOf(this.#tables, pipeline);
  }

  /** The checkpoints of the services that a pipeline selects, in order of their id. */
  checkpointsOf(pipeline: Readonly<Pipeline>): Readonly<Checkpoint>[] {
    return checkpointsOf(this.#tables, pipeline);
  }

  /** All leases. A new leader renews each of them once. */
  leases(): HeldLease[] {
    const { services, sidecars, nodes, restoreParts } = this.#tables;
    return [services, sidecars, nodes, restoreParts]
      .flatMap((holders) => holders.leases());
  }

  /**
   * Applies one committed command. A command that is invalid, or that this version cannot read,
   * gets a refusal as its answer. The content of a command never causes an exception.
   */
  apply(
    command: Uint8Array,
    { atMs, level = commandLevel }:
      & Pick<AppliedAt, "atMs">
      & Partial<Pick<AppliedAt, "level">>,
  ): Applied {
    const index = this.#commands + 1;
    const outcome = applyCommand(this.#tables, command, { index, atMs, level });
    if (outcome.kind === "refused") {
      const { refusal } = outcome;
      return { answer: encodeAnswer({ refusal }), events: [], replaced: false };
    }
    this.#commands = index;
    const { events, replacedBy } = outcome;
    this.#pods.follow(events);
    if (replacedBy) {
      const { tables, commands } = replacedBy;
      tables.nodes.dealsEvenly = this.#tables.nodes.dealsEvenly;
      // Numbers are never used twice, because generations must rise forever.
      this.#replace({ tables, commands: Math.max(commands, index) });
      this.#restoredAt = this.#commands;
    }
    return {
      answer: encodeAnswer(outcome.answer),
      events,
      replaced: replacedBy !== undefined,
    };
  }

  /** Leaves the numbers of the next commands unused, and so their generations and epochs. */
  skipCommands(count: number): void {
    this.#commands += count;
  }

  /**
   * The present state in chunks of at most 256 KiB. Each chunk is made when it is requested.
   * Commands that are applied in the meantime do not change the snapshot.
   */
  snapshot(): Iterable<Uint8Array> {
    const epoch = ++this.#epoch;
    return snapshotChunks(
      this.#tables.aggregates().map((aggregate) => aggregate.freeze(epoch)),
      this.#commands,
    );
  }

  /** Begins to load a snapshot. The loaded state replaces this one when it is complete. */
  restoring(): Restoration {
    const builder = new StateBuilder(new Tables());
    return {
      push: (chunk) => builder.push(chunk),
      finish: () => this.#replace(builder.finish()),
    };
  }

  #replace({ tables, commands }: BuiltState): void {
    this.#tables = tables;
    this.#pods = new PodLists(tables);
    this.#commands = commands;
  }
}
