/**
 * The pipelines that each sidecar runs. They follow from the pipelines and sidecars by
 * `registry/placement.ts`. Only pipelines that an event can have affected are placed again. The
 * version of an assignment is the number of the command that changed it. Comparing versions shows
 * which assignments a sidecar has not received yet.
 */
import {
  type Moves,
  type PlaceableSidecar,
  Placement,
  type SidecarsWith,
} from "../registry/placement.ts";
import type {
  PipelineAssignment,
  SidecarCommand,
} from "../../../../proto/messages/sidecar.ts";
import type {
  Sidecar,
  SnapshotEntry,
} from "../../../../proto/messages/state.ts";
import type { MessageInit } from "../../../../proto/codec.ts";
import { OrderedTable } from "./ordered_table.ts";
import { pairKey, pairPrefix } from "./pair_key.ts";
import { outlineOf } from "./pipeline_outline.ts";
import type { PipelinesView } from "./pipelines.ts";
import { placeable, type Sidecars } from "./sidecars.ts";
import type {
  Aggregate,
  AppliedAt,
  SnapshotEntries,
  StateEvent,
} from "./types.ts";
import { changedServiceNames } from "./changed_services.ts";

/** An assignment in the replicated state. */
export interface HeldAssignment {
  readonly sidecarId: string;
  readonly assignment: Readonly<PipelineAssignment>;
  readonly version: number;
}

/**
 * The commands that a heartbeat must deliver to a sidecar, and the state to record once they are
 * delivered.
 */
export interface PendingCommands {
  /** Revocations first, then assignments, then a drain. Empty if the sidecar is up to date. */
  readonly commands: readonly MessageInit<SidecarCommand>[];
  readonly told: { readonly [pipelineId: string]: number };
  readonly toldDraining: boolean;
}

/** Read access to the assignments. */
export interface AssignmentsView {
  readonly size: number;
  /** The assignments of a sidecar, in order of the pipelines' ids. */
  of(sidecarId: string): readonly HeldAssignment[];
  /** The assignments of a pipeline. */
  ofPipeline(pipelineId: string): readonly HeldAssignment[];
  /** The commands that a sidecar has not received yet. */
  pendingCommands(
    sidecar: Readonly<Sidecar>,
    held?: readonly HeldAssignment[],
  ): PendingCommands;
}

/** The assignments, by sidecar and pipeline. */
export class Assignments implements Aggregate, AssignmentsView {
  readonly #table: OrderedTable<HeldAssignment> = new OrderedTable();
  /**
   * An index by pipeline id, then sidecar id. Snapshots leave it out, because it is derived from
   * the table.
   */
  readonly #byPipeline: Map<string, Map<string, HeldAssignment>> = new Map();
  /** The results of `of` until they change, because each heartbeat needs them. */
  readonly #bySidecar: Map<string, readonly HeldAssignment[]> = new Map();
  /** Pipelines to place before the command ends. */
  readonly #marked: Set<string> = new Set();
  /** The marked pipelines that changed themselves. For the others, only sidecars changed. */
  readonly #changedPipelines: Set<string> = new Set();
  /** The sidecars that changed, as they were before the command. */
  readonly #changedSidecars: Map<string, PlaceableSidecar | undefined> =
    new Map();

  get size(): number {
    return this.#table.size;
  }

  of(sidecarId: string): readonly HeldAssignment[] {
    const known = this.#bySidecar.get(sidecarId);
    if (known) return known;
    const prefix = pairPrefix(sidecarId);
    const found: HeldAssignment[] = [];
    for (const [key, held] of this.#table.entriesFrom(prefix)) {
      if (!key.startsWith(prefix)) break;
      found.push(held);
    }
    if (found.length > 0) this.#bySidecar.set(sidecarId, found);
    return found;
  }

