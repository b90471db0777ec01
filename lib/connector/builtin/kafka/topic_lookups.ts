/**
 * Looks up leaders and offsets for the reads of a source. Thousands of reads start or retry at about
 * the same time, so their questions share requests. No answer is older than its question.
 */
import {
  FetchIsolationLevels,
  listOffsetsV7,
  ListOffsetTimestamps,
  ProtocolError,
} from "@platformatic/kafka";
import { systemClock } from "../../../base/clock.ts";
import { pause } from "../../../base/pause.ts";
import { kafkaLookupMs } from "../../limits.ts";
import { withErrorCodes } from "./broker_errors.ts";
import type { TopicOptions } from "./definition.ts";
import type { Position } from "./position.ts";
import { type Leader, type Topic, TopicClient } from "./topic_client.ts";

/** The leader epoch of each partition of a request. */
type Epochs = Map<number, number>;
type Offsets = ReadonlyMap<number, listOffsetsV7.ListOffsetResponsePartition>;

const notAReplica = -1;

export class TopicLookups {
  readonly #topic: string;
  readonly #client: TopicClient;
  readonly #closing = new AbortController();
  /** By broker and time. */
  readonly #offsets = new Map<
    string,
    (question: [partition: number, epoch: number]) => Promise<Offsets>
  >();
  /** By the id of an earlier topic. */
  readonly #earlier = new Map<string, () => Promise<boolean>>();
  /** Undefined if the topic does not exist. */
  readonly find: () => Promise<Topic | undefined> = this.#shared<
    void,
    Topic | undefined
  >(() => this.#client.find());

  constructor(options: TopicOptions) {
    this.#topic = options.topic;
    this.#client = new TopicClient(options);
  }

  /** True if a topic of any name has this id. */
  hasTopicId(id: string): Promise<boolean> {
    const ask = this.#earlier.get(id) ??
      this.#shared<void, boolean>(() => this.#client.hasTopicId(id));
    this.#earlier.set(id, ask);
    return ask();
  }

  /** The position of the oldest message, or of the first one at or after a time. */
  async firstPosition(
    partition: number,
    leader: Leader,
    sinceMs = 0,
  ): Promise<Position> {
    const at = (time: bigint) => this.#positionAt(partition, leader, time);
    if (sinceMs <= 0) return await at(ListOffsetTimestamps.EARLIEST);
    // In this order, a message that arrives between the two requests is not missed.
    const end = await at(ListOffsetTimestamps.LATEST);
    const found = await at(BigInt(Math.ceil(sinceMs)));
    return found.offset < 0 ? end : found;
  }

  /** The position after the last message that no open transaction precedes. */
  endPosition(partition: number, leader: Leader): Promise<Position> {
    return this.#positionAt(partition, leader, ListOffsetTimestamps.LATEST);
  }

  close(): void {
    this.#closing.abort();
    this.#client.close();
  }

  async #positionAt(
    partition: number,
    { address, epoch }: Leader,
    time: bigint,
  ): Promise<Position> {
    const name = `${address} ${time}`;
    const ask = this.#offsets.get(name) ??
      this.#shared((asked) => this.#list(address, time, new Map(asked)));
    this.#offsets.set(name, ask);
    const offsets = await ask([partition, epoch]);
    const { errorCode, offset } = offsets.get(partition)!;
    if (errorCode !== 0) throw new ProtocolError(errorCode);
    return { epoch: -1, offset: Number(offset) };
  }

  async #list(
    address: string,
    timestamp: bigint,
    epochs: Epochs,
  ): Promise<Offsets> {
    const partitions = Array.from(
      epochs,
      ([partitionIndex, currentLeaderEpoch]) => (
        { partitionIndex, currentLeaderEpoch, timestamp }
      ),
    );
    const { topics } = await withErrorCodes(listOffsetsV7.api.async(
      await this.#client.connectionTo(address),
      notAReplica,
      FetchIsolationLevels.READ_COMMITTED,
      [{ name: this.#topic, partitions }],
    ));
    return new Map(
      topics[0]!.partitions.map((answer) => [answer.partitionIndex, answer]),
    );
  }

  /** Sends one request at a time, with all questions that have come since the previous one. */
  #shared<Question, Answer>(
    request: (questions: readonly Question[]) => Promise<Answer>,
  ): (question: Question) => Promise<Answer> {
    const questions: Question[] = [];
    let next: Promise<Answer> | undefined;
    let nextMs = 0;
    const send = async (): Promise<Answer> => {
      await next?.catch(() => {});
      const waitMs = Math.max(0, nextMs - systemClock.monotonicMs());
      await pause(waitMs, this.#closing.signal);
      nextMs = systemClock.monotonicMs() + kafkaLookupMs;
      return await request(questions.splice(0));
    };
    return (question) => questions.push(question) > 1 ? next! : next = send();
  }
}
