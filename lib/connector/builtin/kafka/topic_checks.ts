/** Asks the brokers whether a stage can work with its topic. */
import { ConfigResourceTypes, describeConfigsV4 } from "@platformatic/kafka";
import { Code, ConveyorError, quote } from "../../../base/errors.ts";
import { withErrorCodes, wordsOf } from "./broker_errors.ts";
import type { TopicOptions } from "./definition.ts";
import { existing, TopicClient } from "./topic_client.ts";

/** The bits of `Topic.rights`. A broker that reports rights always sets `Describe`. */
const rightBits = { Read: 1 << 3, Write: 1 << 4, Describe: 1 << 8 };

/** Throws if the topic cannot be used with these options. Warns of leaders that cannot be reached. */
export async function checkTopic(
  options: TopicOptions,
  right: "Read" | "Write",
): Promise<readonly string[]> {
  const client = new TopicClient(options);
  try {
    const { leaders, rights } = existing(options, await client.find(true));
    if (rights & rightBits.Describe && !(rights & rightBits[right])) {
      throw new ConveyorError(
        Code.FailedPrecondition,
        `Cannot use Kafka topic ${
          quote(options.topic)
        }: the login lacks the right "${right}"; add it with kafka-acls.sh`,
      );
    }
    const addresses = new Set(
      leaders.flatMap((leader) => leader?.address ?? []),
    );
    const warnings = Array.from(
      addresses,
      (address) =>
        client.connectionTo(address).then(() => [], (error) => {
          if (error instanceof ConveyorError) throw error;
          return [
            `Cannot reach ${address}, which Kafka advertises for the topic: ${
              wordsOf(error)
            }`,
          ];
        }),
    );
    return (await Promise.all(warnings)).flat();
  } finally {
    client.close();
  }
}

/** The age by its own time at which a message expires. Infinity if there is none, or it is unknown. */
export async function retentionOf(options: TopicOptions): Promise<number> {
  const client = new TopicClient(options);
  const resource = {
    resourceType: ConfigResourceTypes.TOPIC,
    resourceName: options.topic,
    configurationKeys: [
      "retention.ms",
      "cleanup.policy",
      "message.timestamp.type",
    ],
  };
  const answer = await client.askAny((connection) =>
    withErrorCodes(describeConfigsV4.api.async(connection, [resource]))
  ).catch(() => undefined).finally(() => client.close());
  const setting = (key: string): string =>
    answer?.results[0]?.configs.find(({ name }) => name === key)?.value ?? "";
  const ms = Number(setting("retention.ms"));
  const expires = ms > 0 && setting("cleanup.policy").includes("delete") &&
    setting("message.timestamp.type") === "CreateTime";
  return expires ? ms : Infinity;
}
