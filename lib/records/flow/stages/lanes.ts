/**
 * The lanes of a stage, and the choice of a lane for each record. The records of a key wait in one lane, so they keep
 * their order.
 *
 * With `parallelism: auto`, each healthy replica gets a lane. Keys belong to buckets, and a lane hands buckets over
 * only between two of its batches, together with their queued records. Records without a key would all wait in the
 * lane of their partition. So a transform or a lookup lets any lane take them, and forwards them in their old order.
 *
 * If order allows, a queue with a backlog gets further lanes, which take its next batches ahead. Users see them as one
 * lane with several batches in flight.
 */
import { autoLanesMax, laneBuckets } from "../../limits.ts";
import type { CompiledStage } from "../../pipeline/types.ts";
import type { Replicas } from "../ports.ts";
import type { RecordBuffer, Records } from "../record_buffer.ts";
import { byLane, LaneQueue } from "./lane_queue.ts";
import type { Overlap } from "./stage_service.ts";
import type { StageScope } from "./stage_scope.ts";
import { Turns } from "./turns.ts";

export interface DealtLane {
  readonly queue: LaneQueue;
  /** The instance at which it has records that are not flushed yet. */
  readonly holder: string | undefined;
  readonly isFree: boolean;
  pump(): void;
}

export interface LanesService {
  readonly replicas: Replicas | undefined;
  readonly overlap: Overlap | undefined;
}

/** The lanes that take from the queue of the first one. The others take only batches ahead. */
interface Team<Lane> {
  readonly lanes: Lane[];
  readonly turns: Turns;
}

/** Where a lane takes its next batch. */
export interface Supply {
  readonly queue: LaneQueue;
  /** Its share of the queued records. */
  readonly count: number;
  /** Defined for a queue that the lanes share. */
  readonly turns?: Turns;
  /** True if the batch must wait for its turn before anything is decided. */
  readonly isAhead?: boolean;
}

/** The bucket of the records without a key, and the lane number of the shared queue. */
const keyless = laneBuckets, shared = autoLanesMax;

export class Lanes<Lane extends DealtLane> {
  /** Empty until the first records arrive, as there may be thousands of idle pipelines. */
  readonly all: Lane[] = [];
  /** The queues of all lanes, and the shared one if it is in use. */
  readonly queues: LaneQueue[] = [];
  readonly #stage: StageScope;
  readonly #makeLane: (queue?: LaneQueue) => Lane;
  readonly #service: LanesService | undefined;
  /** The lanes with a queue of their own, by their number. */
  readonly #numbered: Lane[] = [];
  /** Empty unless order allows batches ahead. */
  readonly #teams: Map<LaneQueue, Team<Lane>> = new Map();
  #shared: Omit<Supply, "count"> | undefined;
  /** The lane of each bucket. Undefined until an automatic stage has needed a second lane. */
  #owners: Uint16Array | undefined;
  /** The number of lanes that should get records, and the lanes that have dealt their buckets for it. */
  #wanted = 1;
  readonly #dealt: Set<Lane> = new Set();

  constructor(
    stage: StageScope,
    makeLane: (queue?: LaneQueue) => Lane,
    service: LanesService | undefined,
  ) {
    this.#stage = stage;
    this.#makeLane = makeLane;
    this.#service = service;
  }

