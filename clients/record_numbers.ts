/**
 * Numbers records in a partition with an offset. The router says where free numbers begin. A record
 * gets its number before it is first sent, so a resend after a lost connection is a duplicate.
 *
 * Another client can use the same numbers while this one is not connected. So "duplicate" counts
 * only if the router confirms that no other producer had the number. Otherwise the record is sent
 * under a new one. Its idempotency key is random, and does not change with the number.
 */
import { asConveyorError, invalidArgument } from "../lib/base/errors.ts";
import { pause } from "../lib/base/pause.ts";
import { systemRandom } from "../lib/base/random.ts";
import { backoffMs } from "../lib/base/retry.ts";
import { resolveRetryPolicy } from "../lib/base/retry_option.ts";
import { mayReopen } from "../lib/net/reopening.ts";
import type { Transport } from "../lib/net/transport.ts";
import type { MessageInit } from "../proto/codec.ts";
import type { Record, RecordId } from "../proto/messages/common.ts";
import { AckStatus } from "../proto/messages/source.ts";
import { checkpointService, pushService } from "../proto/services.ts";
import { heldAskMs } from "./limits.ts";
import { isRejected } from "./push_error.ts";
import type { RecordOutcome } from "./push_ledger.ts";
import type { RouterNotice } from "./wait_for_router.ts";

const { getSourceOffset } = checkpointService.methods;
const { requestCredits } = pushService.methods;
const numberMax = 2n ** 64n - 1n;
const retries = resolveRetryPolicy();

type Batch = readonly MessageInit<Record>[];

/** The client that pushes records with numbers. */
export interface NumberedPush {
  readonly transport: Transport;
  readonly sourceId: string;
  readonly producerId: string;
  readonly notice: RouterNotice;
  /** Aborts when the client closes. */
  readonly signal: AbortSignal;
  push(records: Batch): Promise<readonly RecordOutcome[]>;
  giveUp(ids: readonly MessageInit<RecordId>[]): Promise<void>;
}

export class RecordNumbers {
  readonly #client: NumberedPush;
  /** The highest used number of each partition, as far as this client knows. */
  readonly #last = new Map<number, bigint>();
  /** Partitions for which `#last` includes the answer of the router. */
  readonly #asked = new Set<number>();
  /** Keeps pushes in the order of their calls while the router is asked. */
  #turn: Promise<unknown> = Promise.resolve();
  /** The pushes that wait for their turn. */
  #waiting = 0;

  constructor(client: NumberedPush) {
    this.#client = client;
  }

  get used(): ReadonlyMap<number, bigint> {
    return this.#last;
  }

  /** Notes the numbers that the program has given. */
  noteUsed(records: Batch): void {
    for (const { id } of records) {
      this.#use(id!.partition ?? 0, id!.sequenceNumber!);
    }
  }

  /** True if a router says that another producer pushes to the partition. Otherwise a rejection may still show that. */
  async isHeld(partition: number): Promise<boolean> {
    const { transport, sourceId, producerId, signal } = this.#client;
    const answer = await transport.unary(
      requestCredits,
      {
        sourceId,
        producerId,
        partitions: [partition],
        numberedPartition: partition,
      },
      { signal, timeoutMs: heldAskMs, retry: { maxAttempts: 1 } },
    ).catch(() => undefined);
    return answer?.message.heldPartitions.includes(partition) ?? false;
  }

