/**
 * Decides which sidecars run a pipeline, and to which sidecar each of them sends its records. This
 * is a pure function of the pipelines and sidecars, so all nodes get the same result.
 *
 * A pipeline starts at every sidecar whose pod has the source. If the pod has the service of the
 * next stage, records stay in the pod. Otherwise rendezvous hashing selects a sidecar for the
 * pipeline, stage and sender. This spreads senders over receivers, and moves few stages if a
 * sidecar joins or leaves. If no sidecar has the source, the source is a process that only pushes.
 * It can push to any pod that has a stage after the source.
 *
 * If no sidecar has the service of a stage, the stage has no place. Its records wait, as they do
 * for every unavailable service.
 *
 * If a sidecar joins or leaves, only assignments that can depend on it are computed again.
 * Otherwise each such change would block a node that has many pipelines and sidecars.
 */
import type {
  PipelineAssignment,
  StageAssignment,
} from "../../../../proto/messages/sidecar.ts";
import { PlacementShape, shapeKeyOf } from "./placement_shape.ts";
import { chooseByRendezvous, hashPair, hashText } from "./rendezvous.ts";

/** The parts of a stage that its place depends on. */
export interface PlaceableStage {
  readonly id: string;
  /** Number of conveyor.router.StageType. */
  readonly stageType: number;
  /** Name of the service that the stage uses. */
  readonly service: string;
  /** Ids of the next stages. */
  readonly next: readonly string[];
}

/** The parts of a pipeline that its placement depends on. */
export interface PlaceablePipeline {
  readonly id: string;
  readonly version: number;
  /** Each stage comes before all stages after it, so `next` has only later stages. */
  readonly stages: readonly PlaceableStage[];
}

/** A sidecar that can run stages. */
export interface PlaceableSidecar {
  readonly id: string;
  /** The result of `hashText(id)`. */
  readonly hash: number;
  /** Address for other sidecars. */
  readonly endpoint: string;
  /** Address of its local service with this name. Undefined if it has no healthy one. */
  localEndpoint(service: string, stageType: number): string | undefined;
}

/** Finds the sidecars with a healthy service, in order of their id. */
export type SidecarsWith = (
  service: string,
  stageType: number,
) => readonly PlaceableSidecar[];

/** The changed sidecars by id, each as it was before. Undefined if it is new. */
export type ChangedSidecars = ReadonlyMap<string, PlaceableSidecar | undefined>;

/** The current assignments of a pipeline, by sidecar id. */
export type HeldAssignments = ReadonlyMap<
  string,
  { readonly assignment: Readonly<PipelineAssignment> }
>;

/** The difference between the current assignments of a pipeline and the new ones. */
export interface Moves {
  /** Ids of the sidecars that no longer run the pipeline, in order. */
  readonly revoked: readonly string[];
  /** New and changed assignments by sidecar id, in order. */
  readonly placed: ReadonlyMap<string, PipelineAssignment>;
}

/** Places pipelines over the same sidecars. */
export class Placement {
  readonly #sidecarsWith: SidecarsWith;
  readonly #changed: ChangedSidecars | undefined;
  readonly #shapes: Map<string, PlacementShape> = new Map();

  /**
   * `changed` has all sidecars that changed since the current assignments were made. Assignments
   * that cannot depend on them are skipped. If `changed` is undefined, the pipelines may have
   * changed, and all assignments are computed. The result is the same.
   */
  constructor(sidecarsWith: SidecarsWith, changed?: ChangedSidecars) {
    this.#sidecarsWith = sidecarsWith;
    this.#changed = changed;
  }

  /** Computes the new assignments of a pipeline. */
  moves(
    pipeline: PlaceablePipeline,
    held: HeldAssignments = new Map(),
  ): Moves {
    const { stages } = pipeline;
    const key = shapeKeyOf(stages);
    let shape = this.#shapes.get(key);
    if (!shape) {
      shape = new PlacementShape(stages, this.#sidecarsWith, this.#changed);
      this.#shapes.set(key, shape);
    }
    return new PipelinePlacement(pipeline, shape).moves(held);
  }
}

/** The placement of one pipeline. Stages are identified by their index in the pipeline. */
class PipelinePlacement {
  readonly #pipeline: PlaceablePipeline;
  readonly #shape: PlacementShape;
  readonly #keys: readonly number[];

  constructor(pipeline: PlaceablePipeline, shape: PlacementShape) {
    const key = hashText(pipeline.id);
    this.#pipeline = pipeline;
    this.#shape = shape;
    this.#keys = pipeline.stages.map(({ id }) => hashPair(key, hashText(id)));
  }

