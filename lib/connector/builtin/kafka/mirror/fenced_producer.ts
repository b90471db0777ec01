/**
 * Sends the messages of a mirror, in order for each partition. It never retries and never passes over a
 * message: after an error, a new producer reads where each partition ends.
 *
 * All producers of a stage share a transactional id, but use no transactions. The id gives each a higher
 * epoch than the one before, so a partition refuses a late request of an earlier producer.
 */
import { systemClock } from "../../../../base/clock.ts";
import { Code, ConveyorError, quote } from "../../../../base/errors.ts";
import { pause } from "../../../../base/pause.ts";
import { ByteWriter } from "../../../../data/byte_writer.ts";
import { mirrorStop } from "../../../../mirror/stops.ts";
import { brokerFault, silenceOf, wordsOf } from "../broker_errors.ts";
import { refusals } from "../idempotent_producer.ts";
import {
  kafkaMirrorChunkBytes,
  kafkaMirrorHeldBytesMax,
  kafkaRequestTimeoutMs,
  kafkaRetryMs,
} from "../limits.ts";
import { nullSize } from "../outgoing_messages.ts";
import { type Identity, produce } from "../produce_request.ts";
import { findCoordinator, initProducerId } from "../requests.ts";
import { addressOf, hasId } from "../topic_client.ts";
import type { PartitionPlace } from "./partition_log.ts";
import { exactHeader, stampHeader } from "./stamp.ts";
import type { Mirror } from "./topics.ts";
import { ProtocolError } from "../wire/errors.ts";

/** Kafka has refused a message of this record. The text ends with the way out. */
export class RefusedMessage extends Error {
  constructor(readonly record: number, reason: string) {
    super(reason);
  }
}

interface Queue {
  readonly place: PartitionPlace;
  /** The indexes of the messages that the partition has not confirmed. */
  readonly waiting: number[];
  sequence: number;
  chunkBytes: number;
}

const transactionKey = 1;

export class FencedProducer {
  readonly #mirror: Mirror;
  readonly #identity: Identity;
  readonly #queues = new Map<PartitionPlace, Queue>();
  readonly #out = new ByteWriter();
  /** For each message: its range in `#out`, and the index of its record. */
  #starts: number[] = [];
  #ends: number[] = [];
  #records: number[] = [];

  private constructor(mirror: Mirror, identity: Identity) {
    this.#mirror = mirror;
    this.#identity = identity;
  }

  /** Waits a while for a coordinator, which Kafka sets up at its first use. */
  static async start(
    mirror: Mirror,
    signal: AbortSignal,
  ): Promise<FencedProducer> {
    const lastTryMs = systemClock.monotonicMs() + kafkaRequestTimeoutMs / 2;
    for (;; await pause(kafkaRetryMs, signal)) {
      const address = await coordinatorOf(mirror);
      const answer = address === undefined ? undefined : await initProducerId(
        await mirror.client.connectionTo(address),
        { transactionalId: idOf(mirror), timeoutMs: kafkaRequestTimeoutMs },
      );
      if (answer?.errorCode === 0) return new FencedProducer(mirror, answer);
      if (answer) requireTemporary(mirror, answer.errorCode);
      if (systemClock.monotonicMs() < lastTryMs) continue;
      throw new ConveyorError(
        Code.Unavailable,
        "Kafka has no transaction coordinator yet. If this lasts, " +
          'the cluster may have fewer brokers than its "transaction.state.log.replication.factor"',
      );
    }
  }

  /** True if the queue must be flushed before the next change. */
  get isFull(): boolean {
    return this.#out.length >= kafkaMirrorHeldBytesMax;
  }

