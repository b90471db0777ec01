/**
 * Recognises the retry of a record that was pushed, or sent to a port. Only a hash of its idempotency key is computed for each record.
 *
 * For example, the sink is down, and a shop pushes "order-17" with a deadline of 1 s:
 *
 *   0 s   attempt 1 enters the pipeline in slot 5, and the index gets its key
 *   2 s   attempt 2 finds slot 5 with the same content, and shares its ack
 *   3.5 s slot 5 is settled. No caller waits, so its digest is remembered
 *   4 s   attempt 3 finds the digest, and is answered at once. That ack ends the memory
 *   9 s   the shop pushes "order-17" on purpose, and it is delivered
 *
 * A `SourceClient` has got the ack itself. It sends attempt 3 under the number of attempt 1, which is then the proof.
 */
import type { Clock } from "../../../base/clock.ts";
import { invariant } from "../../../base/invariant.ts";
import { LeftKeys } from "../../../base/left_keys.ts";
import { retryDigest } from "../../../base/retry_digest.ts";
import { sameBytes } from "../../../base/same_bytes.ts";
import { hasOldNumbers } from "../../records/batch_marks.ts";
import type { AckTracker } from "../acks/ack_tracker.ts";
import {
  type InboundBatch,
  Outcome,
  type RetriedRecords,
} from "../acks/inbound_batch.ts";
import {
  newRecord,
  type PartitionWindow,
  settledRecord,
} from "../acks/partition_window.ts";
import { SlotIndex } from "../acks/slot_index.ts";
import { progressName } from "./progress_name.ts";
import type { Scope } from "./retry_scope.ts";

/** Records in flight with one key and different contents that a retry is compared with. The retry of an older one is delivered. */
const sameKeyRecordsMax = 8;

/** The state that all sources of a flow share. */
export class RetryTables {
  readonly inFlight: SlotIndex = new SlotIndex();
  /** Spares the digest for most records. */
  readonly hashes: LeftKeys<number>;
  readonly digests: LeftKeys<string>;

  constructor(clock: Clock) {
    this.hashes = new LeftKeys(clock);
    this.digests = new LeftKeys(clock);
  }
}

/** The retries of one batch. */
export class Retries implements RetriedRecords {
  /** False if no record has an idempotency key. */
  readonly hasKeys: boolean;
  /** By source: the scope in which the records have arrived, and its work at that time. */
  readonly #arrivals: Map<string, { scope: Readonly<Scope>; work: number }> =
    new Map();
  readonly #hasOldNumbers: boolean;
  readonly #tables: RetryTables;
  readonly #batch: InboundBatch;
  readonly #pipelineId: string;
  readonly #mayBeSettled: boolean;
  /** The settled records whose outcome this batch has fetched. It can have one of them twice. */
  #fetched: Set<string> | undefined;

  /** `pipelineId` is the one pipeline that gets the records, or empty. */
  constructor(tables: RetryTables, batch: InboundBatch, pipelineId: string) {
    this.#tables = tables;
    this.#batch = batch;
    this.#pipelineId = pipelineId;
    this.hasKeys = !batch.view.hasBareIds;
    this.#hasOldNumbers = hasOldNumbers(batch.batchId);
    this.#mayBeSettled = tables.digests.prune() && tables.hashes.prune();
  }

  arrivesIn(sourceId: string, scope: Readonly<Scope>): void {
    this.#arrivals.set(sourceId, { scope, work: scope.work });
  }

