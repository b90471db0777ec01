/**
 * Pushes records that have no sequence number, so that several producers can share a source. Each record gets a random
 * idempotency key, which it keeps whenever it is sent again. The records go to the client's fresh partition, which
 * has no offset. So they take no numbers from a log, and need no answer from the cluster.
 */
import { systemClock } from "../lib/base/clock.ts";
import { freshPartitionMin } from "../lib/core/limits.ts";
import type { MessageInit } from "../proto/codec.ts";
import type { Record } from "../proto/messages/common.ts";
import type { PushConnection } from "./push_connection.ts";
import { isRejected } from "./push_error.ts";
import type { PushKind, RecordOutcome } from "./push_ledger.ts";
import { sharedBlockBytes } from "./limits.ts";

const keyBytes = 16;
/** Random bytes for many keys. A call of the generator costs more than its bytes. */
let random = new Uint8Array(0);
let randomUsed = 0;

export class FreshEvents {
  readonly #connection: Pick<PushConnection, "push" | "giveUp">;
  readonly #partition: number;
  /** Begins at the time in µs, so ids differ even if an earlier producer has drawn the same partition. */
  #next = BigInt(Math.floor(systemClock.nowMs())) * 1000n;

  constructor(
    connection: Pick<PushConnection, "push" | "giveUp">,
    freshPartition: number,
  ) {
    this.#connection = connection;
    this.#partition = freshPartition;
  }

  /** The records have their keys. Only a retry can have a number. `soFar` is as in `PushedRecords`. */
  async push(
    records: readonly MessageInit<Record>[],
    kind: PushKind = "keyed",
    series?: number,
    soFar?: RecordOutcome[],
  ): Promise<readonly RecordOutcome[]> {
    const partition = this.#partition;
    const numbered = records.map((record) => ({
      ...record,
      id: {
        ...record.id,
        partition,
        sequenceNumber: record.id?.sequenceNumber ?? this.#next++,
      },
    }));
    const outcomes = await this.#connection.push(numbered, kind, series, soFar);
    const rejected = outcomes.filter(isRejected);
    if (rejected.length > 0) {
      await this.#connection.giveUp(rejected.map(({ id }) => id));
    }
    return outcomes;
  }
}

/** It fits into a signed column of 32 bits. */
export function randomPartition(): number {
  return freshPartitionMin +
    crypto.getRandomValues(new Uint32Array(1))[0]! % freshPartitionMin;
}

export function randomKey(): Uint8Array {
  if (randomUsed + keyBytes > random.length) {
    random = crypto.getRandomValues(new Uint8Array(sharedBlockBytes));
    randomUsed = 0;
  }
  randomUsed += keyBytes;
  return random.subarray(randomUsed - keyBytes, randomUsed);
}
