/**
 * Runs a dedupe stage. The first record with a key passes unchanged, and the key is remembered when that record
 * is settled. A duplicate of a record in flight waits here for the outcome, because its ack would promise what
 * no sink has yet. If the first record does not arrive, the next duplicate takes its place.
 * In a cluster, a first record also waits for the other routers (`key_claims.ts`).
 */
import { RecordState } from "../../../../proto/messages/trace.ts";
import { RecordJoin } from "../../../../proto/record_join.ts";
import { returnBytes } from "../../../base/byte_pool.ts";
import type { Clock } from "../../../base/clock.ts";
import { log } from "../../../base/log.ts";
import { BatchView } from "../../records/batch_view.ts";
import type { Digest } from "../../dedupe/digest.ts";
import { FirstRecords } from "../../dedupe/first_records.ts";
import type { SeenKeys } from "../../dedupe/key_eras.ts";
import type { Claim } from "../../dedupe/key_questions.ts";
import { KeyTable } from "../../dedupe/key_table.ts";
import { keyReader, type ReadKey } from "../../dedupe/record_keys.ts";
import { reachable } from "../../topology/graph.ts";
import { targetsOf } from "../../topology/route.ts";
import type { CompiledStage, DedupeSettings } from "../../topology/types.ts";
import type { Origin } from "../acks/ack_tracker.ts";
import type { Giver } from "../acks/receipts.ts";
import type { Watcher } from "../acks/watched_records.ts";
import { firstPositions } from "../calls/lane_batch.ts";
import type { KeyMemory } from "../ports.ts";
import type { RecordBuffer, Records } from "../record_buffer.ts";
import type { Sighting } from "../traces/sighting.ts";
import { KeyClaims, type RecordClaim } from "./key_claims.ts";
import type { StageScope } from "./stage_scope.ts";
import { noteError } from "./stage_errors.ts";
import type { Rewound } from "../acks/inbound_batch.ts";
import { KeyOwners } from "./key_owners.ts";
import { KeySight } from "./key_sight.ts";

/** A record with the digest of its key. */
interface Keyed {
  readonly buffer: RecordBuffer;
  readonly index: number;
  /** Without its era. */
  readonly key: Digest;
  readonly seen: SeenKeys;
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
  readonly giver: Giver;
  /** True for the stage and all stages behind it. */
  leadsTo(stage: CompiledStage): boolean;
  /** True for the stages behind it. */
  isBefore(stage: CompiledStage): boolean;
  ended(first: First, hasArrived: boolean): void;
}

/** The record in flight that has a key first on this router. */
class First implements Watcher, RecordClaim {
  standing: Claim["standing"] = "passed";
  earlier: Watcher | undefined;
  next: First | undefined;
  duplicates: Duplicates | undefined;
  readonly slot: number;
  readonly digest: Digest;
  readonly identity: number;
  /** As in `KeyOwners`. */
  lasting: number | undefined;
  rewound: Rewound | undefined;
  /** True if the record owned its key already. */
  isKnown = false;
  /** The latest record that it has let pass. */
  resent: Origin | undefined;
  owner: Owner;
  /** True while its record is on the way back to the stage. After the edit, it may never come with this key. */
  isAway = false;
  #isMissed = false;
  #hasEnded = false;

  constructor(owner: Owner, slot: number, digest: Digest, identity: number) {
    this.owner = owner;
    this.slot = slot;
    this.digest = digest;
    this.identity = identity;
  }

  get awaitedAt(): Giver | undefined {
    return this.#isMissed || this.#hasEnded ? undefined : this.owner.giver;
  }

  /** A settled record adds no key. A rewind passes hours in seconds, and new records for the other sinks would count as duplicates. */
  get learns(): boolean {
    return !this.rewound || this.rewound.isUnsettled === true;
  }

  /** True if its duplicates can match the owner of its key, so that a rewind must note which keys have passed. */
  get needsNote(): boolean {
    return this.lasting !== undefined && (this.learns || this.isKnown);
  }