  /** Numbers records that have keys, and pushes them. */
  async settle(records: Batch): Promise<readonly RecordOutcome[]> {
    const isReady = this.#waiting === 0 &&
      records.every(({ id }) => this.#asked.has(id?.partition ?? 0));
    const first =
      await (isReady ? this.#send(records) : this.#askAndSend(records));
    if (first.every(({ status }) => status === AckStatus.Accepted)) {
      return first;
    }
    const outcomes = [...first];
    const rejected = outcomes.filter(isRejected);
    if (rejected.length > 0) {
      for (const partition of partitionsOf(rejected)) {
        this.#asked.delete(partition);
      }
      // If the caller pushes them again, they get new numbers. The offset must not wait for the old
      // numbers.
      await this.#client.giveUp(rejected.map(({ id }) => id));
    }
    const doubtful = await this.#doubtful(outcomes);
    if (doubtful.length === 0) return outcomes;
    const again = await this.settle(doubtful.map((at) => records[at]!));
    doubtful.forEach((at, n) => outcomes[at] = again[n]!);
    return outcomes;
  }

  async #askAndSend(records: Batch): Promise<readonly RecordOutcome[]> {
    const earlier = this.#turn;
    const { promise, resolve } = Promise.withResolvers<void>();
    this.#turn = promise;
    this.#waiting++;
    try {
      await earlier;
      for (const partition of partitionsOf(records)) {
        if (!this.#asked.has(partition)) await this.#ask(partition, true);
      }
      // The next push waits until these records are queued, and not for their acks.
      return this.#send(records);
    } finally {
      this.#waiting--;
      resolve();
    }
  }

  #send(records: Batch): Promise<readonly RecordOutcome[]> {
    const numbered = records.map((record) => {
      const partition = record.id?.partition ?? 0;
      const sequenceNumber = (this.#last.get(partition) ?? 0n) + 1n;
      if (sequenceNumber > numberMax) {
        throw invalidArgument(
          "id.partition",
          "must have sequence numbers left",
          partition,
        );
      }
      this.#last.set(partition, sequenceNumber);
      return { ...record, id: { ...record.id, sequenceNumber } };
    });
    return this.#client.push(numbered);
  }

  /** The indexes of duplicates whose numbers another producer may have used. */
  async #doubtful(outcomes: readonly RecordOutcome[]): Promise<number[]> {
    const ownFrom = new Map<number, bigint | undefined>();
    const doubtful: number[] = [];
    for (const [at, { id, status }] of outcomes.entries()) {
      if (status !== AckStatus.Duplicate) continue;
      const { partition = 0, sequenceNumber } = id;
      if (!ownFrom.has(partition)) {
        ownFrom.set(partition, await this.#ask(partition, false));
      }
      if (sequenceNumber! < (ownFrom.get(partition) ?? Infinity)) {
        doubtful.push(at);
        this.#asked.delete(partition);
      }
    }
    return doubtful;
  }

  /**
   * Learns which numbers are used, and resolves with CreditResponse.own_from. Waits for a router. With
   * `resumes` it reads the offset too. The router then takes settled records above the offset as new.
   */
  async #ask(partition: number, resumes: boolean): Promise<bigint | undefined> {
    const { signal, notice } = this.#client;
    for (let attempts = 1;; attempts++) {
      try {
        return await this.#askOnce(partition, resumes);
      } catch (thrown) {
        signal.throwIfAborted();
        const error = asConveyorError(thrown);
        if (!mayReopen(error)) throw error;
        notice.failed(error);
      }
      await pause(backoffMs(retries, attempts, systemRandom), signal);
    }
  }

  async #askOnce(
    partition: number,
    resumes: boolean,
  ): Promise<bigint | undefined> {
    const { transport, sourceId, producerId, signal } = this.#client;
    if (resumes) {
      const { message: { offsets, holds } } = await transport.unary(
        getSourceOffset,
        { sourceId, partition, untracked: true },
        { signal },
      );
      this.#use(partition, (offsets[partition] ?? 0n) - 1n);
      this.#use(partition, holds[partition]?.last ?? 0n);
    }
    // This adds the records in flight. A router that has not seen the partition leaves both fields out.
    const { message: { lastNumber, ownFrom } } = await transport.unary(
      requestCredits,
      { sourceId, producerId, numberedPartition: partition },
      { signal },
    );
    this.#use(partition, lastNumber ?? 0n);
    if (resumes) this.#asked.add(partition);
    return ownFrom;
  }

  #use(partition: number, number: bigint): void {
    if (number > (this.#last.get(partition) ?? -1n)) {
      this.#last.set(partition, number);
    }
  }
}

function partitionsOf(records: Batch): number[] {
  return [...new Set(records.map(({ id }) => id?.partition ?? 0))];
}
