/**
 * The lanes of a stage, and the choice of a lane for each record. The records of a key wait in one lane, so they keep
 * their order. Records without a key would all wait in the lane of their partition. So a transform or a lookup has
 * one more lane for them, from which all its calls take.
 *
 * With `parallelism: auto`, each healthy replica gets a lane. Keys belong to buckets, and a lane hands buckets over
 * only between two of its batches, together with their queued records.
 *
 * With one lane for each call, a lane always gets the replica that it has just left, however slow that is. So a slow
 * stage with a backlog divides its keys among more lanes, of which the oldest goes next. Without a backlog, that only
 * makes its calls smaller, so the stage then joins the lanes again.
 */
import { autoLanesMax, laneBuckets, lanesForCall } from "../../limits.ts";
import type { CompiledStage } from "../../topology/types.ts";
import type { RecordBuffer, Records } from "../record_buffer.ts";
import type { Lane } from "./lane.ts";
import { byLane, type LaneQueue } from "./lane_queue.ts";
import { isByPartition, sharesKeyless } from "./lane_rules.ts";

/** The extra lanes of a slow stage join again after so many rounds in which each batch has emptied its lane. The end of a backlog is one. */
const roundsWithoutBacklog = 2;

export class Lanes {
  /** Empty until the first records arrive, as there may be thousands of idle pipelines. */
  readonly all: Lane[] = [];
  /** The number of calls at a time. */
  calls: number;
  /** The number of lanes that should get keys. */
  #wanted: number;
  #isDivided = false;
  #wasDivided = false;
  /** The batches in a row that have left their divided lane empty. */
  #emptied = 0;
  readonly #settings: CompiledStage;
  readonly #makeLane: (isShared: boolean) => Lane;
  readonly #numbered: Lane[] = [];
  #shared: Lane | undefined;
  /** The lane of each bucket. Undefined until the number of lanes changes. */
  #owners: Uint16Array | undefined;
  /** The lanes that have dealt their buckets for the wanted number. */
  readonly #dealt: Set<Lane> = new Set();

  constructor(settings: CompiledStage, makeLane: (isShared: boolean) => Lane) {
    this.#settings = settings;
    this.#makeLane = makeLane;
    this.calls = this.#wanted = settings.parallelism;
  }

  /** True if the lanes could have more calls open than the stage allows. */
  get compete(): boolean {
    return this.#shared !== undefined || this.#wasDivided;
  }

  get isDivided(): boolean {
    return this.#isDivided;
  }

  /**
   * The lanes with queued records, by the age of their first one. Among several replicas, a lane that has just
   * finished goes last. It would otherwise stay at a slow replica, and so remain the oldest.
   */
  oldestFirst(replicas: number): readonly Lane[] {
    const waiting = this.all.filter(({ queue }) => queue.count > 0);
    const ranks = waiting.map((lane) => {
      const [{ serial }, index] = lane.queue.first;
      const round = lane.hasJustFinished && replicas > 1 ? 1 : 0;
      lane.hasJustFinished = false;
      return { lane, round, serial, index };
    });
    return ranks
      .sort((a, b) =>
        a.round - b.round || a.serial - b.serial || a.index - b.index
      )
      .map(({ lane }) => lane);
  }

  /** Returns the number of lanes that have got records. */
  add(buffer: RecordBuffer, records: Records, sinceMs: number): number {
    let pieces = 0;
    this.#deal(buffer, records, (queue, part) => {
      queue.add(buffer, part, sinceMs);
      pieces++;
    });
    return pieces;
  }

  /** Queues records before all others. */
  putBack(buffer: RecordBuffer, indexes: Uint32Array, nowMs: number): void {
    this.#deal(buffer, indexes, (queue, part) => {
      queue.putBack(buffer, part as Uint32Array, nowMs);
    });
  }

  divide(): void {
    this.#isDivided = this.#wasDivided = !isByPartition(this.#settings);
  }

  /** Notes that a lane has begun a batch. */
  began({ isShared, queue }: Lane): void {
    if (!this.#isDivided || isShared) return;
    this.#emptied = queue.count === 0 ? this.#emptied + 1 : 0;
    this.#isDivided = this.#emptied < roundsWithoutBacklog * this.#wanted;
  }

  /** Hands keys over as far as the lanes can now. An automatic stage passes the number of its healthy replicas. */
  adjust(healthy: number): void {
    if (healthy > 0) this.calls = Math.min(healthy, autoLanesMax);
    const divided = Math.min(this.calls * lanesForCall, laneBuckets);
    const wanted = this.#isDivided ? divided : this.calls;
    if (wanted !== this.#wanted) this.#dealt.clear();
    this.#wanted = wanted;
    for (const lane of this.#numbered) {
      // The next lane of a key would overtake its open batches.
      if (this.mustDeal(lane) && lane.open === 0) this.#handOver(lane);
    }
  }

  /** True if the lane takes no batch until it has handed keys over. */
  mustDeal(lane: Lane): boolean {
    const hasChanged = this.#wanted !== this.#settings.parallelism ||
      this.#owners !== undefined;
    return hasChanged && !lane.isShared && !this.#dealt.has(lane);
  }

  #handOver(lane: Lane): void {
    this.#dealt.add(lane);
    this.#open(this.#wanted);
    const { parallelism } = this.#settings;
    // At first, each key stays in the lane that it had without buckets.
    const owners = this.#owners ??= Uint16Array.from(
      { length: parallelism * Math.ceil(laneBuckets / parallelism) },
      (_, bucket) => bucket % parallelism,
    );
    const own = this.#numbered.indexOf(lane);
    for (let bucket = 0; bucket < owners.length; bucket++) {
      if (owners[bucket] === own) owners[bucket] = bucket % this.#wanted;
    }
    const moved: [RecordBuffer, Records, number][] = [];
    lane.queue.clear((buffer, ...rest) => {
      buffer.retain();
      moved.push([buffer, ...rest]);
    });
    for (const [buffer, records, sinceMs] of moved) {
      this.add(buffer, records, sinceMs);
      buffer.release();
    }
  }

  #deal(
    buffer: RecordBuffer,
    records: Records,
    each: (queue: LaneQueue, records: Records) => void,
  ): void {
    this.#open(this.#settings.parallelism);
    const lanes = this.#numbered, owners = this.#owners, shared = this.#shared;
    if (lanes.length === 1) return each(lanes[0]!.queue, records);
    const byPartition = isByPartition(this.#settings);
    const laneOf = (i: number): number => {
      const keyHash = byPartition ? undefined : buffer.view.keyHash(i);
      if (shared && keyHash === undefined) return lanes.length;
      const hash = byPartition
        ? buffer.partition(i)
        : buffer.orderHashWith(i, keyHash);
      return owners ? owners[hash % owners.length]! : hash % lanes.length;
    };
    byLane(buffer, records, lanes.length + 1, laneOf, (at, part) => {
      each((lanes[at] ?? shared!).queue, part);
    });
  }

  #open(count: number): void {
    while (this.#numbered.length < count) {
      const lane = this.#makeLane(false);
      this.#numbered.push(lane);
      this.all.push(lane);
    }
    if (count > 1 && !this.#shared && sharesKeyless(this.#settings)) {
      this.all.push(this.#shared = this.#makeLane(true));
    }
  }
}
