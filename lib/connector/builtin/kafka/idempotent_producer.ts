/**
 * Produces with a producer id and sequence numbers, so a broker drops a chunk that it gets twice.
 * Each partition has one chunk in flight, which keeps the order. A refused chunk is sent in halves
 * until the bad message fails alone.
 *
 * A producer that has failed must not be used again. The broker may have its last chunk, and would
 * drop other messages with the same numbers.
 */
import { systemClock } from "../../../base/clock.ts";
import { Code, ConveyorError } from "../../../base/errors.ts";
import { pause } from "../../../base/pause.ts";
import type { BatchView } from "../../../data/batch_view.ts";
import { ByteWriter } from "../../../data/byte_writer.ts";
import type { SessionCall } from "../../connection/session_writer.ts";
import { unknownFault } from "../../sink/unknown_fault.ts";
import { encodingFault } from "../../sink/write_encoded.ts";
import { brokerFault, silenceOf, wordsOf } from "./broker_errors.ts";
import type { SinkOptions } from "./definition.ts";
import type { ExpiryWarnings } from "./expiry_warnings.ts";
import {
  kafkaCutsMax,
  kafkaFreshMs,
  kafkaRetryMs,
  kafkaSpareBytesMax,
} from "./limits.ts";
import { OutgoingMessages } from "./outgoing_messages.ts";
import { type ChunkAnswer, type Identity, produce } from "./produce_request.ts";
import { initProducerId } from "./requests.ts";
import type { SinkTopics, Target } from "./sink_topics.ts";
import type { Topic, TopicClient } from "./topic_client.ts";
import { ProtocolError, Silence } from "./wire/errors.ts";

/** The messages of a batch that one partition has not confirmed. */
interface Backlog {
  topic: Topic;
  readonly partition: number;
  /** Names the topic and the partition. */
  readonly key: string;
  /** Each chunk has the indexes of its records. */
  readonly chunks: number[][];
  /** Why the last attempt at the first chunk failed. */
  failure?: unknown;
  /** True if the broker may have stored that chunk anyway. */
  isInDoubt?: boolean;
  /** True if a request with the first chunk may still be on its way. */
  isUnanswered?: boolean;
  /** Times in a row that the broker closed the connection at the chunk. */
  cuts?: number;
  /** Ends the write, once the answers for the other partitions are noted. */
  fatal?: ConveyorError;
}

/** Errors that a message causes. The broker has stored nothing of its chunk. */
export const refusals: readonly string[] = [
  "MESSAGE_TOO_LARGE",
  "RECORD_LIST_TOO_LARGE",
  "INVALID_RECORD",
  "INVALID_TIMESTAMP",
];
/** Errors about the producer. The next producer does not have them. */
const producerFaults = /PRODUCER|SEQUENCE/;

export class IdempotentProducer {
  readonly #options: SinkOptions;
  /** Borrowed for the present write. The producer outlives it, because a broker keeps state for each new one. */
  #client!: TopicClient;
  readonly #topics: SinkTopics;
  readonly #expiry: ExpiryWarnings;
  /** The next sequence number of each partition. */
  readonly #sequences = new Map<string, number>();
  /** The memory for the messages of a batch. */
  readonly #buffer = new ByteWriter();
  #identity: Identity | undefined;

  constructor(
    options: SinkOptions,
    topics: SinkTopics,
    expiry: ExpiryWarnings,
  ) {
    this.#options = options;
    this.#topics = topics;
    this.#expiry = expiry;
  }