  /** True if a record with its key passes whatever becomes of this one, as its own copy does after a reset or a crash. */
  letsPass(identity: number, rewound: Rewound | undefined): boolean {
    if (rewound && rewound.id === this.rewound?.id && this.needsNote) {
      return false;
    }
    return identity === (this.lasting ?? this.identity) ||
      rewound !== undefined && !this.learns;
  }

  missed(stage: CompiledStage): void {
    this.#isMissed ||= this.owner.leadsTo(stage);
  }

  waitsAt(stages: readonly CompiledStage[], isKept: boolean): void {
    if (this.isAway) return this.ended(false);
    if (this.standing !== "passed") return;
    if (!stages.some(this.owner.isBefore)) this.ended(isKept);
  }

  ended(isSettled: boolean): void {
    if (this.#hasEnded) return;
    this.#hasEnded = true;
    this.owner.ended(this, isSettled && !this.#isMissed && !this.isAway);
  }
}

/** A retry of the record that owns a key is no duplicate. */
function isOther(owner: number | undefined, identity: number): boolean {
  return owner !== undefined && owner !== identity;
}

type Firsts = Map<number, First> | undefined;

// Shared by all stages. A stage does not wait while it uses it.
const join = new RecordJoin();

export class DedupeRun {
  readonly claims: KeyClaims;
  /** Number of duplicates that wait for a record of this router. */
  #duplicates = 0;
  readonly #stage: StageScope;
  readonly #settings: DedupeSettings;
  readonly #clock: Clock;
  readonly #readKey: ReadKey;
  readonly #owners: KeyOwners;
  readonly #sight: KeySight;
  readonly #owner: Owner;
  readonly #inFlight: FirstRecords<First> = new FirstRecords();
  /** The first records that have duplicates. A status need not look at the others. */
  readonly #awaited: Set<First> = new Set();
  /** Duplicates whose first record has ended. */
  #released: Duplicates[] = [];
  #memory: KeyMemory | undefined;
  #isDue = false;
  #isClosed = false;
  readonly #warnings: Set<string> = new Set();

  constructor(stage: StageScope, settings: DedupeSettings) {
    const { pipeline, context: { ports } } = stage.run;
    this.#stage = stage;
    this.#settings = settings;
    this.#clock = ports.keys?.clock ?? ports.clock;
    this.#readKey = keyReader(settings.key);
    this.#owners = new KeyOwners(pipeline, settings);
    this.#sight = new KeySight(
      ports.keys?.erasOf?.(pipeline.id, stage.settings.id),
    );
    const next = pipeline.stages.map(({ routes }) => targetsOf(routes));
    const behind = reachable(next, [stage.settings.index]);
    this.#owner = {
      giver: stage.giver,
      leadsTo: (other) =>
        behind.has(other.index) &&
        stage.run.pipeline.stages[other.index] === other,
      isBefore: (other) =>
        other.index !== stage.settings.index && this.#owner.leadsTo(other),
      ended: (first, hasArrived) => this.#ended(first, hasArrived),
    };
    this.claims = new KeyClaims(stage, {
      remember: (digest, owner, ageMs) => this.#remember(digest, owner, ageMs),
      isDuplicate: ({ digest, identity }) =>
        this.#isDuplicate(digest, identity),
      forward: (buffer, indexes) => this.#forward(buffer, indexes),
      drop: (slots) => this.#drop(slots),
    });
  }

  /** Number of records that wait. */
  get count(): number {
    return this.#duplicates + this.claims.count;
  }

