/** The driver of `kafka` with `mirror: true`. */
import { quote } from "../../../../base/errors.ts";
import { History } from "../../../../mirror/history.ts";
import { missedCopyWarning } from "../../../../mirror/stops.ts";
import { mirrorWriter } from "../../../../mirror/writer.ts";
import type { SinkDriver, SourceTables, TableName } from "../../../contract.ts";
import { ValueWarnings } from "../../../sink/value_warnings.ts";
import { brokerFault } from "../broker_errors.ts";
import type { SinkOptions } from "../definition.ts";
import { settingsOf } from "../topic_checks.ts";
import { TopicClient } from "../topic_client.ts";
import { withTokens } from "../with_tokens.ts";
import { coordinatorOf } from "./fenced_producer.ts";
import { KafkaMirror } from "./session.ts";
import {
  fullIdentity,
  isUnwritten,
  type Mirror,
  openTopic,
  requestTopic,
  sharedTopic,
  topicName,
  withTemplate,
} from "./topics.ts";

/** Imported by URL, so that a mirror of JSON does not load them. */
const modules = {
  avro: new URL("./avro_messages.ts", import.meta.url),
  schemas: new URL("../../../schemas/driver.ts", import.meta.url),
};

export const driver: SinkDriver<SinkOptions> = withTokens({
  check: async (given, stage, source) => {
    const options = withTemplate(given), client = new TopicClient(options);
    try {
      const schemas = options.registry && await import(modules.schemas.href);
      const warnings = check({ options, stage, client }, source).catch(
        (error) => {
          throw brokerFault(options, error);
        },
      );
      return await (schemas?.checked(options, warnings) ?? warnings);
    } finally {
      client.close();
    }
  },
  open: async (options, stage) => {
    const avro = options.registry && await import(modules.avro.href);
    const reports = {
      stage,
      warnings: new ValueWarnings(stage),
      slowTopics: new Set<string>(),
      history: new History(stage),
    };
    return mirrorWriter(
      `Kafka at ${options.brokers.join(", ")}`,
      reports.history,
      () =>
        new KafkaMirror(
          withTemplate(options),
          reports,
          avro && new avro.AvroMessages(options),
        ),
    );
  },
});

async function check(
  mirror: Mirror,
  source: SourceTables | undefined,
): Promise<readonly string[]> {
  await coordinatorOf(mirror);
  const tables = source?.tables ?? [];
  let hasMessages = false;
  const warnings = tables.filter(({ mayOmit }) => mayOmit).map(fullIdentity);
  const taken = new Map<string, TableName>();
  for (const table of tables) {
    const name = topicName(mirror.options, table), other = taken.get(name);
    if (other) throw sharedTopic(name, other, table);
    taken.set(name, table);
    const topic = await openTopic(mirror, table);
    hasMessages ||= topic !== undefined && !isUnwritten(topic);
    if (!topic) {
      await requestTopic(mirror, table, true);
    } else if (
      (await settingsOf(mirror.client, name))("cleanup.policy").includes(
        "delete",
      )
    ) {
      warnings.push(
        `Kafka deletes old messages of the topic ${
          quote(name)
        }, also if their rows still exist. Set its "cleanup.policy" to "compact"`,
      );
    }
  }
  if (source?.hasRun && tables.length > 0 && !hasMessages) {
    warnings.push(missedCopyWarning(mirror.stage));
  }
  return warnings;
}
