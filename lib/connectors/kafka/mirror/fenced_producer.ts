/**
 * Sends the messages of a mirror, in order for each partition. It never passes over a message: after an
 * error, a new producer reads where each partition ends. That read misses messages that are not replicated
 * yet, so a chunk that a broker may have stored is first sent again until its fate is known.
 *
 * All producers of a stage share a transactional id, but use no transactions. The id gives each a higher
 * epoch than the one before, so a partition refuses a late request of an earlier producer.
 */
import { systemClock } from "../../../base/clock.ts";
import { Code, ConveyorError, quote } from "../../../base/errors.ts";
import { pause } from "../../../base/pause.ts";
import { ByteWriter } from "../../../core/records/byte_writer.ts";
import type { ChangeCursor } from "../../shared/mirror/cursor.ts";
import { mirrorStop } from "../../shared/mirror/stops.ts";
import {
  brokerFault,
  protocolErrorOf,
  silenceOf,
  wordsOf,
} from "../broker_errors.ts";
import { produceWhileLeading } from "../leader_watch.ts";
import {
  kafkaMirrorHeldBytesMax,
  kafkaRequestBytes,
  kafkaRequestTimeoutMs,
  kafkaRetryMs,
} from "../limits.ts";
import { nullSize } from "../outgoing_messages.ts";
import type { Identity, Messages } from "../produce_request.ts";
import {
  chunkOf,
  inRequests,
  meaningOf,
  type Sized,
} from "../produce_rules.ts";
import { initProducerId } from "../requests.ts";
import { hasId, type Topic, type Topics } from "../topic_client.ts";
import type { PartitionPlace } from "./partition_log.ts";
import { exactHeader, stampHeader } from "./stamp.ts";
import type { KafkaTarget } from "./target.ts";
import type { Mirror } from "./topics.ts";
import { type ProtocolError, succeeded } from "../wire/errors.ts";

/** Least time that a broker gets to store the messages of a mirror. Then they are sent again. */
const kafkaMirrorWaitMs = 30_000;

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
  /** Why the last attempt at the first chunk failed. */
  failure?: Error | undefined;
  /** True if the broker may have stored that chunk anyway. */
  isInDoubt?: boolean;
}

export class FencedProducer {
  /** Those of the present write, and the indexes of its records whose messages a partition has confirmed. */
  changes!: ChangeCursor;
  readonly confirmed: (readonly [PartitionPlace, readonly number[]])[] = [];
  readonly #mirror: KafkaTarget;
  readonly #identity: Identity;
  readonly #queues = new Map<PartitionPlace, Queue>();
  readonly #out = new ByteWriter();
  /** For each message: its range in `#out`, and the index of its record. */
  #starts: number[] = [];
  #ends: number[] = [];
  #records: number[] = [];

  private constructor(mirror: KafkaTarget, identity: Identity) {
    this.#mirror = mirror;
    this.#identity = identity;
  }

  /** Waits a while for a coordinator, which Kafka sets up at its first use. */
  static async start(mirror: KafkaTarget): Promise<FencedProducer> {
    const { client } = mirror, transactionalId = idOf(mirror);
    const identity = await client.patiently(async () => {
      const address = await client.coordinator("transaction", transactionalId);
      return succeeded(
        await initProducerId(
          await client.connectionTo(address),
          { transactionalId, timeoutMs: kafkaRequestTimeoutMs },
        ),
      );
    }).catch((error) => Promise.reject(startFault(mirror, error)));
    return new FencedProducer(mirror, identity);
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
        chunkBytes: kafkaRequestBytes,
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
    const messages = {
      out: this.#out,
      starts: this.#starts,
      ends: this.#ends,
      timesMs: new Array(this.#starts.length).fill(systemClock.nowMs()),
    };
    let queues = [...this.#queues.values()].filter(hasMessages);
    noteLeaders(queues, await this.#topicsOf(queues));
    const { session } = this.#mirror, outerStep = session.longStep;
    try {
      // With a long step, the session outlives the timeout of its batch.
      session.longStep ??= "confirming messages";
      for (; queues.length > 0; queues = queues.filter(hasMessages)) {
        await this.#sendChunks(queues, messages);
        await this.#resolveDoubts(queues, messages);
        const failure = queues.find(({ failure }) => failure)?.failure;
        if (failure) throw failure;
      }
    } finally {
      session.longStep = outerStep;
    }
    this.#out.length = 0;
    [this.#starts, this.#ends, this.#records] = [[], [], []];
  }

  async #resolveDoubts(
    queues: readonly Queue[],
    messages: Messages,
  ): Promise<void> {
    const { client, session } = this.#mirror;
    while ((queues = queues.filter(({ isInDoubt }) => isInDoubt)).length > 0) {
      const failure = queues[0]!.failure!;
      session.longStep = `confirming messages. ${failure.message}`;
      await pause(kafkaRetryMs, client.closing);
      if (client.isClosed) throw failure;
      const found = await this.#topicsOf(queues).catch((error) => {
        queues[0]!.failure = error;
      });
      if (!found) continue;
      noteLeaders(queues, found);
      await this.#sendChunks(queues, messages);
    }
  }

  #topicsOf(queues: readonly Queue[]): Promise<Topics> {
    const names = new Set(queues.map(({ place }) => place.topic));
    return this.#mirror.client.topics([...names]);
  }