  /** Forwards, drops or holds each record. */
  add(buffer: RecordBuffer, records: Records): void {
    this.#sight.lookAtEras();
    const { view } = buffer, { tracker } = this.#stage.run.context;
    const indexes = records === "all" ? firstPositions(view.count) : records;
    for (const index of indexes) join.add(view, index);
    const bytes = join.batch("");
    join.clear();
    const batch = new BatchView(bytes);
    const dropped: number[] = [];
    const firsts = this.#newFirsts();
    const passed = indexes.filter((index, n) => {
      const key = this.#readKey(batch, n);
      if ("reason" in key) return this.#hasNoKey(key.reason);
      const seen = this.#sight.of(tracker.originOf(buffer.slots[index]!));
      const record = { buffer, index, key, seen, next: undefined };
      return this.#passes(record, dropped, firsts);
    });
    returnBytes(bytes);
    this.#pass(buffer, passed, firsts);
    this.#drop(dropped);
  }

  /** The claim of the record that has this key in flight. */
  claimOf(digest: Digest): Claim | undefined {
    return this.#isClosed ? undefined : this.#inFlight.get(digest);
  }

  /** Finds the waiting records in these slots. */
  *find(slots: ReadonlySet<number>): Iterable<Sighting> {
    for (const { buffer, index } of this.#waiting()) {
      const slot = buffer.slots[index]!;
      if (slots.has(slot)) yield { slot, state: RecordState.Waiting };
    }
  }

