/**
 * Produces with a producer id and sequence numbers, so a broker drops a chunk that it gets twice.
 * Each partition has one chunk in flight, which keeps the order. A refused chunk is sent in halves
 * until the bad message fails alone.
 *
 * A producer that has failed must not be used again. The broker may have its last chunk, and would
 * drop other messages with the same numbers. `InDoubtWrites` keeps those numbers for the retry.
 */
import { systemClock } from "../../base/clock.ts";
import { Code, ConveyorError } from "../../base/errors.ts";
import { pause } from "../../base/pause.ts";
import type { BatchView } from "../../core/records/batch_view.ts";
import { ByteWriter } from "../../core/records/byte_writer.ts";
import type { SessionCall } from "../shared/connection/session_writer.ts";
import { unknownFault } from "../shared/sink/unknown_fault.ts";
import { type Backlog, backlogsOf } from "./backlogs.ts";
import { brokerFault, silenceOf, wordsOf } from "./broker_errors.ts";
import type { SinkOptions } from "./definition.ts";
import { fingerprint, type InDoubtWrites } from "./in_doubt_writes.ts";
import { produceWhileLeading, replaces } from "./leader_watch.ts";
import { kafkaRetryMs, kafkaSpareBytesMax } from "./limits.ts";
import { OutgoingMessages } from "./outgoing_messages.ts";
import { type Chunk, type Identity, noIdentity } from "./produce_request.ts";
import { chunkOf, inRequests, meaningOf } from "./produce_rules.ts";
import { initProducerId } from "./requests.ts";
import type { Retentions } from "./retentions.ts";
import type { SinkTopics } from "./sink_topics.ts";
import type { TopicClient } from "./topic_client.ts";
import type { TopicKeys } from "./topic_keys.ts";
import { ProtocolError, Silence, succeeded } from "./wire/errors.ts";

/** Times in a row that a broker closes the connection at a request. Then the batch is halved. */
const kafkaCutsMax = 3;
/** The part of a sink's write that a broker gets to store messages. Then it answers that it has not. */
const kafkaProduceShare = 0.9;

/** Errors about the producer. The next producer does not have them. */
const producerFaults = /PRODUCER|SEQUENCE/;

export class IdempotentProducer {
  readonly #options: SinkOptions;
  /** Borrowed for the present write. The producer outlives it, because a broker keeps state for each new one. */
  #client!: TopicClient;
  readonly #topics: SinkTopics;
  readonly #retentions: Retentions;
  readonly #keys: TopicKeys;
  readonly #doubts: InDoubtWrites;
  /** The next sequence number of each partition. */
  readonly #sequences = new Map<string, number>();
  /** The memory for the messages of a batch. */
  readonly #buffer = new ByteWriter();
  #identity: Identity | undefined;
  /** The present write gives up before its timeout, so that it has the broker's reason, and no request stays open. */
  #lastTryMs = 0;

  constructor(
    options: SinkOptions,
    topics: SinkTopics,
    retentions: Retentions,
    keys: TopicKeys,
    doubts: InDoubtWrites,
  ) {
    this.#options = options;
    this.#topics = topics;
    this.#retentions = retentions;
    this.#keys = keys;
    this.#doubts = doubts;
  }

