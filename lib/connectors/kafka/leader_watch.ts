/** A broker may take long to store messages. So only the other brokers can tell a slow leader from a lost one. */
import { inTime } from "../../base/pause.ts";
import type { BrokerConnection } from "./broker_connection.ts";
import { produce, type ProduceRequest } from "./produce_request.ts";
import type { Leader, TopicClient } from "./topic_client.ts";

/** Time without an answer to messages after which the other brokers are asked for a new leader. If there is one, it gets the messages. */
const kafkaLeaderCheckMs = 2_000;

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
    const isReplaced = client.preferNewer(
      [topic],
      ({ leaders }) => replaces(leaders[partition], leader),
    );
    void isReplaced.then((is) => is && !errors && connection.close("late"));
    errors = await inTime(kafkaLeaderCheckMs, answer);
  }
  return errors;
}

export function replaces(leader: Leader | undefined, former: Leader): boolean {
  return leader !== undefined && leader.epoch > former.epoch &&
    leader.address !== former.address;
}