  /** Removes all waiting records for good, and calls `each` with their slots. */
  takeUnfinished(each: (slot: number) => void): void {
    const waiting = [...this.#waiting()];
    this.close();
    this.#awaited.clear();
    this.#released = [];
    this.#duplicates = 0;
    for (const { buffer, index } of waiting) {
      each(buffer.slots[index]!);
      buffer.release();
    }
  }

  *unforwarded(): Iterable<readonly [RecordBuffer, number]> {
    for (const { buffer, index } of this.#waiting()) yield [buffer, index];
  }

  /**
   * Lets the stage of a newer version watch the records that have passed. Call it after `takeUnfinished`.
   * A record that passes again keeps its key meanwhile, because a duplicate would not skip the sinks that have it.
   */
  handOver(heir: DedupeRun, passesAgain: (slot: number) => boolean): void {
    for (const first of [...this.#inFlight]) {
      if (first.standing !== "passed" && first.standing !== "kept") continue;
      if (heir.#inFlight.get(first.digest)) continue;
      this.#inFlight.delete(first);
      if (passesAgain(first.slot)) first.standing = "kept";
      first.isAway = first.standing === "kept";
      first.owner = heir.#owner;
      first.duplicates = undefined;
      heir.#inFlight.add(first);
    }
  }

  /** The keys of records in flight are not remembered, unless they are handed over. */
  close(): void {
    this.#isClosed = true;
    this.claims.close();
  }

  *#waiting(): Iterable<Pick<Keyed, "buffer" | "index">> {
    yield* this.claims.held;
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

  /** Collects the first records by their indexes, if other routers must be asked about them. */
  #newFirsts(): Firsts {
    return this.claims.areNeeded ? new Map() : undefined;
  }

  #isDuplicate(digest: Digest, identity: number): boolean {
    // The stored keys can correct the clock, so they are opened first.
    const owner = this.#keys.table.ownerOf(digest, this.#clock.nowMs());
    return isOther(owner, identity);
  }

  /** If the record does not pass, it waits, or its slot is added to `dropped`. */
  #passes(record: Keyed, dropped: number[], firsts: Firsts): boolean {
    const { buffer, index, key, seen } = record, digest = seen.digestOf(key);
    const { tracker } = this.#stage.run.context;
    const slot = buffer.slots[index]!;
    const origin = tracker.originOf(slot), { rewound } = origin.batch;
    const { table } = this.#keys, nowMs = this.#clock.nowMs();
    const identity = this.#owners.identityOf(origin);
    const owner = seen.ownerOf(table, key, nowMs);
    const hasPassed = rewound &&
      this.#owners.hasPassed(digest, rewound, nowMs);
    const first = this.#inFlight.get(digest);
    // The parts of one record share its ack, so they need not wait for each other.
    const isPart = first?.slot === slot && !first.isAway ||
      first?.resent?.batch === origin.batch &&
        first.resent.place === origin.place;
    if (isOther(owner, identity) || isPart || hasPassed) {
      dropped.push(slot);
      return false;
    }
    if (first === undefined) {
      const watcher = new First(this.#owner, slot, digest, identity);
      watcher.lasting = this.#owners.lastingOf(origin);
      watcher.rewound = rewound;
      watcher.isKnown = owner !== undefined;
      this.#inFlight.add(watcher);
      tracker.watch(slot, watcher);
      firsts?.set(index, watcher);
    } else if (first.slot === slot) {
      first.isAway = false;
      if (firsts) firsts.set(index, first);
      else first.standing = "passed";
    } else if (first.letsPass(identity, rewound)) {
      // If it waited, newer records would overtake it.
      first.resent = origin;
      if (rewound && first.needsNote) {
        this.#owners.notePassed(digest, rewound, nowMs);
      }
    } else if (
      first.duplicates?.slots.has(slot) ||
      tracker.watched.mayWait(first.slot, slot)
    ) {
      buffer.retain();
      (first.duplicates ??= new Duplicates()).push(record);
      this.#awaited.add(first);
      this.#duplicates++;
      return false;
    }
    return true;
  }

  #ended(first: First, hasArrived: boolean): void {
    if (this.#isClosed) return;
    this.#inFlight.delete(first);
    if (hasArrived) this.#arrived(first);
    if (first.duplicates) {
      this.#awaited.delete(first);
      this.#released.push(first.duplicates);
      first.duplicates = undefined;
    }
    if (this.#isDue) return;
    this.#isDue = true;
    this.#stage.run.context.tracker.watched.later(() => this.#catchUp());
  }

  #arrived(first: First): void {
    const { digest, identity, lasting = identity, rewound } = first;
    if (first.learns) this.#remember(digest, lasting, 0);
    if (!rewound || !first.needsNote) return;
    this.#owners.notePassed(digest, rewound, this.#clock.nowMs());
  }

  #remember(digest: Digest, owner: number, ageMs: number): void {
    const nowMs = this.#clock.nowMs();
    const { table } = this.#keys;
    if (table.ownerOf(digest, nowMs) !== undefined) return;
    // Another router may still run a version with a longer `within`.
    if (ageMs >= table.limits.withinMs) return;
    const { evicted } = table;
    table.add(digest, owner, nowMs - ageMs);
    if (table.evicted === evicted) return;
    this.#warn(
      "Dedupe stage is full and forgets its oldest keys early: raise max_keys",
      { maxKeys: this.#settings.keysMax },
    );
  }

  /** Saves the new keys, and decides again about the released duplicates. */
  #catchUp(): void {
    this.#isDue = false;
    this.#memory?.save();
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
      this.#duplicates--;
      const firsts = this.#newFirsts();
      const passes = this.#passes(record, dropped, firsts);
      const isDone = passes && record === oldest &&
        this.#inherits(record, duplicates);
      if (passes) this.#pass(buffer, Uint32Array.of(index), firsts);
      buffer.release();
      if (isDone) return;
    }
  }

  /**
   * Lets the other duplicates wait for a record that has just passed, all in one step. Deciding about each of them
   * would take quadratic time if the sink refuses the key. A record with a further branch could wait for one of them.
   */
  #inherits({ buffer, index, key, seen }: Keyed, others: Duplicates): boolean {
    const first = this.#inFlight.get(seen.digestOf(key))!,
      slot = buffer.slots[index]!;
    const { tracker } = this.#stage.run.context;
    if (first.slot !== slot || !tracker.hasOneBranch(slot)) return false;
    first.duplicates = others;
    this.#awaited.add(first);
    return true;
  }

  #pass(buffer: RecordBuffer, indexes: Uint32Array, firsts: Firsts): void {
    if (firsts) this.claims.add(buffer, indexes, firsts);
    else this.#forward(buffer, indexes);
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