  /** It ends early if the client is closed. */
  async write(
    client: TopicClient,
    batch: BatchView,
    call: SessionCall,
  ): Promise<void> {
    this.#lastTryMs = systemClock.monotonicMs() + Math.min(
      kafkaProduceShare * call.timeoutMs,
      call.timeoutMs - 2 * kafkaRetryMs,
    );
    client.serve(this.#options);
    this.#client = client;
    if (!this.#identity) this.#topics.forget();
    const targets = await this.#topics.targetsOf(batch, client, call);
    for (const [{ name }] of targets) await this.#keys.note(client, name);
    this.#identity ??= await newIdentity(client, this.#options);
    const nowMs = systemClock.nowMs(), out = this.#buffer;
    out.length = 0;
    const messages = new OutgoingMessages(batch, this.#options, nowMs, out);
    let backlogs = targets.flatMap((target) =>
      backlogsOf(target, batch, messages, this.#doubts, call)
    );
    if (this.#options.timestamp === undefined) {
      await this.#retentions.renewExpired(client, backlogs, messages, nowMs);
    }
    try {
      while (backlogs.length > 0) {
        await this.#sendToLeaders(backlogs, messages, call);
        backlogs = backlogs.filter(hasChunks);
        if (backlogs.length > 0) await this.#recover(backlogs, call);
      }
    } catch (error) {
      // Only this producer's numbers keep a broker from appending a late chunk.
      if (backlogs.some(({ unansweredBy }) => unansweredBy)) {
        call.lostAnswer?.();
      }
      for (const backlog of backlogs) this.#keepDoubt(backlog, batch, messages);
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
    const requests = inRequests(
      backlogs,
      leaderAddress,
      ({ chunks }) => chunks[0]!.size,
    );
    return Promise.all(
      requests.map((each) => this.#send(each, messages, call)),
    );
  }

  #keepDoubt(
    backlog: Backlog,
    batch: BatchView,
    messages: OutgoingMessages,
  ): void {
    const { topic, chunks: [chunk], isInDoubt, fatal } = backlog;
    if (!chunk || !this.#options.idempotent) return;
    if (chunk.doubt) {
      if (fatal) this.#doubts.delete(chunk.doubt);
      else if (backlog.unansweredBy) chunk.doubt.retries++;
    } else if (isInDoubt && !fatal) {
      const { records, partition, identity, firstSequence } = this.#firstChunk(
        backlog,
      );
      const prints = records.map((i) => fingerprint(batch, messages, i));
      this.#doubts.add({
        topicId: topic.id,
        partition,
        identity,
        firstSequence,
        prints,
        keyHashes: records.flatMap((i) => messages.keyHashes[i] ?? []),
        retries: 0,
      });
    }
  }

  #firstChunk({ topic, partition, key, chunks }: Backlog): Chunk {
    const { records, doubt } = chunks[0]!;
    return {
      topic: topic.name,
      partition,
      records,
      identity: doubt?.identity ?? this.#identity!,
      firstSequence: doubt?.firstSequence ?? this.#sequences.get(key) ?? 0,
    };
  }

  /** Throws if the write must end. Otherwise it prepares the next round. */
  async #recover(
    backlogs: readonly Backlog[],
    call: SessionCall,
  ): Promise<void> {
    const fatal = backlogs.find(({ fatal }) => fatal)?.fatal;
    if (fatal) throw fatal;
    const failed = backlogs.find(({ failure }) => failure);
    if (!failed) return;
    if (this.#client.isClosed || systemClock.monotonicMs() > this.#lastTryMs) {
      throw this.#fault(failed, failed.failure);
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
      const former = backlog.unansweredBy;
      if (former && replaces(topic.leaders[backlog.partition], former)) {
        backlog.unansweredBy = undefined;
      }
    }
  }

