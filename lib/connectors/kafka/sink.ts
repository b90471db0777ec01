/** Writes records to a topic. A record is written when all in-sync replicas have it. */
import { systemClock } from "../../base/clock.ts";
import { Code, ConveyorError, hasCode } from "../../base/errors.ts";
import { brokerConnectionsMax } from "../shared/connection/limits.ts";
import {
  type Connections,
  joinPool,
  type Pool,
} from "../shared/connection/pool.ts";
import {
  type Session,
  sessionWrite,
} from "../shared/connection/session_writer.ts";
import { Shared } from "../shared/connection/shared.ts";
import type { SinkDriver } from "../shared/contract/contract.ts";
import type { SinkOptions } from "./definition.ts";
import { InDoubtWrites } from "./in_doubt_writes.ts";
import { IdempotentProducer, newIdentity } from "./idempotent_producer.ts";
import { Retentions } from "./retentions.ts";
import { SinkTopics } from "./sink_topics.ts";
import { Throttle } from "./throttle.ts";
import { checkTopic } from "./topic_checks.ts";
import { TopicClient } from "./topic_client.ts";
import { TopicKeys } from "./topic_keys.ts";
import { withTokens } from "./with_tokens.ts";

const pools = new Shared<Pool<TopicClient>>();

export const driver: SinkDriver<SinkOptions> = withTokens({
  check: async (options) => {
    const warnings = await check(options);
    using client = new TopicClient(options);
    await newIdentity(client, options);
    return warnings;
  },
  open: async (given, { log, targetKeys }) => {
    await check(given);
    const throttle = new Throttle(log), options = { ...given, throttle };
    const topics = new SinkTopics(options), retentions = new Retentions();
    const keys = new TopicKeys(options, targetKeys);
    const { brokers, tls, sasl, oauth, oauth_extensions, msk_iam } = options;
    const { verify_hostname: verifiesName } = options,
      doubts = new InDoubtWrites();
    const server = `Kafka at ${brokers.join(", ")}`;
    const clients = joinPool(
      pools,
      [brokers, tls, verifiesName, sasl, oauth, oauth_extensions, msk_iam],
      {
        server,
        open: () => new TopicClient(options),
        max: brokerConnectionsMax,
      },
    );
    const idle: IdempotentProducer[] = [];
    const sessionOn = (client: TopicClient): Pick<Session, "write"> => ({
      async write(batch, call) {
        const producer = idle.pop() ??
          new IdempotentProducer(options, topics, retentions, keys, doubts);
        await producer.write(client, batch, call);
        // A producer that has failed is not used again.
        idle.push(producer);
      },
    });
    const write = throttle.around(
      sessionWrite(withWholeTime(clients), sessionOn, Code.DeadlineExceeded),
    );
    return {
      close: clients.close,
      write: (batch, call) =>
        write(batch, call).catch((error) => {
          // Records of other partitions can pass while one broker is silent. That proves nothing.
          // And a broker knows a repeated chunk, but not its halves.
          const canHalve = batch.count > 1 &&
            (doubts.hasSlowChunk || !options.idempotent);
          const waits = !canHalve && hasCode(error, Code.DeadlineExceeded);
          throw waits
            ? new ConveyorError(Code.Unavailable, error.message)
            : error;
        }),
    };
  },
});

/** Only its own retries cause no duplicate, so a producer gets all the time of its call, also on a spare connection. */
function withWholeTime(
  { use, close }: Connections<TopicClient>,
): Connections<TopicClient> {
  return {
    close,
    use(work, call) {
      const endMs = systemClock.monotonicMs() + call.timeoutMs;
      return use(
        (client) =>
          work(client, { timeoutMs: endMs - systemClock.monotonicMs() }),
        call,
      );
    },
  };
}

/** If the records name the topics, only the brokers and the login can be checked. */
async function check(options: SinkOptions): Promise<readonly string[]> {
  if (!options.topicOf) return await checkTopic(options, "Write");
  using client = new TopicClient(options);
  await client.topics([]);
  return [];
}