  moves(held: HeldAssignments): Moves {
    const found = this.#participants();
    const placed: [string, PipelineAssignment][] = [];
    let kept = this.#shape.settled.size;
    for (const sidecar of found) {
      const before = held.get(sidecar.id);
      if (before) kept++;
      if (before && this.#isUnaffected(sidecar)) continue;
      const assignment = this.#assignmentOf(sidecar);
      if (before && isSameAssignment(before.assignment, assignment)) continue;
      placed.push([sidecar.id, assignment]);
    }
    placed.sort(([a], [b]) => a < b ? -1 : 1);
    const revoked = held.size === kept ? [] : this.#removedIds(held, found);
    return { revoked, placed: new Map(placed) };
  }

  /** Ids of the current sidecars that no longer take part. */
  #removedIds(
    held: HeldAssignments,
    found: ReadonlySet<PlaceableSidecar>,
  ): string[] {
    const still = found.union(this.#shape.settled);
    const ids = new Set(still.values().map(({ id }) => id));
    return [...held.keys()].filter((id) => !ids.has(id)).sort();
  }

  /** The sidecars that records can reach from the sources, without the settled ones. */
  #participants(): Set<PlaceableSidecar> {
    const found = new Set<PlaceableSidecar>();
    const { next, settled, starts } = this.#shape;
    // Records only move to later stages, so one pass over the stages finds all sidecars.
    const running = starts.map((each) => new Set(each));
    running.forEach((sidecars, place) => {
      for (const sidecar of sidecars) {
        found.add(sidecar);
        for (const after of next[place]!) {
          const target = this.#target(sidecar, after);
          if (target && !settled.has(target)) running[after]!.add(target);
        }
      }
    });
    return found;
  }

  /** True if a sidecar certainly finds all stages in the same places as before. False in doubt. */
  #isUnaffected(sidecar: PlaceableSidecar): boolean {
    const shape = this.#shape;
    return shape.isUnchanged(sidecar) && shape.changedStages.every((place) => {
      if (shape.has(sidecar, place)) return true;
      const target = this.#target(sidecar, place);
      if (!target || !shape.isUnchanged(target)) return false;
      const rivals = [...shape.formerHosts[place]!, target];
      return chooseByRendezvous(this.#keyOf(sidecar, place), rivals) === target;
    });
  }

  /** The assignment of a sidecar: all stages, with the address of each. */
  #assignmentOf(sidecar: PlaceableSidecar): PipelineAssignment {
    let isLocalComplete = true;
    const stages = this.#pipeline.stages.map((stage, place) => {
      const { id: stageId, stageType, service: serviceName, next } = stage;
      const assignment: StageAssignment = {
        stageId,
        stageType,
        serviceName,
        nextStages: [...next],
      };
      const target = this.#target(sidecar, place);
      if (target === sidecar) {
        assignment.localEndpoint = sidecar.localEndpoint(
          serviceName,
          stageType,
        );
        return assignment;
      }
      isLocalComplete = false;
      if (target) {
        const { id: sidecarId, endpoint } = target;
        assignment.remoteSidecar = { sidecarId, endpoint };
      }
      return assignment;
    });
    const { id: pipelineId, version } = this.#pipeline;
    const pipelineVersion = BigInt(version);
    return { pipelineId, isLocalComplete, stages, pipelineVersion };
  }

  /** The sidecar that gets the records of `sidecar` for a stage. */
  #target(
    sidecar: PlaceableSidecar,
    place: number,
  ): PlaceableSidecar | undefined {
    if (this.#shape.has(sidecar, place)) return sidecar;
    return chooseByRendezvous(
      this.#keyOf(sidecar, place),
      this.#shape.hosts[place]!,
    );
  }

  #keyOf(sidecar: PlaceableSidecar, place: number): number {
    return hashPair(this.#keys[place]!, sidecar.hash);
  }
}

export function isSameAssignment(
  a: PipelineAssignment,
  b: PipelineAssignment,
): boolean {
  return a.pipelineId === b.pipelineId &&
    a.pipelineVersion === b.pipelineVersion &&
    a.isLocalComplete === b.isLocalComplete &&
    a.stages.length === b.stages.length &&
    a.stages.every((stage, i) => isSameStage(stage, b.stages[i]!));
}

function isSameStage(a: StageAssignment, b: StageAssignment): boolean {
  return a.stageId === b.stageId && a.stageType === b.stageType &&
    a.serviceName === b.serviceName && a.localEndpoint === b.localEndpoint &&
    a.remoteSidecar?.sidecarId === b.remoteSidecar?.sidecarId &&
    a.remoteSidecar?.endpoint === b.remoteSidecar?.endpoint &&
    a.nextStages.length === b.nextStages.length &&
    a.nextStages.every((next, i) => next === b.nextStages[i]);
}