  #fault({ topic }: Backlog, error: unknown): ConveyorError {
    return brokerFault({ ...this.#options, topic: topic.name }, error);
  }

  /** Sends the first chunk of each backlog in one request. They have the same leader. */
  async #send(
    backlogs: readonly Backlog[],
    messages: OutgoingMessages,
    call: SessionCall,
  ): Promise<void> {
    const [{ topic, partition }] = backlogs as [Backlog];
    const leader = topic.leaders[partition], address = leader?.address;
    const chunks = backlogs.map((backlog) => this.#firstChunk(backlog));
    let errors: readonly (ProtocolError | null)[];
    let isSent = false;
    try {
      if (!address) throw new ProtocolError("LEADER_NOT_AVAILABLE");
      const connection = this.#client.readyConnection(address) ??
        await this.#client.connectionTo(address);
      if (connection.isMuted) await connection.unmuted();
      if (call.checkLease) await call.checkLease();
      const waitMs = Math.max(
        kafkaRetryMs,
        this.#lastTryMs - systemClock.monotonicMs(),
      );
      const request = { options: this.#options, waitMs, messages, chunks };
      isSent = true;
      errors = await produceWhileLeading(
        this.#client,
        connection,
        leader,
        request,
      );
    } catch (error) {
      if (isSent && !this.#options.idempotent) call.lostAnswer?.();
      for (const backlog of backlogs) {
        backlog.failure = error;
        backlog.isInDoubt ||= isSent;
        if (isSent) {
          backlog.unansweredBy = backlog.topic.leaders[backlog.partition];
        }
        const isCut = isSent && error instanceof Silence &&
          error.how === "closed";
        backlog.cuts = isCut ? (backlog.cuts ?? 0) + 1 : 0;
        if (!isCut || backlog.cuts < kafkaCutsMax) continue;
        backlog.fatal = new ConveyorError(
          unknownFault,
          `The Kafka broker at ${address} closes the connection at a request of ${error.requestBytes} bytes: its limit is "socket.request.max.bytes"`,
        );
      }
      if (!await this.#hasEnded(address, error)) return;
      for (const each of backlogs) {
        if (each.unansweredBy?.address === address) {
          each.unansweredBy = undefined;
        }
      }
      return;
    }
    backlogs.forEach((backlog, n) =>
      this.#apply(errors[n]!, backlog, messages, call)
    );
  }

  /** True if the broker's process has ended, and its requests with it. At the next round it may run again. */
  async #hasEnded(
    address: string | undefined,
    error: unknown,
  ): Promise<boolean> {
    if (address && silenceOf(error) === "closed") {
      await pause(kafkaRetryMs, this.#client.closing);
      error = await this.#client.connectionTo(address).then(
        () => "",
        (error) => error,
      );
    }
    return wordsOf(error).includes("ECONNREFUSED");
  }

  #apply(
    error: ProtocolError | null,
    backlog: Backlog,
    messages: OutgoingMessages,
    { refuse, written }: SessionCall,
  ): void {
    const chunk = backlog.chunks.shift()!, { records, doubt } = chunk;
    backlog.failure = undefined;
    backlog.cuts = 0;
    if (!error) {
      const next = (this.#sequences.get(backlog.key) ?? 0) + records.length;
      if (doubt) this.#doubts.delete(doubt);
      else this.#sequences.set(backlog.key, next % 2 ** 31);
      backlog.isInDoubt = false;
      backlog.unansweredBy = undefined;
      return written(records);
    }
    const meaning = meaningOf(error);
    if (meaning === "early" || meaning === "doubtful") {
      backlog.failure = error;
      backlog.isInDoubt ||= meaning === "doubtful";
      backlog.chunks.unshift(chunk);
    } else if (meaning === "fatal" || backlog.isInDoubt || doubt) {
      const fault = this.#fault(backlog, error);
      // After a missing right for one topic, the stage names the record that waits.
      const isOfOneTopic = this.#options.topicOf &&
        error.apiId === "TOPIC_AUTHORIZATION_FAILED";
      const isKnown = fault.code !== Code.Unavailable && !isOfOneTopic ||
        producerFaults.test(error.apiId);
      backlog.fatal = isKnown
        ? fault
        : new ConveyorError(unknownFault, fault.message);
      backlog.chunks.unshift(chunk);
    } else if (records.length > 1) {
      const half = records.length >> 1;
      backlog.chunks.unshift(
        chunkOf(messages, records.slice(0, half)),
        chunkOf(messages, records.slice(half)),
      );
    } else {
      const reason = `Kafka refused the message: ${wordsOf(error)}`;
      refuse(records[0]!, new ConveyorError(Code.InvalidArgument, reason));
    }
  }
}

/** A broker that has just started, or is cut off from its controller, has no ids. Another one may have them. */
export async function newIdentity(
  client: TopicClient,
  options: SinkOptions,
): Promise<Identity> {
  if (!options.idempotent) return noIdentity;
  try {
    return await client.patiently(() =>
      client.askAny(async (connection) =>
        succeeded(
          await initProducerId(connection, {
            transactionalId: null,
            timeoutMs: 0,
          }),
        )
      )
    );
  } catch (error) {
    const { code, message, cause } = brokerFault(options, error);
    const isRefused = cause instanceof ProtocolError
      ? !cause.canRetry
      : message.includes("InitProducerId");
    const wayOut = isRefused
      ? ". If the cluster allows no idempotent producer, set idempotent: false"
      : "";
    throw new ConveyorError(code, message + wayOut, { cause });
  }
}

function hasChunks({ chunks }: Backlog): boolean {
  return chunks.length > 0;
}

function leaderAddress({ topic, partition }: Backlog): string | undefined {
  return topic.leaders[partition]?.address;
}
