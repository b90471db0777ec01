/**
 * Pushes records that have no sequence number, so that several producers can share a source. Each record gets a random
 * idempotency key, which it keeps whenever it is sent again.
 *
 * A producer that is alone at routers counts on in partition 0. If another producer has that partition, the client
 * moves to its fresh partition for good. There it needs no answer from the cluster, so at a sidecar it begins there.
 */
import { systemClock } from "../lib/base/clock.ts";
import { invalidArgument } from "../lib/base/errors.ts";
import { isOfOtherProducer } from "../lib/records/flow/acks/rejection.ts";
import type { MessageInit } from "../proto/codec.ts";
import type { Record } from "../proto/messages/common.ts";
import { AckStatus } from "../proto/messages/source.ts";
import { isRejected } from "./push_error.ts";
import type { RecordOutcome } from "./push_ledger.ts";
import type { NumberedPush, RecordNumbers } from "./record_numbers.ts";
import { sharedBlockBytes } from "./limits.ts";

const keyBytes = 16;
/** Random bytes for many keys. A call of the generator costs more than its bytes. */
let random = new Uint8Array(0);
let randomUsed = 0;

type Batch = readonly MessageInit<Record>[];
type Outcomes = readonly RecordOutcome[];

interface OpenPush {
  /** Set while the push waits to become the oldest one. */
  wake?: () => void;
}

export class FreshEvents {
  readonly #client: Pick<NumberedPush, "push" | "giveUp">;
  readonly #partition: number;
  readonly #shared: RecordNumbers | undefined;
  /** Begins at the time in µs, so ids differ even if an earlier producer has drawn the same partition. */
  #next = BigInt(Math.floor(systemClock.nowMs())) * 1000n;
  #hasMoved = false;
  #asking: Promise<void> | undefined;
  /** The pushes that can still move to the fresh partition, oldest first. */
  readonly #open = new Set<OpenPush>();

  /** `shared` numbers records in the other partitions. A sidecar has none. */
  constructor(
    client: Pick<NumberedPush, "push" | "giveUp">,
    freshPartition: number,
    shared: RecordNumbers | undefined,
  ) {
    this.#client = client;
    this.#partition = freshPartition;
    this.#shared = shared;
  }

  /** The records have their keys. */
  push(records: Batch): Promise<Outcomes> {
    const shared = this.#shared;
    const named = records.findIndex(({ id }) => id?.partition !== undefined);
    if (shared === undefined) {
      if (named < 0) return this.#pushOwn(records);
      throw invalidArgument(
        `records[${named}].id.partition`,
        'must be left out if a record for a sidecar has no number. A "key" keeps records in order',
        records[named]!.id!.partition,
      );
    }
    this.#asking ??= this.#ask(shared);
    if (named >= 0) return this.#asking.then(() => shared.settle(records));
    return this.#pushInOrder(records, shared);
  }

  async #ask(shared: RecordNumbers): Promise<void> {
    this.#hasMoved = await shared.isHeld(0);
  }

  async #pushInOrder(records: Batch, shared: RecordNumbers): Promise<Outcomes> {
    const push: OpenPush = {};
    this.#open.add(push);
    try {
      await this.#asking;
      const tried = this.#hasMoved ? undefined : await shared.settle(records);
      if (tried && !tried.some(hasCollided)) return tried;
      this.#hasMoved = true;
      if (this.#oldest !== push) {
        await new Promise<void>((resolve) => push.wake = resolve);
      }
      // The next push waits until these records are queued, and not for their acks.
      return tried ? this.#pushAgain(records, tried) : this.#pushOwn(records);
    } finally {
      this.#open.delete(push);
      if (this.#hasMoved) this.#oldest?.wake?.();
    }
  }

  get #oldest(): OpenPush | undefined {
    return this.#open.values().next().value;
  }

  async #pushAgain(records: Batch, tried: Outcomes): Promise<Outcomes> {
    const left = records.filter((_, at) => hasCollided(tried[at]!));
    const again = await this.#pushOwn(left);
    let n = 0;
    return tried.map((outcome) => hasCollided(outcome) ? again[n++]! : outcome);
  }

  async #pushOwn(records: Batch): Promise<Outcomes> {
    const partition = this.#partition;
    const outcomes = await this.#client.push(records.map((record) => ({
      ...record,
      id: { ...record.id, partition, sequenceNumber: this.#next++ },
    })));
    const rejected = outcomes.filter(isRejected);
    if (rejected.length > 0) {
      await this.#client.giveUp(rejected.map(({ id }) => id));
    }
    return outcomes;
  }
}

function hasCollided({ status, error }: RecordOutcome): boolean {
  return status === AckStatus.Rejected && isOfOtherProducer(error);
}

export function randomKey(): Uint8Array {
  if (randomUsed + keyBytes > random.length) {
    random = crypto.getRandomValues(new Uint8Array(sharedBlockBytes));
    randomUsed = 0;
  }
  randomUsed += keyBytes;
  return random.subarray(randomUsed - keyBytes, randomUsed);
}
