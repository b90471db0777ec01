/**
 * Runs a dedupe stage. The first record with a key passes unchanged, and the key is remembered when that record
 * is settled. A duplicate of a record in flight waits here for the outcome, because its ack would promise what
 * no sink has yet. If the first record does not arrive, the next duplicate takes its place.
 */
import { RecordState } from "../../../../proto/messages/trace.ts";
import { RecordJoin } from "../../../../proto/record_join.ts";
import { returnBytes } from "../../../base/byte_pool.ts";
import { log } from "../../../base/log.ts";
import { BatchView } from "../../../data/batch_view.ts";
import type { Digest } from "../../dedupe/digest.ts";
import { FirstRecords } from "../../dedupe/first_records.ts";
import { KeyTable } from "../../dedupe/key_table.ts";
import {
  identityReader,
  keyReader,
  type ReadKey,
} from "../../dedupe/record_keys.ts";
import { reachable } from "../../pipeline/graph.ts";
import { targetsOf } from "../../pipeline/route.ts";
import type { CompiledStage, DedupeSettings } from "../../pipeline/types.ts";
import type { Watcher } from "../acks/watched_records.ts";
import { firstPositions } from "../calls/lane_batch.ts";
import type { KeyMemory } from "../ports.ts";
import type { RecordBuffer, Records } from "../record_buffer.ts";
import type { Sighting } from "../tracing/sighting.ts";
import type { StageScope } from "./stage_scope.ts";
import { noteError } from "./stage_errors.ts";

/** A record with the digest of its key. */
interface Keyed {
  readonly buffer: RecordBuffer;
  readonly index: number;
  readonly digest: Digest;
  next: Keyed | undefined;
}

/** The duplicates that wait for one record, oldest first. */
class Duplicates {
  readonly slots: Set<number> = new Set();
  #head: Keyed | undefined;
  #tail: Keyed | undefined;