  /** Queues a message. Without `value` it is a tombstone. */
  add(
    place: PartitionPlace,
    record: number,
    key: ByteWriter,
    value: ByteWriter | undefined,
    stamp: string,
    exact?: string,
  ): void {
    const out = this.#out;
    let queue = this.#queues.get(place);
    if (!queue) {
      queue = {
        place,
        waiting: [],
        sequence: 0,
        chunkBytes: kafkaMirrorChunkBytes,
      };
      this.#queues.set(place, queue);
    }
    queue.waiting.push(this.#starts.length);
    this.#starts.push(out.length);
    out.varint(2 * key.length).range(key.view, 0, key.length);
    if (value) out.varint(2 * value.length).range(value.view, 0, value.length);
    else out.byte(nullSize);
    out.varint(exact ? 4 : 2).varint(2 * stampHeader.length).text(stampHeader)
      .varint(2 * stamp.length).text(stamp);
    if (exact) {
      const bytes = new TextEncoder().encode(exact);
      out.varint(2 * exactHeader.length).text(exactHeader).varint(
        2 * bytes.length,
      ).raw(bytes);
    }
    this.#ends.push(out.length);
    this.#records.push(record);
  }

  /** Resolves when all in-sync replicas have all queued messages. Throws RefusedMessage. */
  async flush(): Promise<void> {
    if (this.#starts.length === 0) return;
    const timesMs = new Array(this.#starts.length).fill(systemClock.nowMs());
    let queues = [...this.#queues.values()];
    await this.#requireSameTopics(queues);
    while (
      (queues = queues.filter(({ waiting }) => waiting.length > 0)).length > 0
    ) {
      const requests = Map.groupBy(
        queues,
        ({ place }) => `${place.leader.address} ${place.topic}`,
      );
      await Promise.all(
        requests.values().map((each) => this.#send(each, timesMs)),
      );
    }
    this.#out.length = 0;
    [this.#starts, this.#ends, this.#records] = [[], [], []];
  }

  /** A request names its topic, so a new topic with the old name would take the messages. */
  async #requireSameTopics(queues: readonly Queue[]): Promise<void> {
    const wanted = new Map<string, string>();
    for (const { place, waiting } of queues) {
      if (waiting.length > 0) wanted.set(place.topic, place.topicId);
    }
    if (wanted.size === 0) return;
    const found = await this.#mirror.client.topics([...wanted.keys()]);
    for (const [name, id] of wanted) {
      if (hasId(found.get(name), id)) continue;
      throw new ConveyorError(
        Code.Unavailable,
        `Kafka no longer lists the topic ${quote(name)} that the mirror opened`,
      );
    }
  }

  /** Sends one chunk to each of these partitions, which have the same topic and leader. */
  async #send(
    queues: readonly Queue[],
    timesMs: number[],
  ): Promise<void> {
    const { topic, leader } = queues[0]!.place, { client } = this.#mirror;
    const options = { ...this.#mirror.options, topic };
    const chunks = queues.map((queue) => ({
      queue,
      topic,
      partition: queue.place.partition,
      firstSequence: queue.sequence,
      ...this.#chunkOf(queue),
    }));
    const messages = {
      out: this.#out,
      starts: this.#starts,
      ends: this.#ends,
      timesMs,
    };
    const refused = (message: number, reason: string) =>
      new RefusedMessage(this.#records[message]!, reason);
    const { answers } = await produce(
      await client.connectionTo(leader.address),
      { options, identity: this.#identity, messages, chunks },
    ).catch((error) => {
      const large = chunks.find(({ size }) => size > kafkaMirrorChunkBytes);
      if (!large || silenceOf(error) !== "closed") {
        throw brokerFault(options, error);
      }
      throw refused(
        large.records[0]!,
        `the broker closed the connection at a message of ${large.size} bytes. If this lasts, raise its "socket.request.max.bytes"`,
      );
    });
    for (const { index, errorCode, errorMessage } of answers) {
      const { queue, records, size } = chunks.find(({ partition }) =>
        partition === index
      )!;
      if (errorCode === 0) {
        queue.sequence = (queue.sequence + records.length) % 2 ** 31;
        queue.waiting.splice(0, records.length);
        continue;
      }
      const error = new ProtocolError(errorCode, errorMessage);
      if (!refusals.includes(error.apiId)) throw brokerFault(options, error);
      queue.chunkBytes = size >> 1;
      if (records.length > 1) continue;
      const wayOut = error.apiId === "MESSAGE_TOO_LARGE"
        ? `It has ${size} bytes. Raise "max.message.bytes" of the topic with kafka-configs.sh`
        : "Change the settings of the topic";
      throw refused(
        records[0]!,
        `the topic ${quote(topic)} refuses its message: ${
          wordsOf(error)
        }. ${wayOut}`,
      );
    }
  }

  #chunkOf(
    { waiting, chunkBytes }: Queue,
  ): { records: number[]; size: number } {
    let count = 0, size = 0;
    for (; count < waiting.length; count++) {
      const n = waiting[count]!;
      // Kafka puts up to 12 bytes before each message.
      const next = size + 12 + this.#ends[n]! - this.#starts[n]!;
      if (count > 0 && next > chunkBytes) break;
      size = next;
    }
    return { records: waiting.slice(0, count), size };
  }
}

/** The address of the coordinator, if there is one. Throws if the login may not use the transactional id. */
export async function coordinatorOf(
  mirror: Mirror,
): Promise<string | undefined> {
  const { errorCode, ...broker } = await mirror.client.askAny((connection) =>
    findCoordinator(connection, transactionKey, idOf(mirror))
  );
  if (errorCode === 0) return addressOf(broker);
  return void requireTemporary(mirror, errorCode);
}

function idOf({ stage }: Mirror): string {
  return `conveyor/${stage.pipelineId}/${stage.stageId}`;
}

function requireTemporary(mirror: Mirror, errorCode: number): void {
  const error = new ProtocolError(errorCode);
  if (error.canRetry || error.apiId === "CONCURRENT_TRANSACTIONS") return;
  throw mirrorStop(
    `Cannot use the transactional id ${quote(idOf(mirror))}: ${
      wordsOf(error)
    }. ` +
      'Give the login the right "Write" for it with kafka-acls.sh',
  );
}
