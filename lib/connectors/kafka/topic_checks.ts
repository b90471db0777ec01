/** Asks the brokers whether a stage can work with its topic. */
import { Code, ConveyorError, hasCode, quote } from "../../base/errors.ts";
import { wordsOf } from "./broker_errors.ts";
import type { TopicOptions } from "./definition.ts";
import { fetchVersions } from "./fetch_request.ts";
import { produceVersions } from "./produce_request.ts";
import { describeConfigs } from "./requests.ts";
import { existing, type Topic, TopicClient } from "./topic_client.ts";
import { ProtocolError } from "./wire/errors.ts";

/** The bits of `Topic.rights`. A broker that reports rights always sets `Describe`. */
const rightBits = { Read: 1 << 3, Write: 1 << 4, Describe: 1 << 8 };

/** Throws if the topic cannot be used with these options. Warns of leaders that cannot be reached, and of too few replicas. */
export async function checkTopic(
  options: TopicOptions,
  right: "Read" | "Write",
): Promise<readonly string[]> {
  using client = new TopicClient(options);
  const topic = existing(options, await client.find(true));
  return [
    ...await checkTopics(client, [topic], right),
    ...right === "Write" ? await checkReplicas(client, topic) : [],
  ];
}

/** Only a warning, because a newer broker lowers the setting to the number of replicas. */
async function checkReplicas(
  client: TopicClient,
  { name, replicas }: Topic,
): Promise<readonly string[]> {
  const needed = Number(
    (await settingsOf(client, name))("min.insync.replicas"),
  );
  return needed > replicas
    ? [
      `Kafka topic ${
        quote(name)
      } has min.insync.replicas=${needed}, but a replication factor of ${replicas}. Older brokers then store no message. Lower the setting, or add replicas`,
    ]
    : [];
}

/** As `checkTopic`, for topics that were described with their rights. */
export async function checkTopics(
  client: TopicClient,
  topics: readonly Topic[],
  right: "Read" | "Write",
): Promise<readonly string[]> {
  for (const { name, rights } of topics) requireRight(name, rights, right);
  const addresses = new Set(
    topics.flatMap(({ leaders }) =>
      leaders.flatMap((leader) => leader?.address ?? [])
    ),
  );
  const warnings = Array.from(
    addresses,
    (address) =>
      client.connectionTo(address).then((connection) => {
        if (right === "Read") connection.choose(fetchVersions);
        else connection.choose(produceVersions);
        return [];
      }, (error) => {
        if (error instanceof ConveyorError) throw error;
        return [
          `Cannot reach ${address}, which Kafka advertises for the topic: ${
            wordsOf(error)
          }`,
        ];
      }),
  );
  return (await Promise.all(warnings)).flat();
}

export function lacksRight(rights: number, right: "Read" | "Write"): boolean {
  return Boolean(rights & rightBits.Describe) && !(rights & rightBits[right]);
}

export function requireRight(
  topic: string,
  rights: number,
  right: "Read" | "Write",
): void {
  if (!lacksRight(rights, right)) return;
  throw new ConveyorError(
    Code.FailedPrecondition,
    `Cannot use Kafka topic ${
      quote(topic)
    }: the login lacks the right "${right}"; add it with kafka-acls.sh`,
  );
}

/** Reads the settings that make messages expire or wait. A setting is empty if the broker does not tell it. */
export async function settingsOf(
  client: TopicClient,
  topic: string,
): Promise<(key: string) => string> {
  return (await settingsOfAll(client, [topic])).bind(null, topic);
}

export async function settingsOfAll(
  client: TopicClient,
  names: readonly string[],
): Promise<(topic: string, key: string) => string> {
  return settingsIn(await askSettings(client, names).catch(() => []));
}

/** As `settingsOf`, but it rejects with Unavailable if the brokers can tell the settings later. */
export async function lastingSettingsOf(
  client: TopicClient,
  topic: string,
): Promise<(key: string) => string> {
  const results = await askSettings(client, [topic]).catch((error) => {
    if (hasCode(error, Code.Unavailable)) throw error;
    return [];
  });
  for (const { errorCode, errorMessage } of results) {
    const error = new ProtocolError(errorCode, errorMessage);
    if (!error.canRetry) continue;
    throw new ConveyorError(
      Code.Unavailable,
      `Cannot read the settings of Kafka topic ${quote(topic)}: ${
        wordsOf(error)
      }`,
    );
  }
  return settingsIn(results).bind(null, topic);
}

type TopicSettings = Awaited<ReturnType<typeof describeConfigs>>["results"];

async function askSettings(
  client: TopicClient,
  names: readonly string[],
): Promise<TopicSettings> {
  const keys = [
    "retention.ms",
    "cleanup.policy",
    "message.timestamp.type",
    "min.insync.replicas",
  ];
  const topics = names.map((name) => ({ name, keys }));
  const answer = await client.askAny((connection) =>
    describeConfigs(connection, { topics })
  );
  return answer.results;
}

function settingsIn(
  results: TopicSettings,
): (topic: string, key: string) => string {
  return (topic, key) =>
    results.find(({ name }) => name === topic)?.configs
      .find(({ name }) => name === key)?.value ?? "";
}