  push(record: Keyed): void {
    if (this.#head) this.#tail!.next = record;
    else this.#head = record;
    this.#tail = record;
    this.slots.add(record.buffer.slots[record.index]!);
  }

  shift(): Keyed | undefined {
    const record = this.#head;
    if (!record) return undefined;
    this.#head = record.next;
    record.next = undefined;
    this.slots.delete(record.buffer.slots[record.index]!);
    return record;
  }

  *[Symbol.iterator](): Iterator<Keyed> {
    for (let each = this.#head; each; each = each.next) yield each;
  }
}

/** The part of the stage that its first records need. */
interface Owner {
  /** True for the stage and all stages behind it. */
  leadsTo(stage: CompiledStage): boolean;
  ended(first: First, hasArrived: boolean): void;
}

/** A record that has passed and is in flight. */
class First implements Watcher {
  earlier: Watcher | undefined;
  next: First | undefined;
  duplicates: Duplicates | undefined;
  readonly slot: number;
  readonly digest: Digest;
  readonly identity: number;
  readonly #owner: Owner;
  #isMissed = false;

  constructor(owner: Owner, slot: number, digest: Digest, identity: number) {
    this.#owner = owner;
    this.slot = slot;
    this.digest = digest;
    this.identity = identity;
  }

  missed(stage: CompiledStage): void {
    this.#isMissed ||= this.#owner.leadsTo(stage);
  }

  ended(isSettled: boolean): void {
    this.#owner.ended(this, isSettled && !this.#isMissed);
  }
}

// Shared by all stages. A stage does not wait while it uses it.
const join = new RecordJoin();

export class DedupeRun {
  /** Number of duplicates that wait. */
  count = 0;
  readonly #stage: StageScope;
  readonly #settings: DedupeSettings;
  readonly #readKey: ReadKey;
  readonly #identityOf: ReturnType<typeof identityReader>;
  readonly #owner: Owner;
  readonly #inFlight: FirstRecords<First> = new FirstRecords();
  /** The first records that have duplicates. A status need not look at the others. */
  readonly #awaited: Set<First> = new Set();
  /** Duplicates whose first record has ended. */
  #released: Duplicates[] = [];
  #memory: KeyMemory | undefined;
  /** Keys that are in the table and not saved yet. */
  #unsaved = 0;
  #isDue = false;
  #isClosed = false;
  readonly #warnings: Set<string> = new Set();

  constructor(stage: StageScope, settings: DedupeSettings) {
    const { pipeline } = stage.run;
    this.#stage = stage;
    this.#settings = settings;
    this.#readKey = keyReader(settings.key);
    this.#identityOf = identityReader(pipeline);
    const next = pipeline.stages.map(({ routes }) => targetsOf(routes));
    const behind = reachable(next, [stage.settings.index]);
    this.#owner = {
      leadsTo: (other) =>
        behind.has(other.index) &&
        stage.run.pipeline.stages[other.index] === other,
      ended: (first, hasArrived) => this.#ended(first, hasArrived),
    };
  }

  /** Forwards, drops or holds each record. */
  add(buffer: RecordBuffer, records: Records): void {
    const { view } = buffer;
    const indexes = records === "all" ? firstPositions(view.count) : records;
    for (const index of indexes) join.add(view, index);
    const bytes = join.batch("");
    join.clear();
    const batch = new BatchView(bytes);
    const dropped: number[] = [];
    const passed = indexes.filter((index, n) => {
      const digest = this.#readKey(batch, n);
      if ("reason" in digest) return this.#hasNoKey(digest.reason);
      return this.#passes({ buffer, index, digest, next: undefined }, dropped);
    });
    returnBytes(bytes);
    this.#forward(buffer, passed);
    this.#drop(dropped);
  }

  /** Finds the waiting duplicates in these slots. */
  *find(slots: ReadonlySet<number>): Iterable<Sighting> {
    for (const { buffer, index } of this.#waiting()) {
      const slot = buffer.slots[index]!;
      if (slots.has(slot)) yield { slot, state: RecordState.Waiting };
    }
  }

  /** Removes all waiting duplicates for good, and calls `each` with their slots. */
  takeUnfinished(each: (slot: number) => void): void {
    const waiting = [...this.#waiting()];
    this.close();
    this.#awaited.clear();
    this.#released = [];
    this.count = 0;
    for (const { buffer, index } of waiting) {
      each(buffer.slots[index]!);
      buffer.release();
    }
  }

  /** The keys of records in flight are not remembered, as these records may start again. */
  close(): void {
    this.#isClosed = true;
  }

  *#waiting(): Iterable<Keyed> {
    for (const duplicates of this.#released) yield* duplicates;
    for (const { duplicates } of this.#awaited) yield* duplicates!;
  }

  /** Opened at the first record, so that an older version keeps its limits until it has ended. */
  get #keys(): KeyMemory {
    const { run: { context, pipeline }, settings } = this.#stage;
    return this.#memory ??=
      context.ports.keys?.memoryOf(pipeline.id, settings.id, this.#settings) ??
        { table: new KeyTable(this.#settings), save: () => {} };
  }

  /** If the record does not pass, it waits, or its slot is added to `dropped`. */
  #passes(record: Keyed, dropped: number[]): boolean {
    const { buffer, index, digest } = record;
    const { tracker, ports: { clock } } = this.#stage.run.context;
    const slot = buffer.slots[index]!;
    const { batch, place } = tracker.originOf(slot);
    const identity = this.#identityOf(batch.view, place);
    const owner = this.#keys.table.ownerOf(digest, clock.nowMs());
    const first = this.#inFlight.get(digest);
    // The parts of one record share its ack, so they need not wait for each other.
    if (owner !== undefined && owner !== identity || first?.slot === slot) {
      dropped.push(slot);
      return false;
    }
    if (first === undefined) {
      const watcher = new First(this.#owner, slot, digest, identity);
      this.#inFlight.add(watcher);
      tracker.watch(slot, watcher);
    } else if (
      first.duplicates?.slots.has(slot) ||
      tracker.watched.mayWait(first.slot, slot)
    ) {
      buffer.retain();
      (first.duplicates ??= new Duplicates()).push(record);
      this.#awaited.add(first);
      this.count++;
      return false;
    }
    return true;
  }

  #ended(first: First, hasArrived: boolean): void {
    if (this.#isClosed) return;
    this.#inFlight.delete(first);
    if (hasArrived) this.#remember(first);
    if (first.duplicates) {
      this.#awaited.delete(first);
      this.#released.push(first.duplicates);
    }
    if (this.#isDue) return;
    this.#isDue = true;
    this.#stage.run.context.tracker.watched.later(() => this.#catchUp());
  }

  #remember({ digest, identity }: First): void {
    const nowMs = this.#stage.run.context.ports.clock.nowMs();
    const { table } = this.#keys;
    if (table.ownerOf(digest, nowMs) !== undefined) return;
    const { evicted } = table;
    table.add(digest, identity, nowMs);
    this.#unsaved++;
    if (table.evicted === evicted) return;
    this.#warn(
      "Dedupe stage is full and forgets its oldest keys early: raise max_keys",
      { maxKeys: this.#settings.keysMax },
    );
  }

  /** Saves the new keys, and decides again about the released duplicates. */
  #catchUp(): void {
    this.#isDue = false;
    if (this.#unsaved > 0) this.#keys.save(this.#unsaved);
    this.#unsaved = 0;
    const dropped: number[] = [];
    for (const duplicates of this.#released.splice(0)) {
      this.#decideAgain(duplicates, dropped);
    }
    this.#drop(dropped);
  }

  #decideAgain(duplicates: Duplicates, dropped: number[]): void {
    const oldest = duplicates.shift();
    for (let record = oldest; record; record = duplicates.shift()) {
      const { buffer, index } = record;
      this.count--;
      const passes = this.#passes(record, dropped);
      const isDone = passes && record === oldest &&
        this.#inherits(record, duplicates);
      if (passes) this.#forward(buffer, Uint32Array.of(index));
      buffer.release();
      if (isDone) return;
    }
  }

  /**
   * Lets the other duplicates wait for a record that has just passed, all in one step. Deciding about each of them
   * would take quadratic time if the sink refuses the key. A record with a further branch could wait for one of them.
   */
  #inherits({ buffer, index, digest }: Keyed, others: Duplicates): boolean {
    const first = this.#inFlight.get(digest)!, slot = buffer.slots[index]!;
    const { tracker } = this.#stage.run.context;
    if (first.slot !== slot || !tracker.hasOneBranch(slot)) return false;
    first.duplicates = others;
    this.#awaited.add(first);
    return true;
  }

  #forward(buffer: RecordBuffer, indexes: Uint32Array): void {
    const { run, settings, counters } = this.#stage;
    const { length } = indexes;
    if (length === 0) return;
    counters.processed += length;
    const isAll = length === buffer.view.count &&
      indexes.every((index, n) => index === n);
    run.forward(settings.index, buffer, isAll ? "all" : indexes);
  }

  #drop(slots: readonly number[]): void {
    const { run, counters } = this.#stage;
    if (slots.length === 0) return;
    counters.processed += slots.length;
    counters.filtered += slots.length;
    run.context.counters.filtered += slots.length;
    run.settle(Uint32Array.from(slots));
  }

  #hasNoKey(reason: string): true {
    this.#stage.counters.errors++;
    noteError(this.#stage, { code: "INVALID_ARGUMENT", message: reason });
    this.#warn("Record has no key and passes the dedupe stage", { reason });
    return true;
  }

  /** Logs each message once for each version of the pipeline. */
  #warn(message: string, fields: object): void {
    if (this.#warnings.has(message)) return;
    this.#warnings.add(message);
    const { run: { context, pipeline }, settings } = this.#stage;
    (context.ports.warn ?? log.warn)(message, {
      pipeline: pipeline.id,
      stage: settings.id,
      ...fields,
    });
  }
}