  /** Sends one chunk to each of these partitions, and notes the results in the queues. */
  #sendChunks(queues: readonly Queue[], messages: Messages): Promise<unknown> {
    const chunks = queues.map((queue) => ({
      queue,
      ...chunkOf(messages, queue.waiting, 0, queue.chunkBytes),
    }));
    const requests = inRequests(
      chunks,
      ({ queue }) => queue.place.leader.address,
      ({ size }) => size,
    );
    return Promise.all(requests.map((each) => this.#send(each, messages)));
  }

  async #send(
    parts: readonly (Sized & { queue: Queue })[],
    messages: Messages,
  ): Promise<void> {
    const { client, options } = this.#mirror;
    const waitMs = Math.max(kafkaMirrorWaitMs, this.changes.timeoutMs);
    const { leader } = parts[0]!.queue.place;
    const chunks = parts.map(({ queue: { place, sequence }, records }) => ({
      topic: place.topic,
      partition: place.partition,
      identity: this.#identity,
      firstSequence: sequence,
      records,
    }));
    let isSent = false;
    try {
      const connection = await client.connectionTo(leader.address);
      isSent = true;
      const errors = await produceWhileLeading(client, connection, leader, {
        options,
        waitMs,
        messages,
        chunks,
      });
      parts.forEach((part, n) => this.#apply(errors[n]!, part.queue, part));
    } catch (error) {
      for (const { queue, records, size } of parts) {
        const isTooLarge = size > kafkaRequestBytes && isSent &&
          silenceOf(error) === "closed";
        queue.failure = isTooLarge
          ? this.#refusal(
            records,
            `the broker closed the connection at a message of ${size} bytes. If this lasts, raise its "socket.request.max.bytes"`,
          )
          : this.#fault(queue, error);
        queue.isInDoubt ||= isSent && !isTooLarge &&
          silenceOf(error) !== undefined;
      }
    }
  }

  #apply(
    error: ProtocolError | null,
    queue: Queue,
    { records, size }: Sized,
  ): void {
    const meaning = error && meaningOf(error), { isInDoubt = false } = queue;
    queue.isInDoubt = meaning === "doubtful" ||
      meaning === "early" && isInDoubt;
    queue.failure = undefined;
    if (!error) {
      queue.sequence = (queue.sequence + records.length) % 2 ** 31;
      queue.waiting.splice(0, records.length);
      const [next = -1] = queue.waiting, { index } = this.changes;
      const whole = records.map((message) => this.#records[message]!)
        .filter((record) => record < index && record !== this.#records[next]);
      this.confirmed.push([queue.place, whole]);
    } else if (meaning !== "refused" || isInDoubt) {
      queue.failure = this.#fault(queue, error);
    } else if (records.length > 1) queue.chunkBytes = size >> 1;
    else {
      const wayOut = error.apiId === "MESSAGE_TOO_LARGE"
        ? `It has ${size} bytes. Raise "max.message.bytes" of the topic with kafka-configs.sh`
        : "Change the settings of the topic";
      queue.failure = this.#refusal(
        records,
        `the topic ${quote(queue.place.topic)} refuses its message: ${
          wordsOf(error)
        }. ${wayOut}`,
      );
    }
  }

  #fault({ place: { topic } }: Queue, error: unknown): Error {
    return brokerFault({ ...this.#mirror.options, topic }, error);
  }

  #refusal([message]: readonly number[], reason: string): Error {
    return new RefusedMessage(this.#records[message!]!, reason);
  }
}

/** Throws if the login may not use the transactional id. A coordinator that is not ready is no fault. */
export async function checkTransactionalId(mirror: Mirror): Promise<void> {
  await mirror.client.coordinator("transaction", idOf(mirror)).catch(
    (error) => {
      if (!protocolErrorOf(error)?.canRetry) throw startFault(mirror, error);
    },
  );
}

function hasMessages({ waiting }: Queue): boolean {
  return waiting.length > 0;
}

/** Throws if a topic is gone. A request names its topic, so a new topic with the old name would take the messages. */
function noteLeaders(queues: readonly Queue[], found: Topics): void {
  for (const { place } of queues) {
    const { topic: name, topicId, partition } = place;
    const topic = found.get(name);
    if (!hasId(topic, topicId)) {
      throw new ConveyorError(
        Code.Unavailable,
        `Kafka no longer lists the topic ${quote(name)} that the mirror opened`,
      );
    }
    place.leader = (topic as Topic).leaders[partition] ?? place.leader;
  }
}

function idOf({ stage }: Mirror): string {
  return `conveyor/${stage.pipelineId}/${stage.stageId}`;
}

function startFault(mirror: Mirror, cause: unknown): Error {
  const error = protocolErrorOf(cause);
  if (error?.apiId === "COORDINATOR_NOT_AVAILABLE") {
    return new ConveyorError(
      Code.Unavailable,
      "Kafka has no transaction coordinator yet. If this lasts, " +
        'the cluster may have fewer brokers than its "transaction.state.log.replication.factor"',
    );
  }
  if (!error?.apiId.endsWith("AUTHORIZATION_FAILED")) {
    return brokerFault(mirror.options, cause);
  }
  return mirrorStop(
    `Cannot use the transactional id ${quote(idOf(mirror))}: ${
      wordsOf(error)
    }. ` +
      'Give the login the right "Write" for it with kafka-acls.sh',
  );
}
