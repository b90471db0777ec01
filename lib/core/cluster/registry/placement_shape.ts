/**
 * The part of a placement that all pipelines with equal stages share, whatever their ids: which
 * sidecars have which stage, and which of them keep their assignment. It is computed once for all
 * these pipelines. So if a sidecar joins or leaves, the cost for each pipeline is only what changes
 * in it.
 */
import type {
  ChangedSidecars,
  PlaceableSidecar,
  PlaceableStage,
  SidecarsWith,
} from "./placement.ts";
import { memoized } from "../../../base/memoized.ts";

const sourceType = 1;

/** Keys by stages. A pipeline keeps the same stages from one placement to the next. */
const keys = new WeakMap<readonly PlaceableStage[], string>();

/** The key that all pipelines with equal stages share. */
export function shapeKeyOf(stages: readonly PlaceableStage[]): string {
  let key = keys.get(stages);
  if (key === undefined) {
    const parts = stages.map(({ id, stageType, service, next }) => [
      id,
      stageType,
      service,
      next,
    ]);
    keys.set(stages, key = JSON.stringify(parts));
  }
  return key;
}

/** Many shapes have the same list of hosts. */
const setOf = memoized((hosts: readonly PlaceableSidecar[]) => new Set(hosts));

/** The shared placement data. Stages are identified by their index in the pipeline. */
export class PlacementShape {
  /** For each stage, the stages after it. */
  readonly next: readonly (readonly number[])[];
  /** For each stage, the sidecars that have its service, in order of their id. */
  readonly hosts: readonly (readonly PlaceableSidecar[])[];
  /** For each stage, the changed sidecars that had its service, as they were before. */
  readonly formerHosts: readonly (readonly PlaceableSidecar[])[];
  /** Stages whose service a changed sidecar has or had. */
  readonly changedStages: readonly number[];
  /** Sidecars that keep their assignment, whatever happens to the others. */
  readonly settled: ReadonlySet<PlaceableSidecar>;
  /** For each stage, the other sidecars at which records enter the pipeline. */
  readonly starts: readonly ReadonlySet<PlaceableSidecar>[];
  readonly #stages: readonly PlaceableStage[];
  readonly #hostSets: readonly ReadonlySet<PlaceableSidecar>[];
  readonly #changed: ChangedSidecars | undefined;

  /** If `changed` is undefined, nothing is known about earlier sidecars. */
  constructor(
    stages: readonly PlaceableStage[],
    sidecarsWith: SidecarsWith,
    changed: ChangedSidecars | undefined,
  ) {
    const places = new Map(stages.map((stage, place) => [stage.id, place]));
    const before = [...changed?.values() ?? []]
      .filter((each) => each !== undefined);
    this.#stages = stages;
    this.#changed = changed;
    this.next = stages.map(({ next }) =>
      next.flatMap((id) => places.get(id) ?? [])
    );
    this.hosts = stages.map(({ service, stageType }) =>
      sidecarsWith(service, stageType)
    );
    this.#hostSets = this.hosts.map(setOf);
    this.formerHosts = stages.map(({ service, stageType }) =>
      before.filter((each) =>
        each.localEndpoint(service, stageType) !== undefined
      )
    );
    this.changedStages = [...stages.keys()].filter((place) =>
      this.formerHosts[place]!.length > 0 ||
      !this.hosts[place]!.every((each) => this.isUnchanged(each))
    );
    const starts = this.#starts();
    this.settled = this.#settledOf(starts);
    this.starts = starts.map((each) => each.difference(this.settled));
  }

  /** True if a sidecar has the service of a stage. */
  has(sidecar: PlaceableSidecar, place: number): boolean {
    return this.#hostSets[place]!.has(sidecar);
  }

  /** True if a sidecar is known to be unchanged. */
  isUnchanged({ id }: PlaceableSidecar): boolean {
    return this.#changed !== undefined && !this.#changed.has(id);
  }

  #starts(): Set<PlaceableSidecar>[] {
    const starts = this.next.map(() => new Set<PlaceableSidecar>());
    this.#stages.forEach(({ stageType }, place) => {
      if (stageType !== sourceType) return;
      const isPushed = this.hosts[place]!.length === 0;
      for (const first of isPushed ? this.next[place]! : [place]) {
        for (const each of this.hosts[first]!) starts[first]!.add(each);
      }
    });
    return starts;
  }

  /**
   * The unchanged sidecars at which records enter, and that have every stage which any sidecar has
   * or had. Records entered there before too, because no other sidecar had a source that they lack.
   * They send no records to other sidecars.
   */
  #settledOf(starts: readonly Set<PlaceableSidecar>[]): Set<PlaceableSidecar> {
    const settled = new Set<PlaceableSidecar>();
    const known = [...this.#stages.keys()].filter((place) =>
      this.hosts[place]!.length + this.formerHosts[place]!.length > 0
    );
    for (const sidecar of starts.flatMap((each) => [...each])) {
      if (!this.isUnchanged(sidecar)) continue;
      if (known.every((place) => this.has(sidecar, place))) {
        settled.add(sidecar);
      }
    }
    return settled;
  }
}
