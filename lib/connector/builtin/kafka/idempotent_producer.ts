/**
 * Produces with a producer id and sequence numbers, so a broker drops a chunk that it gets twice.
 * Each partition has one chunk in flight, which keeps the order. A refused chunk is sent in halves
 * until the bad message fails alone.
 *
 * A producer that has failed must not be used again. The broker may have its last chunk, and would
 * drop other messages with the same numbers.
 */
import {
  initProducerIdV4,
  NumericMap,
  ProduceAcks,
  produceV9,
  ProtocolError,
} from "@platformatic/kafka";
import { systemClock } from "../../../base/clock.ts";
import { Code, ConveyorError } from "../../../base/errors.ts";
import { pause } from "../../../base/pause.ts";
import { kafkaRequestTimeoutMs, kafkaRetryMs } from "../../limits.ts";
import type { Session, SessionBatch } from "../session_sink.ts";
import { encodingFault } from "../write_encoded.ts";
import { brokerFault, withErrorCodes, wordsOf } from "./broker_errors.ts";
import { type OutgoingMessage, outgoingMessage } from "./outgoing_message.ts";
import type { SinkOptions } from "./definition.ts";
import { type Topic, TopicClient } from "./topic_client.ts";

/** The messages of a batch that one partition has not confirmed. */
interface Backlog {
  readonly partition: number;
  readonly chunks: (readonly OutgoingMessage[])[];
  /** Why the last attempt at the first chunk failed. The broker may have stored the chunk anyway. */
  failure?: unknown;
}

/** Errors that a message causes. The broker has stored nothing of its chunk. */
const refusals = [
  "MESSAGE_TOO_LARGE",
  "RECORD_LIST_TOO_LARGE",
  "INVALID_RECORD",
  "INVALID_TIMESTAMP",
];

export class IdempotentProducer implements Session {
  readonly #options: SinkOptions;
  readonly #client: TopicClient;
  /** The next sequence number, by `topic:partition`. */
  readonly #sequences = new NumericMap();
  #identity: initProducerIdV4.InitProducerIdResponse | undefined;

  constructor(options: SinkOptions) {
    this.#options = options;
    this.#client = new TopicClient(options);
  }

  async write(batch: SessionBatch): Promise<void> {
    // Giving up before the timeout lets the stage report the broker's reason.
    const lastTryMs = systemClock.monotonicMs() + batch.timeoutMs -
      2 * kafkaRetryMs;
    let topic = await this.#client.describe();
    this.#identity ??= await this.#newIdentity();
    let backlogs = this.#backlogsOf(batch, topic);
    while (backlogs.length > 0) {
      const byLeader = Map.groupBy(
        backlogs,
        ({ partition }) => topic.leaders[partition]?.address,
      );
      await Promise.all(
        Array.from(
          byLeader,
          ([address, led]) => this.#send(address, led, batch),
        ),
      );
      backlogs = backlogs.filter(({ chunks }) => chunks.length > 0);
      const failed = backlogs.find(({ failure }) => failure);
      if (!failed) continue;
      if (this.#client.isClosed || systemClock.monotonicMs() > lastTryMs) {
        throw brokerFault(this.#options, failed.failure);
      }
      await pause(kafkaRetryMs);
      topic = await this.#client.describe().catch(() => topic);
    }
  }

  close(): void {
    this.#client.close();
  }

  /** A broker that has just started must first get a block of ids. `close` ends the wait. */
  async #newIdentity(): Promise<initProducerIdV4.InitProducerIdResponse> {
    for (;;) {
      const response = await this.#client.askAny((connection) =>
        withErrorCodes(initProducerIdV4.api.async(connection, null, 0, -1n, -1))
      );
      if (response.errorCode === 0) return response;
      const error = new ProtocolError(response.errorCode);
      if (!error.canRetry) throw brokerFault(this.#options, error);
      await pause(kafkaRetryMs);
    }
  }

  #backlogsOf(
    { records, settle }: SessionBatch,
    { leaders }: Topic,
  ): Backlog[] {
    const messages = records.flatMap((record, at) => {
      try {
        return outgoingMessage(record, at, leaders.length, this.#options);
      } catch (error) {
        settle(at, encodingFault(error));
        return [];
      }
    });
    return Array.from(
      Map.groupBy(messages, ({ partition }) => partition),
      ([partition, chunk]) => ({ partition, chunks: [chunk] }),
    );
  }

  /** Sends the first chunk of each backlog in one request. */
  async #send(
    address: string | undefined,
    backlogs: readonly Backlog[],
    batch: SessionBatch,
  ): Promise<void> {
    let response: produceV9.ProduceResponse;
    try {
      if (!address) throw new ProtocolError("LEADER_NOT_AVAILABLE");
      response = await withErrorCodes(produceV9.api.async(
        await this.#client.connectionTo(address),
        ProduceAcks.ALL,
        kafkaRequestTimeoutMs,
        backlogs.flatMap(({ chunks }) => chunks[0]!),
        {
          ...this.#identity,
          sequences: this.#sequences,
          compression: this.#options.compression,
        },
      )) as produceV9.ProduceResponse;
    } catch (error) {
      for (const backlog of backlogs) backlog.failure = error;
      return;
    }
    for (const answer of response.responses[0]!.partitionResponses) {
      const backlog = backlogs.find(({ partition }) =>
        partition === answer.index
      )!;
      this.#apply(answer, backlog, batch);
    }
  }

  #apply(
    { errorCode, errorMessage, recordErrors }:
      produceV9.ProduceResponsePartition,
    backlog: Backlog,
    { settle }: SessionBatch,
  ): void {
    const chunk = backlog.chunks.shift()!;
    if (errorCode === 0) {
      const name = `${this.#options.topic}:${backlog.partition}`;
      const next = this.#sequences.getWithDefault(name, 0) + chunk.length;
      this.#sequences.set(name, next % 2 ** 31);
      backlog.failure = undefined;
      return chunk.forEach(({ at }) => settle(at));
    }
    const error = new ProtocolError(
      errorCode,
      recordErrors[0]?.batchIndexErrorMessage ?? errorMessage,
    );
    if (error.canRetry) {
      backlog.failure = error;
      backlog.chunks.unshift(chunk);
    } else if (!refusals.includes(error.apiId) || backlog.failure) {
      throw brokerFault(this.#options, error);
    } else if (chunk.length > 1) {
      const half = chunk.length >> 1;
      backlog.chunks.unshift(chunk.slice(0, half), chunk.slice(half));
    } else {
      const reason = `Kafka refused the message: ${wordsOf(error)}`;
      settle(chunk[0]!.at, new ConveyorError(Code.InvalidArgument, reason));
    }
  }
}
