/**
 * The client of a mirror. Each method asks about one topic or partition, and calls at the same time share a
 * request. If `offsetAt` is called for 300 partitions on three brokers, each broker gets one ListOffsets. Each
 * caller gets the answer or the error of its own partition.
 */
import {
  type Fetched,
  type FetchFrom,
  fetchPartitions,
  fetchStored,
} from "../fetch_request.ts";
import { kafkaFetchBytes, kafkaPartitionFetchBytes } from "../limits.ts";
import { createTopics, listOffsets } from "../requests.ts";
import {
  byPartition,
  byTopic,
  type OffsetQuestion,
  sharedRequest,
} from "../shared_request.ts";
import { settingsOfAll } from "../topic_checks.ts";
import { TopicClient, type Topics } from "../topic_client.ts";
import { ProtocolError } from "../wire/errors.ts";

const configs = [{ name: "cleanup.policy", value: "compact" }];

export class MirrorClient extends TopicClient {
  /** By the kind of the request, and its broker. */
  readonly #requests = new Map<string, unknown>();

  /** The answer has the rights, and can have other topics too. If it lacks this one, no broker knows it. */
  describe(name: string): Promise<Topics> {
    return this.#share("describe", name, async (names) => {
      const found = new Map(await this.topics(names, true));
      for (let known = -1; known < found.size;) {
        const missing = names.filter((each) => !found.has(each));
        known = found.size;
        if (missing.length > 0 && await this.preferNewer(missing, () => true)) {
          for (const it of await this.topics(missing, true)) found.set(...it);
        }
      }
      return found;
    });
  }

  async settingOf(name: string, key: string): Promise<string> {
    const ask = (names: readonly string[]) => settingsOfAll(this, names);
    return (await this.#share("settings", name, ask))(name, key);
  }

  /** Creates a compacted topic, or returns why not. With `isTrial`, the broker only checks the request. */
  async create(
    name: string,
    isTrial: boolean,
  ): Promise<ProtocolError | undefined> {
    const ask = async (names: readonly string[]) => {
      const topics = names.map((name) => ({ name, configs }));
      return await createTopics(await this.controller(), { topics, isTrial });
    };
    let { topics } = await this.#share(`create ${isTrial}`, name, ask);
    const errorOf = () => {
      const { errorCode, errorMessage } = topics.find((it) =>
        it.name === name
      )!;
      return errorCode ? new ProtocolError(errorCode, errorMessage) : undefined;
    };
    // Kafka refuses all topics of a request that has too many partitions.
    if (topics.length > 1 && errorOf()?.apiId === "POLICY_VIOLATION") {
      ({ topics } = await ask([name]));
    }
    return errorOf();
  }

  async offsetAt(address: string, asked: OffsetQuestion): Promise<number> {
    const kind = `offsets ${address} ${asked.timestamp}`;
    const answerFor = await this.#share(kind, asked, async (all) => {
      const connection = await this.connectionTo(address);
      const answer = await listOffsets(connection, { topics: byTopic(all) });
      return byPartition(answer.topics);
    });
    const { errorCode, offset } = answerFor(asked)!;
    if (errorCode !== 0) throw new ProtocolError(errorCode);
    return Number(offset);
  }

  /** As `fetchStored`, which also takes over if the shared answer has a fault for this partition. */
  async fetch(
    address: string,
    from: FetchFrom,
  ): Promise<Exclude<Fetched, { kind: "failed" }>> {
    const ask = async (partitions: readonly FetchFrom[]) =>
      await fetchPartitions(
        await this.connectionTo(address),
        { waitMs: 0, bytesMax: kafkaFetchBytes, partitions },
      );
    for (;;) {
      const answer = (await this.#share(`fetch ${address}`, from, ask))(from);
      if (answer?.kind === "messages") return answer;
      const isCrowdedOut = answer?.kind === "nothing" && !answer.isWithheld &&
        answer.endOffset > from.position.offset;
      if (isCrowdedOut) continue;
      return await fetchStored(this, address, from, kafkaPartitionFetchBytes);
    }
  }

  /** The first `request` of a kind serves all later calls. */
  #share<Question, Answer>(
    kind: string,
    question: Question,
    request: (questions: readonly Question[]) => Promise<Answer>,
  ): Promise<Answer> {
    const ask = this.#requests.get(kind) ?? sharedRequest<Question, Answer>(
      this.closing,
      (questions) => request([...new Set(questions)]),
      0,
    );
    this.#requests.set(kind, ask);
    return (ask as (question: Question) => Promise<Answer>)(question);
  }
}
