/**
 * Pulls from the sources that pipelines name and that this node owns. It checks this again when pipelines, services
 * or live nodes have changed. Offsets are committed with the generation of the ownership, so a node that has lost a
 * source cannot change its offsets. An `Ownership` keeps the writes of two owners apart.
 */
import type { Clock } from "../../base/clock.ts";
import { Code, ConveyorError } from "../../base/errors.ts";
import type { LeaseKeeper } from "../cluster/consensus/lease_keeper.ts";
import { type Lease, NodeLease } from "../cluster/consensus/node_lease.ts";
import { commitOffsets } from "../cluster/consensus/offset_changes.ts";
import type { ReplicatedState } from "../cluster/consensus/replicated_state.ts";
import {
  assignmentOf,
  isUnfenced,
  ownedAssignments,
  sourceIdFor,
} from "../cluster/state/pull_assignments.ts";
import { sourceIdsOf } from "../cluster/state/selection.ts";
import type { Metric } from "../monitoring/sample.ts";
import type { Failure } from "../flow/failure.ts";
import { type FlowOptions, resolveFlowOptions } from "../flow/flow_options.ts";
import type { PartitionCommit } from "../flow/ports.ts";
import { pullBeginMs } from "../limits.ts";
import { localPull, reread } from "./local_pulls.ts";
import type { LocalPull } from "./local_attempt.ts";
import type { LocalSource } from "./local_source.ts";
import { RunningPulls, type WantedPulls } from "./running_pulls.ts";
import { leaseMetrics, pullMetrics } from "./pull_metrics.ts";
import { pullTroubles } from "./pull_troubles.ts";
import { replicatedProgress } from "./replicated_progress.ts";
import {
  addressedPull,
  type AddressedSource,
  registeredPull,
} from "./service_pulls.ts";
import { type PullPorts, type PullTarget, SourcePull } from "./source_pull.ts";
import { StoredTrail, type TrailParts } from "./stored_trail.ts";
import type { Reread } from "./repairs.ts";
import type { Assignment } from "./stored_assignment.ts";
import type { OwnershipParts } from "./ownership.ts";
import { Ownerships } from "./ownerships.ts";
import { LocalChanges } from "./local_changes.ts";
import { OwnerChanges } from "./owner_changes.ts";

/** Time to collect changes before a node checks again what to pull. */
export const pullLookMs = 20;

export type LateWrites = Pick<
  OwnershipParts,
  "mayRepair" | "positionOf" | "readsLatest" | "report"
>;

export interface PullSupervisorParts extends Omit<PullPorts, "progress"> {
  readonly replicated: ReplicatedState;
  readonly nodeId: number;
  readonly clusterId: string;
  readonly leases: Pick<LeaseKeeper, "renew">;
  readonly leaseMs?: number;
  readonly dealsEvenly?: boolean;
  readonly dataDir?: string;
  readonly intake:
    & PullPorts["intake"]
    & OwnershipParts["intake"]
    & Pick<OwnershipParts, "repairer">;
  readonly lateWrites: LateWrites;
  /** Absent if no read skips what the last one has passed. */
  readonly markOf?: TrailParts["markOf"];
  readonly clock: Clock;
  /** Limits of the node. */
  readonly flow: FlowOptions;
  readonly localSources: () => Iterable<LocalSource>;
  readonly addressedSources?: () => readonly AddressedSource[];
  /** False while this node must not pull a source, although it owns partitions. @default true */
  readonly mayPull?: (sourceId: string) => boolean;
}

type Keeps = (sourceId: string, partition: number) => boolean;

/** Stands for all registered and addressed sources, whose pulls are checked together. */
const services = Symbol("services");

export class PullSupervisor {
  readonly #parts: PullSupervisorParts;
  readonly #ports: PullPorts;
  /** In groups, by the id of their local source. */
  readonly #pulls: RunningPulls<string | typeof services>;
  readonly #locals: LocalChanges = new LocalChanges();
  readonly #ownerChanges: OwnerChanges;
  /** Ids of sources that this node has pulled, and of the services that some node must pull. */
  readonly #pulledHere: Set<string> = new Set();
  #pulledServices: ReadonlySet<string> = new Set();
  /** Ids of sources whose offsets are committed like those of pushed records. */
  #unfenced: ReadonlySet<string> = new Set();
  /** Largest number of records in flight per source on this node. */
  readonly #windowRecords: number;
  readonly #ownerships: Ownerships;
  #lease: NodeLease | undefined;
  #cancelLook: (() => void) | undefined;
  #leaving = false;