  ofPipeline(pipelineId: string): readonly HeldAssignment[] {
    return [...this.#byPipeline.get(pipelineId)?.values() ?? []];
  }

  /** The versions that a sidecar has after it received all its assignments. */
  versions(
    sidecarId: string,
    held: readonly HeldAssignment[] = this.of(sidecarId),
  ): { [pipelineId: string]: number } {
    return Object.fromEntries(
      held.map((
        { assignment, version },
      ) => [assignment.pipelineId, version]),
    );
  }

  pendingCommands(
    { sidecarId, told, draining, toldDraining }: Readonly<Sidecar>,
    held: readonly HeldAssignment[] = this.of(sidecarId),
  ): PendingCommands {
    const ids = new Set(held.map(({ assignment }) => assignment.pipelineId));
    const commands: MessageInit<SidecarCommand>[] = Object.keys(told)
      .filter((id) => !ids.has(id))
      .map((pipelineId) => ({ revoke: { pipelineId, drainFirst: true } }));
    for (const { assignment, version } of held) {
      const { pipelineId } = assignment;
      const known = Object.hasOwn(told, pipelineId) && told[pipelineId];
      if (known !== version) commands.push({ assign: assignment });
    }
    if (draining && !toldDraining) commands.push({ drain: {} });
    return {
      commands,
      told: this.versions(sidecarId, held),
      toldDraining: draining,
    };
  }

  /** Marks the pipelines whose placement an event can change. */
  markAffected(event: StateEvent, pipelines: PipelinesView): void {
    if (event.kind === "pipelineChanged") {
      this.#marked.add(event.pipelineId);
      this.#changedPipelines.add(event.pipelineId);
    } else if (event.kind === "sidecarChanged") {
      const { sidecar, before } = event;
      if (!this.#changedSidecars.has(sidecar.sidecarId)) {
        const was = before && placeable(before);
        this.#changedSidecars.set(sidecar.sidecarId, was);
      }
      for (const name of new Set(changedServiceNames(event))) {
        for (const { pipelineId } of pipelines.using(name)) {
          this.#marked.add(pipelineId);
        }
      }
    }
  }

  /** Places the marked pipelines. */
  placeMarked(
    at: AppliedAt,
    pipelines: PipelinesView,
    sidecars: Sidecars,
  ): StateEvent[] {
    if (this.#changedPipelines.size + this.#changedSidecars.size === 0) {
      return [];
    }
    // Skips the work in clusters without sidecars, which are the most common.
    const events = sidecars.size + this.size === 0
      ? []
      : this.#place(at, pipelines, sidecars);
    this.#marked.clear();
    this.#changedPipelines.clear();
    this.#changedSidecars.clear();
    return events;
  }

  #place(
    at: AppliedAt,
    pipelines: PipelinesView,
    sidecars: Sidecars,
  ): StateEvent[] {
    const hosts: SidecarsWith = (service, stageType) =>
      sidecars.hosting(service, stageType);
    const full = new Placement(hosts);
    const partial = new Placement(hosts, this.#changedSidecars);
    return [...this.#marked].sort().flatMap((id) => {
      const pipeline = pipelines.get(id);
      const stages = pipeline?.enabled ? outlineOf(pipeline).stages : [];
      const placing = this.#changedPipelines.has(id) ? full : partial;
      const moves = placing.moves(
        { id, version: pipeline?.version ?? 0, stages },
        this.#byPipeline.get(id),
      );
      return this.#carryOut(id, moves, at.index);
    });
  }

  freeze(): SnapshotEntries {
    return this.#table.fork().map((assignment) => ({ assignment }));
  }

  load({ assignment }: SnapshotEntry): boolean {
    if (!assignment?.assignment) return false;
    const { sidecarId, version } = assignment;
    this.#put({ sidecarId, assignment: assignment.assignment, version });
    return true;
  }

  #carryOut(
    pipelineId: string,
    { revoked, placed }: Moves,
    version: number,
  ): StateEvent[] {
    const events: StateEvent[] = [];
    const kind = "assignmentChanged";
    for (const sidecarId of revoked) {
      const { assignment } = this.#delete(sidecarId, pipelineId);
      events.push({ kind, change: "revoked", sidecarId, assignment });
    }
    for (const [sidecarId, assignment] of placed) {
      const before = this.#put({ sidecarId, assignment, version });
      const change = before ? "updated" : "assigned";
      events.push({ kind, change, sidecarId, assignment });
    }
    return events;
  }

  /** Returns the previous assignment. */
  #put(held: HeldAssignment): HeldAssignment | undefined {
    const { sidecarId, assignment: { pipelineId } } = held;
    this.#bySidecar.delete(sidecarId);
    this.#table.set(pairKey(sidecarId, pipelineId), held);
    let sidecars = this.#byPipeline.get(pipelineId);
    if (!sidecars) this.#byPipeline.set(pipelineId, sidecars = new Map());
    const before = sidecars.get(sidecarId);
    sidecars.set(sidecarId, held);
    return before;
  }

  /** Returns the deleted assignment. */
  #delete(sidecarId: string, pipelineId: string): HeldAssignment {
    const sidecars = this.#byPipeline.get(pipelineId)!;
    const before = sidecars.get(sidecarId)!;
    sidecars.delete(sidecarId);
    if (sidecars.size === 0) this.#byPipeline.delete(pipelineId);
    this.#bySidecar.delete(sidecarId);
    this.#table.delete(pairKey(sidecarId, pipelineId));
    return before;
  }
}