  /** It ends early if the client is closed. */
  async write(
    client: TopicClient,
    batch: BatchView,
    call: SessionCall,
  ): Promise<void> {
    // Giving up before the timeout lets the stage report the broker's reason.
    const lastTryMs = systemClock.monotonicMs() + call.timeoutMs -
      2 * kafkaRetryMs;
    client.serve(this.#options);
    this.#client = client;
    if (!this.#identity) this.#topics.forget();
    const targets = await this.#topics.targetsOf(batch, client, call);
    this.#identity ??= await this.#newIdentity();
    const nowMs = systemClock.nowMs(), out = this.#buffer;
    out.length = 0;
    const messages = new OutgoingMessages(batch, this.#options, nowMs, out);
    let backlogs: Backlog[] = [];
    for (const target of targets) {
      addBacklogs(backlogs, target, batch, messages, call);
    }
    for (const { topic, chunks } of backlogs) {
      const timeMs = messages.timesMs[chunks[0]![0]!]!;
      if (nowMs - timeMs < kafkaFreshMs) continue;
      await this.#expiry.check(client, topic.name, timeMs);
    }
    try {
      while (backlogs.length > 0) {
        await this.#sendToLeaders(backlogs, messages, call);
        backlogs = backlogs.filter(hasChunks);
        if (backlogs.length > 0) await this.#recover(backlogs, call, lastTryMs);
      }
    } catch (error) {
      // Only this producer's numbers keep a broker from appending a late chunk.
      if (backlogs.some(({ isUnanswered }) => isUnanswered)) {
        call.lostAnswer?.();
      }
      throw error;
    }
    if (out.length > kafkaSpareBytesMax) out.free();
  }

  #sendToLeaders(
    backlogs: readonly Backlog[],
    messages: OutgoingMessages,
    call: SessionCall,
  ): Promise<unknown> {
    if (backlogs.length === 1) return this.#send(backlogs, messages, call);
    const byLeader = Map.groupBy(backlogs, leaderAddress).values();
    return Promise.all(byLeader.map((led) => this.#send(led, messages, call)));
  }

  /** Throws if the write must end. Otherwise it prepares the next round. */
  async #recover(
    backlogs: readonly Backlog[],
    call: SessionCall,
    lastTryMs: number,
  ): Promise<void> {
    const fatal = backlogs.find(({ fatal }) => fatal)?.fatal;
    if (fatal) throw fatal;
    const failed = backlogs.find(({ failure }) => failure);
    if (!failed) return;
    if (this.#client.isClosed || systemClock.monotonicMs() > lastTryMs) {
      const fault = this.#fault(failed, failed.failure);
      const isSlow = failed.isInDoubt && silenceOf(failed.failure) === "late";
      throw isSlow
        ? new ConveyorError(Code.DeadlineExceeded, fault.message)
        : fault;
    }
    await call.checkLease?.();
    await this.#beforeRetry(backlogs);
  }

  /** Pauses, and looks for new leaders. */
  async #beforeRetry(backlogs: readonly Backlog[]): Promise<void> {
    await pause(kafkaRetryMs, this.#client.closing);
    const names = [...new Set(backlogs.map(({ topic }) => topic.name))];
    const found = await this.#topics.renew(names, this.#client).catch(
      (error) => {
        // Only this producer can send such a chunk again without a duplicate.
        if (!backlogs.some(({ isInDoubt }) => isInDoubt)) throw error;
      },
    );
    for (const backlog of backlogs) {
      const topic = found?.get(backlog.topic.name) ?? backlog.topic;
      if (topic.id !== backlog.topic.id) {
        throw this.#fault(backlog, new Error("it was created again"));
      }
      backlog.topic = topic;
    }
  }

  #fault({ topic }: Backlog, error: unknown): ConveyorError {
    return brokerFault({ ...this.#options, topic: topic.name }, error);
  }

  /** A broker that has just started must first get a block of ids. */
  async #newIdentity(): Promise<Identity> {
    for (;;) {
      const identity = await askForIdentity(this.#client, this.#options);
      if (identity) return identity;
      await pause(kafkaRetryMs, this.#client.closing);
    }
  }

  /** Sends the first chunk of each backlog in one request. They have the same leader. */
  async #send(
    backlogs: readonly Backlog[],
    messages: OutgoingMessages,
    call: SessionCall,
  ): Promise<void> {
    const address = leaderAddress(backlogs[0]!);
    const chunks = backlogs.map(({ topic, partition, key, chunks }) => ({
      topic: topic.name,
      partition,
      firstSequence: this.#sequences.get(key) ?? 0,
      records: chunks[0]!,
    }));
    const options = this.#options, identity = this.#identity!;
    const request = { options, identity, messages, chunks };
    let answers: readonly ChunkAnswer[];
    let isSent = false;
    try {
      if (!address) throw new ProtocolError("LEADER_NOT_AVAILABLE");
      const connection = this.#client.readyConnection(address) ??
        await this.#client.connectionTo(address);
      if (connection.isMuted) await connection.unmuted();
      if (call.checkLease) await call.checkLease();
      isSent = true;
      answers = (await produce(connection, request)).answers;
    } catch (error) {
      for (const backlog of backlogs) {
        backlog.failure = error;
        backlog.isInDoubt ||= isSent;
        backlog.isUnanswered ||= isSent;
        const isCut = isSent && error instanceof Silence &&
          error.how === "closed";
        backlog.cuts = isCut ? (backlog.cuts ?? 0) + 1 : 0;
        if (!isCut || backlog.cuts < kafkaCutsMax) continue;
        backlog.fatal = new ConveyorError(
          unknownFault,
          `The Kafka broker at ${address} closes the connection at a request of ${error.requestBytes} bytes: its limit is "socket.request.max.bytes"`,
        );
      }
      return;
    }
    const byKey = new Map<string, Backlog>();
    for (const each of backlogs) byKey.set(each.key, each);
    for (const answer of answers) {
      this.#apply(answer, byKey.get(keyOf(answer.topic, answer.index))!, call);
    }
  }

  #apply(
    { errorCode, errorMessage }: ChunkAnswer,
    backlog: Backlog,
    { refuse, written }: SessionCall,
  ): void {
    const chunk = backlog.chunks.shift()!;
    backlog.failure = undefined;
    backlog.cuts = 0;
    if (errorCode === 0) {
      const next = (this.#sequences.get(backlog.key) ?? 0) + chunk.length;
      this.#sequences.set(backlog.key, next % 2 ** 31);
      backlog.isInDoubt = backlog.isUnanswered = false;
      return written(chunk);
    }
    const error = new ProtocolError(errorCode, errorMessage);
    // A broker that checks the content of messages can answer with CORRUPT_MESSAGE each time.
    if (error.canRetry && error.apiId !== "CORRUPT_MESSAGE") {
      backlog.failure = error;
      backlog.isInDoubt ||= error.apiId !== "UNKNOWN_TOPIC_OR_PARTITION";
      backlog.chunks.unshift(chunk);
    } else if (!refusals.includes(error.apiId) || backlog.isInDoubt) {
      const fault = this.#fault(backlog, error);
      // A missing right for one topic must not stop the records of the others.
      const isOfOneTopic = this.#options.topicOf &&
        error.apiId === "TOPIC_AUTHORIZATION_FAILED";
      const isKnown = fault.code !== Code.Unavailable && !isOfOneTopic ||
        producerFaults.test(error.apiId);
      backlog.fatal = isKnown
        ? fault
        : new ConveyorError(unknownFault, fault.message);
      backlog.chunks.unshift(chunk);
    } else if (chunk.length > 1) {
      const half = chunk.length >> 1;
      backlog.chunks.unshift(chunk.slice(0, half), chunk.slice(half));
    } else {
      const reason = `Kafka refused the message: ${wordsOf(error)}`;
      refuse(chunk[0]!, new ConveyorError(Code.InvalidArgument, reason));
    }
  }
}

/** Undefined if the broker has no id yet. Throws if it refuses an idempotent producer. */
export async function askForIdentity(
  client: TopicClient,
  options: SinkOptions,
): Promise<Identity | undefined> {
  const response = await client.askAny((connection) =>
    initProducerId(connection, { transactionalId: null, timeoutMs: 0 })
  );
  if (response.errorCode === 0) return response;
  const error = new ProtocolError(response.errorCode);
  if (!error.canRetry) throw brokerFault(options, error);
}

function addBacklogs(
  all: Backlog[],
  [topic, records]: Target,
  batch: BatchView,
  messages: OutgoingMessages,
  { refuse }: SessionCall,
): void {
  const backlogs = new Map<number, Backlog>();
  for (let n = 0, count = records?.length ?? batch.count; n < count; n++) {
    const i = records ? records[n]! : n;
    try {
      const partition = messages.add(i, topic);
      const backlog = backlogs.get(partition);
      if (backlog) backlog.chunks[0]!.push(i);
      else {
        const key = keyOf(topic.name, partition);
        backlogs.set(partition, { topic, partition, key, chunks: [[i]] });
      }
    } catch (error) {
      refuse(i, encodingFault(error));
    }
  }
  backlogs.forEach((each) => all.push(each));
}

function hasChunks({ chunks }: Backlog): boolean {
  return chunks.length > 0;
}

function leaderAddress({ topic, partition }: Backlog): string | undefined {
  return topic.leaders[partition]?.address;
}

function keyOf(topic: string, partition: number): string {
  return `${topic} ${partition}`;
}