  constructor(parts: PullSupervisorParts) {
    this.#parts = parts;
    this.#pulls = new RunningPulls(parts.scheduler, () => this.changed());
    this.#ports = { ...parts, progress: replicatedProgress(parts.replicated) };
    this.#windowRecords = resolveFlowOptions(parts.flow).creditWindowRecords;
    this.#ownerChanges = new OwnerChanges(parts.replicated);
    this.#ownerships = new Ownerships({
      ...parts,
      ...parts.lateWrites,
      repairer: parts.intake.repairer,
      reread: (assignment, read) => this.#reread(assignment, read),
      lease: () => this.#lease?.current,
      owns: (assignment) => this.#owns(assignment),
      changed: (sourceId) => this.changed(sourceId),
    });
  }

  /** Starts pulling. `address` is where other nodes reach this one. */
  start(address: () => string): void {
    this.#lease = new NodeLease({
      ...this.#parts,
      address,
      changed: () => this.changed(),
    });
    this.#lease.start();
    this.#ownerships.start();
  }

  /** Schedules a check of the sources to pull. `sourceId` names a source whose pipeline or pulls have changed. */
  changed(sourceId?: string): void {
    if (sourceId !== undefined) this.#locals.mark(sourceId);
    if (this.#leaving || this.#cancelLook) return;
    this.#cancelLook = this.#parts.scheduler.after(pullLookMs, () => {
      this.#cancelLook = undefined;
      this.#look();
    });
  }

  /** The replicas of a sink decide whether a late write can do harm. */
  servicesChanged(): void {
    this.#ownerships.wakeAll();
    if (!this.#pulls.isEmpty) this.changed();
  }

  /** Another router can add a doubt to the record of an assignment. */
  checkpointSaved(serviceId: string): void {
    this.#ownerships.wake(serviceId);
  }

  /**
   * The time that is left of a lease of this node. The lease of a router that has passed a call on to this one
   * counts while it is live, for less time than the next owner of its partitions waits.
   */
  leaseLeftMs(id: string): number {
    const lease = this.#lease?.current;
    if (lease?.id === id) return lease.leftMs();
    if (!this.#lease?.knowsOthers) return 0;
    const isLive = this.#parts.replicated.state.nodes.list()
      .some(({ registrationId, expired }) => registrationId === id && !expired);
    return isLive && lease ? Math.min(lease.leftMs(), pullBeginMs) : 0;
  }

  /** Commits offsets. Those of partitions that this node no longer owns are left to the owner. */
  async commit(positions: readonly PartitionCommit[]): Promise<void> {
    const { replicated, nodeId } = this.#parts;
    // A service is pulled from its offset. So the doubt is stored first, or a crash would hide it.
    if (!await this.#ownerships.storeDoubts()) {
      throw new ConveyorError(
        Code.Unavailable,
        "Cannot store a late write yet",
      );
    }
    for (let left = positions; left.length > 0;) {
      const outcomes = await commitOffsets(replicated, left, {
        nodeId,
        generationOf: (sourceId) => this.#generationOf(sourceId),
      });
      // The live nodes changed meanwhile, but this node still owns the source.
      left = left.filter((offset, at) =>
        outcomes[at] === "fenced" && this.#owns(offset)
      );
    }
  }

  /** Takes no further record of the present pulls, and pulls the source from its stored position. */
  restart(sourceId: string): void {
    this.#pulls.endOf(sourceId);
    this.changed(sourceId);
  }

  /** As `restart`, after an operator has replaced the stored position. */
  reset(sourceId: string): void {
    this.restart(sourceId);
    this.#pulls.closeSoon(sourceId);
  }

  /** A restore has replaced all stored positions, so no read may go on from the one in its memory. */
  restored(): void {
    for (const sourceId of this.#pulls.closeReads()) this.changed(sourceId);
  }

  /** Carries out the stored requests to rewind the source. */
  rewind(sourceId: string): void {
    for (const pull of this.#pulls.present) {
      if (pull.target.sourceId === sourceId) pull.rewind();
    }
  }

  /** Stops reading. Resolves when all records read are settled and acknowledged, or after `close`. */
  leave(): Promise<void> {
    this.#leaving = true;
    this.#cancelLook?.();
    return this.#pulls.endAll();
  }

  /** For a `leave` that takes too long, after the last call to a stage. Never rejects. */
  async storeTrails(): Promise<void> {
    await Promise.all(this.#pulls.ending.map((pull) => pull.storeTrail()));
  }

  /** Resolves when the services have the acks so far of the pulls that `leave` has ended. */
  async acksSent(): Promise<void> {
    await Promise.all(this.#pulls.ending.map(({ acksSent }) => acksSent));
  }

  /** Stops at once, and lets other nodes take over. Idempotent. */
  async close(): Promise<void> {
    const left = this.leave();
    for (const pull of this.#pulls.ending) void pull.close();
    await Promise.all([left, this.#ownerships.close()]);
    await this.#lease?.close();
  }

  isReading(source: LocalSource): boolean {
    return this.#pulls.of(source.sourceId).some((pull) =>
      pull.target.local?.source === source && pull.isReading
    );
  }

  /** True until each pull for this pipeline has ended, and so has saved its last cursor. */
  reads(pipelineId: string): boolean {
    const { state } = this.#parts.replicated;
    const pipeline = state.pipelines.get(pipelineId);
    const ids = pipeline ? sourceIdsOf(state, pipeline) : [];
    // The stored pipeline does not list the readers of its buffer.
    return [...this.#pulls.present, ...this.#pulls.ending].some(({ target }) =>
      ids.includes(target.sourceId) ||
      target.local && target.sourceId.replace(/\/[^/]*$/, "") === pipelineId
    );
  }

  /** The ids of the sources that are read again only when their records in flight are settled. */
  heldSourceIds(): ReadonlySet<string> {
    const held = this.#pulls.present.filter(({ isHeld }) => isHeld);
    return new Set(held.map(({ target }) => target.sourceId));
  }

  /** Why sources cannot be pulled now, by source id. */
  troubles(): ReadonlyMap<string, Failure> {
    return pullTroubles(this.#pulls.present, this.#parts.localSources());
  }

  get leaseCounts(): { losses: number; takeovers: number } {
    return {
      losses: this.#lease?.losses ?? 0,
      takeovers: this.#ownerships.takeovers,
    };
  }

  *metrics(): Iterable<Metric> {
    const { losses, takeovers } = this.leaseCounts;
    yield* pullMetrics(this.#pulls.present);
    yield* leaseMetrics(losses, takeovers);
  }

  #look(): void {
    const { replicated: { state }, localSources, mayPull } = this.#parts;
    this.#lease?.endIfUnlisted();
    this.#ownerships.look();
    const lease = this.#lease?.current;
    const kept = this.#ownerships.assignmentsIn("keeping");
    const keeps: Keeps = (sourceId, partition) =>
      kept.some((it) => it.sourceId === sourceId && it.partition === partition);
    if (this.#ownerChanges.hasChanged(lease)) this.#locals.markAll();
    const wanted = new Map<string | typeof services, WantedPulls>();
    wanted.set(services, this.#servicePulls(lease, keeps));
    for (
      const [id, source] of this.#locals.take([...localSources()], mayPull)
    ) {
      wanted.set(
        id,
        source ? this.#localPulls(source, lease, keeps) : new Map(),
      );
    }
    for (const id of this.#pulledHere) {
      if (this.#isPulledAnywhere(id) || state.services.get(id)) continue;
      this.#pulledHere.delete(id);
    }
    this.#pulls.update(wanted);
    // After an edit, an assignment can need a claim before its next record.
    this.#ownerships.look();
  }

  #localPulls(
    source: LocalSource,
    lease: Lease | undefined,
    keeps: Keeps,
  ): WantedPulls {
    return new Map(
      this.partitionsOf(source, keeps).map((partition) => [
        `${source.key}/${partition}`,
        () => this.#pullLocal(source, partition, lease),
      ]),
    );
  }

  /** Also notes how the offsets of these sources are committed. */
  #servicePulls(lease: Lease | undefined, keeps: Keeps): WantedPulls {
    const { replicated: { state }, nodeId } = this.#parts;
    const sources = state.pulledSources();
    const addressed = this.#parts.addressedSources?.() ?? [];
    this.#pulledServices = new Set([
      ...sources.map(sourceIdFor),
      // The state expects an owner for each partition, so the offsets of an undivided source count as pushed.
      ...addressed.filter(({ partitions }) => partitions > 0).map(idOf),
    ]);
    const reachable = lease ? sources.filter(({ endpoint }) => endpoint) : [];
    const assignments = ownedAssignments(reachable, state.nodes, nodeId, keeps)
      .filter(({ sourceId }) => this.#parts.mayPull?.(sourceId) ?? true);
    this.#unfenced = new Set(
      [
        ...assignments.filter(isUnfenced),
        // The next owner has not started, and will start behind these offsets.
        ...this.#ownerships.assignmentsIn("keeping", "draining"),
      ].map(idOf),
    );
    return new Map(
      [
        ...assignments.map(registeredPull),
        ...addressed.flatMap((source) =>
          this.partitionsOf(
            { ...source, partitions: source.partitions || 1 },
            keeps,
          )
            .map((partition) => addressedPull(source, partition))
        ),
      ].map(({ key, target, of }) =>
        [key, () => this.#begin(target, of, lease)] as const
      ),
    );
  }

  #isPulledAnywhere(sourceId: string): boolean {
    return this.#pulledServices.has(sourceId) ||
      this.#locals.isShared(sourceId);
  }

  /** The partitions of a local source that this node owns or `keeps`. */
  partitionsOf(
    { sourceId, partitions }: Pick<LocalSource, "sourceId" | "partitions">,
    keeps: Keeps = () => false,
  ): readonly number[] {
    if (partitions === "local") return [this.#parts.nodeId % 2 ** 32];
    if (this.#parts.mayPull?.(sourceId) === false) return [];
    return Array.from(
      { length: this.#lease?.held ? partitions : 0 },
      (_, at) => at,
    )
      .filter((partition) =>
        this.#owns({ sourceId, partition }) || keeps(sourceId, partition)
      );
  }

  #pullLocal(
    source: LocalSource,
    partition: number,
    lease: Lease | undefined,
  ): SourcePull {
    const { sourceId, url } = source;
    const { replicated, markOf } = this.#parts;
    const local: LocalPull = {
      ...localPull(this.#parts, source, partition),
      ...markOf && {
        newTrail: (fence) =>
          new StoredTrail(
            { replicated, markOf },
            { sourceId, partition },
            fence,
          ),
      },
    };
    const pull = this.#begin(
      {
        sourceId,
        partition,
        url,
        renumbers: true,
        waitsAtLargeRecord: true,
        local,
      },
      1,
      source.partitions === "local" ? undefined : lease,
    );
    source.keepFor(pull);
    return pull;
  }

  #reread(assignment: Assignment, read: Reread): Promise<void> {
    const target = {
      ...assignment,
      consumerId: this.#consumerOf(assignment.partition),
      inFlightMax: this.#windowRecords,
    };
    return reread(this.#parts, target, read);
  }

  #consumerOf(partition: number | undefined): string {
    const consumer = `conveyor-${this.#parts.clusterId}`;
    return partition === undefined ? consumer : `${consumer}/${partition}`;
  }

  #begin(
    target: Omit<PullTarget, "consumerId" | "inFlightMax">,
    assignments: number,
    lease: Lease | undefined,
  ): SourcePull {
    const { sourceId, partition } = target;
    this.#pulledHere.add(sourceId);
    // The cursor must first pass the records in flight. Under new numbers they would arrive twice.
    const earlier = (target.renumbers ? this.#pulls.ending : []).filter((
      { target: other },
    ) => other.sourceId === sourceId && other.partition === partition);
    const ownership = lease &&
      this.#ownerships.of({ sourceId, partition: partition ?? 0 }, lease);
    const pull = new SourcePull(
      {
        ...target,
        ownership,
        consumerId: this.#consumerOf(partition),
        inFlightMax: Math.max(1, Math.floor(this.#windowRecords / assignments)),
      },
      this.#ports,
      earlier,
    );
    ownership?.add(pull);
    return pull;
  }

  /** If no node pulls the source any longer, its records count as pushed. */
  #generationOf(sourceId: string): number {
    return this.#pulledHere.has(sourceId) &&
        this.#isPulledAnywhere(sourceId) && !this.#unfenced.has(sourceId)
      ? this.#parts.replicated.state.nodes.generation
      : 0;
  }

  #owns(
    { sourceId, partition }: Pick<PartitionCommit, "sourceId" | "partition">,
  ): boolean {
    const { replicated: { state }, nodeId } = this.#parts;
    const assignment = assignmentOf(state.services.get(sourceId), partition);
    return state.nodes.pullOwner(sourceId, assignment)?.nodeId === nodeId;
  }
}

function idOf({ sourceId }: { readonly sourceId: string }): string {
  return sourceId;
}