  /** Call this before the window of a fresh partition admits a record. */
  noteFresh(
    window: PartitionWindow,
    place: number,
    { work }: Readonly<Scope>,
  ): void {
    if (window.retryScope?.id === work || this.#hasOldNumbers) return;
    const sequence = this.#batch.ids.sequence(place);
    const next = window.last + 1n;
    window.retryScope = { id: work, from: sequence > next ? sequence : next };
  }

  /** True if the settled number of a fresh event can be from an earlier scope or work. */
  mayBeOutdated({ retryScope }: PartitionWindow, place: number): boolean {
    if (!this.#hasOldNumbers) return false;
    const { ids } = this.#batch;
    return retryScope === undefined ||
      retryScope.id !== this.#scopeOf(place).work ||
      ids.sequence(place) < retryScope.from;
  }

  /**
   * Returns the slot of an earlier attempt in flight, `settledRecord`, or `newRecord`.
   * A new record must then take the tracker's next slot.
   */
  admit(tracker: AckTracker, place: number): number {
    const hash = this.#batch.view.idempotencyHash(place);
    if (hash !== 0) {
      const slot = this.#tables.inFlight.first(hash);
      const first = slot && this.#sameRecordFrom(slot, tracker, place);
      if (first !== 0) return first;
    }
    if (this.fetchSettled(place)) return settledRecord;
    if (hash !== 0) this.#tables.inFlight.add(tracker.nextSlot, hash);
    return newRecord;
  }

  ended(slot: number): void {
    if (this.hasKeys) this.#tables.inFlight.delete(slot);
  }

  remember(place: number): void {
    this.#tables.hashes.add(this.#batch.view.idempotencyHash(place));
    this.#tables.digests.add(this.#settledKey(place));
  }

  /** A record can have been settled at any time since its arrival. So it counts only if the work is still the same. */
  rememberSettled(): void {
    if (this.#arrivals.values().some((it) => it.work !== it.scope.work)) return;
    for (const [place, outcome] of this.#batch.outcomes.entries()) {
      if (outcome === Outcome.Accepted) this.remember(place);
    }
  }

  /** A record without an idempotency key is named by its number. */
  digestOf(place: number): string {
    const { view, ids } = this.#batch;
    const key = view.idempotencyKey(place);
    const number = key.length > 0
      ? ""
      : `${ids.partitions[place]}/${ids.sequence(place)}`;
    return retryDigest({
      idempotencyKey: key,
      recordType: view.recordTypes[place],
      key: view.key(place),
      payload: view.payload(place),
      eventTime: view.eventTime(place),
      metadata: view.metadata(place),
    }, `${this.#scopeOf(place).id} ${number}`);
  }

  #scopeOf(place: number): Readonly<Scope> {
    return this.#arrivals.get(this.#batch.ids.sourceIds[place]!)!.scope;
  }

  /** A `SourceClient` knows which of its callers had an ack. So its retry has an old number, and only that number finds it again. */
  #settledKey(place: number): string {
    const number = this.#hasOldNumbers ? this.#batch.ids.sequence(place) : "";
    return `${this.#scopeOf(place).work} ${number} ${this.digestOf(place)}`;
  }

  /** True if the record was settled after its caller had left. The present caller gets that ack, so the record is forgotten. */
  fetchSettled(place: number): boolean {
    const { hashes, digests } = this.#tables;
    if (!this.#mayBeSettled) return false;
    if (!hashes.has(this.#batch.view.idempotencyHash(place))) return false;
    const key = this.#settledKey(place);
    if (!digests.has(key)) return this.#fetched?.has(key) ?? false;
    if (!this.#hasOldNumbers) digests.delete(key);
    (this.#fetched ??= new Set()).add(key);
    return true;
  }

  #sameRecordFrom(from: number, tracker: AckTracker, place: number): number {
    const own = this.#batch;
    const name = progressName(own.ids.sourceIds[place]!, this.#pipelineId);
    const payload = own.view.payload(place);
    let slot = from;
    for (let n = 0; slot !== 0 && n < sameKeyRecordsMax; n++) {
      invariant(tracker.isInFlight(slot), "a key has outlived its record");
      const { batch, place: at, window } = tracker.originOf(slot);
      if (
        window!.account.sourceId === name &&
        sameBytes(batch.view.payload(at), payload) &&
        batch.retries!.digestOf(at) === this.digestOf(place)
      ) return slot;
      slot = this.#tables.inFlight.after(slot);
    }
    return 0;
  }
}
