/** A broker may take long to store messages. So only the other brokers can tell a slow leader from a lost one. */
import { inTime } from "../../../base/pause.ts";
import type { BrokerConnection } from "./broker_connection.ts";
import { kafkaLeaderCheckMs } from "./limits.ts";
import { produce, type ProduceRequest } from "./produce_request.ts";
import type { Leader, TopicClient } from "./topic_client.ts";

/** As `produce`, but the request times out when its first partition has another leader than `leader`. */
export async function produceWhileLeading(
  client: TopicClient,
  connection: BrokerConnection,
  leader: Leader,
  request: ProduceRequest,
): ReturnType<typeof produce> {
  const { topic, partition } = request.chunks[0]!;
  const answer = produce(connection, request);
  let errors = await inTime(kafkaLeaderCheckMs, answer);
  while (!errors) {
    const isReplaced = client.preferNewer(topic, ({ leaders }) => {
      const { epoch, address } = leaders[partition] ?? leader;
      return epoch > leader.epoch && address !== leader.address;
    });
    void isReplaced.then((is) => is && !errors && connection.close("late"));
    errors = await inTime(kafkaLeaderCheckMs, answer);
  }
  return errors;
}