  /** Queues records, and lets their lanes call. */
  add(buffer: RecordBuffer, records: Records, sinceMs: number): void {
    const { hold } = this.#stage.run.context;
    this.#deal(buffer, records, (queue, part, lane) => {
      queue.add(buffer, part, sinceMs);
      for (const each of lane ? [lane] : this.#numbered) hold.pump(each);
    });
  }

  /** Queues records before all others. */
  putBack(buffer: RecordBuffer, indexes: Uint32Array, nowMs: number): void {
    this.#deal(buffer, indexes, (queue, part) => {
      queue.putBack(buffer, part as Uint32Array, nowMs);
    });
  }

  /** A lane calls this between its batches. Undefined if it has nothing to take. */
  supplyOf(lane: Lane): Supply | undefined {
    const { queue } = lane, team = this.#teams.get(queue);
    const first = team?.lanes[0] ?? lane;
    const isAhead = team !== undefined && team.turns.count > 0;
    if (isAhead ? !this.#hasBatchAhead(team) : lane !== first) return undefined;
    if (isAutomatic(this.#stage.settings)) {
      const { healthy } = this.#service?.replicas ?? { healthy: 1 };
      // The first batch would go to one replica alone.
      if (healthy === undefined) return undefined;
      if (this.#mustDeal(first, healthy)) {
        // The next lane of a key would overtake its pending records, or its open batches.
        if (lane.holder || isAhead) return undefined;
        this.#handOver(lane);
      }
    }
    const other = this.#numbered.indexOf(first) < this.#wanted
      ? this.#shared
      : undefined;
    if (other && other.queue.sinceMs < queue.sinceMs) {
      if (isAhead) return undefined;
      const sharers = this.#stage.settings.batch.lingerMs > 0
        ? 1
        : this.#wanted;
      const count = other.turns!.shareOf(other.queue.count, sharers);
      return { ...other, count };
    }
    if (queue.count === 0) return undefined;
    if (!team) return { queue, count: queue.count };
    const { records = Infinity } = this.#service!.overlap ?? {};
    const count = Math.min(queue.count, records);
    return { queue, count, turns: team.turns, isAhead };
  }

  /** A lane calls this when it has done all it can. Returns a lane of its queue that may take a batch. */
  nextBeside(lane: Lane): Lane | undefined {
    const team = this.#teams.get(lane.queue);
    if (!team) return undefined;
    const { lanes, turns } = team;
    if (turns.count === 0) return lane === lanes[0] ? undefined : lanes[0];
    if (lane.isFree || !this.#hasBatchAhead(team)) return undefined;
    const free = lanes.find(({ isFree }) => isFree);
    if (free || lanes.length >= this.#service!.overlap!.batches) return free;
    const added = this.#makeLane(lane.queue);
    lanes.push(added);
    this.all.push(added);
    return added;
  }

  /** Only a full batch goes ahead, as smaller ones cost more for each record. */
  #hasBatchAhead({ lanes, turns }: Team<Lane>): boolean {
    const { overlap } = this.#service!, { queue } = lanes[0]!;
    return overlap !== undefined && turns.count < overlap.batches &&
      (queue.count >= overlap.records ||
        queue.bytes >= this.#stage.settings.batch.bytesMax);
  }

  #mustDeal(lane: Lane, healthy: number): boolean {
    const wanted = Math.min(healthy || this.#wanted, autoLanesMax);
    if (wanted !== this.#wanted) this.#dealt.clear();
    this.#wanted = wanted;
    return (wanted > 1 || this.#owners !== undefined) && !this.#dealt.has(lane);
  }

  #handOver(lane: Lane): void {
    const wanted = this.#wanted;
    this.#dealt.add(lane);
    this.#open(wanted);
    const owners = this.#owners ??= new Uint16Array(laneBuckets + 1);
    const own = this.#numbered.indexOf(lane);
    for (let bucket = 0; bucket < laneBuckets; bucket++) {
      if (owners[bucket] === own) owners[bucket] = bucket % wanted;
    }
    if (!this.#shared && sharesKeyless(this.#stage.settings)) {
      const queue = new LaneQueue(this.#stage.settings.batch);
      this.#shared = { queue, turns: new Turns() };
      this.queues.push(queue);
      owners[keyless] = shared;
    }
    const moved: [RecordBuffer, Records, number][] = [];
    lane.queue.clear((buffer, ...rest) => {
      buffer.retain();
      moved.push([buffer, ...rest]);
    });
    // No lane may take records before all of them have moved.
    for (const [buffer, records, sinceMs] of moved) {
      this.#deal(
        buffer,
        records,
        (queue, part) => queue.add(buffer, part, sinceMs),
      );
      buffer.release();
    }
    for (const other of this.all) other.pump();
  }

  #deal(
    buffer: RecordBuffer,
    records: Records,
    each: (queue: LaneQueue, records: Records, lane: Lane | undefined) => void,
  ): void {
    const all = this.#numbered, owners = this.#owners;
    this.#open(this.#stage.settings.parallelism);
    if (all.length === 1) return each(all[0]!.queue, records, all[0]);
    const sharing = this.#shared;
    const laneOf = owners
      ? (i: number) =>
        owners[
          sharing && buffer.view.key(i).length === 0
            ? keyless
            : buffer.orderHash(i) % laneBuckets
        ]!
      : (i: number) => buffer.orderHash(i) % all.length;
    byLane(
      buffer,
      records,
      owners ? shared + 1 : all.length,
      laneOf,
      (at, part) => {
        const lane = all[at];
        each((lane ?? sharing!).queue, part, lane);
      },
    );
  }

  #open(count: number): void {
    while (this.#numbered.length < count) {
      const lane = this.#makeLane();
      if (allowsOverlap(this.#stage.settings)) {
        this.#teams.set(lane.queue, { lanes: [lane], turns: new Turns() });
      }
      this.#numbered.push(lane);
      this.all.push(lane);
      this.queues.push(lane.queue);
    }
  }
}

/** A mirror needs all its changes in order. */
export function isAutomatic(
  { followsReplicas, stopsAtFailure }: CompiledStage,
): boolean {
  return followsReplicas === true && !stopsAtFailure;
}

/** A stage that writes must see a key in order. A number in `parallelism` is the number of calls that its user wants. */
function allowsOverlap(stage: CompiledStage): boolean {
  const { kind, selector, targetKey, stopsAtFailure, hasFixedLanes } = stage;
  return (kind === "lookup" || kind === "transform" && !selector.hosted) &&
    !targetKey && !stopsAtFailure && !hasFixedLanes &&
    selector.loadBalance !== "consistent_hash";
}

/** A target must get the records of a partition in order, and so must the replica that a hash chooses. */
export function sharesKeyless(
  { kind, selector, targetKey }: CompiledStage,
): boolean {
  return kind !== "sink" && targetKey?.from !== "stage" &&
    selector.loadBalance !== "consistent_hash";
}
