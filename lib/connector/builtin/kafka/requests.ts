/**
 * The library's requests, each in the newest version that the broker takes. Kafka 2.4 and Azure Event
 * Hubs have the oldest versions here. An answer with error codes is returned, and not thrown.
 */
import {
  type API,
  createTopicsV4,
  createTopicsV7,
  describeConfigsV2,
  describeConfigsV4,
  describeGroupsV4,
  describeGroupsV5,
  findCoordinatorV2,
  findCoordinatorV4,
  initProducerIdV1,
  initProducerIdV4,
  listOffsetsV4,
  listOffsetsV7,
  metadataV10,
  metadataV12,
  metadataV5,
  metadataV7,
  metadataV8,
  offsetCommitV6,
  offsetCommitV8,
  offsetFetchV5,
  offsetFetchV7,
} from "@platformatic/kafka";
import type { BrokerConnection } from "./broker_connection.ts";
import { withErrorCodes } from "./broker_errors.ts";

const anyMetadata = request(
  "Metadata",
  metadataV12,
  metadataV10,
  metadataV8,
  metadataV7,
  metadataV5,
);

/** A broker that has just started lists no broker, and says of each topic that it does not exist. */
export const metadata: typeof anyMetadata = async (...args) => {
  const answer = await anyMetadata(...args);
  if (answer.brokers.length > 0) return answer;
  throw new Error("the broker does not know its cluster yet");
};
export const listOffsets = request(
  "ListOffsets",
  listOffsetsV7,
  listOffsetsV4,
);
export const initProducerId = request(
  "InitProducerId",
  initProducerIdV4,
  initProducerIdV1,
);
export const findCoordinator = request(
  "FindCoordinator",
  findCoordinatorV4,
  findCoordinatorV2,
);
export const offsetCommit = request(
  "OffsetCommit",
  offsetCommitV8,
  offsetCommitV6,
);
export const offsetFetch = request(
  "OffsetFetch",
  offsetFetchV7,
  offsetFetchV5,
);
export const describeGroups = request(
  "DescribeGroups",
  describeGroupsV5,
  describeGroupsV4,
);
export const describeConfigs = request(
  "DescribeConfigs",
  describeConfigsV4,
  describeConfigsV2,
);
export const createTopics = request(
  "CreateTopics",
  createTopicsV7,
  createTopicsV4,
);

/** The library gives all versions of a request the same arguments, and the same form of answer. */
function request<Args extends unknown[], Answer>(
  name: string,
  newest: { readonly api: API<Args, Answer> },
  ...older: readonly { readonly api: unknown }[]
): (connection: BrokerConnection, ...args: Args) => Promise<Answer> {
  const apis = [newest, ...older].map(({ api }) => api as typeof newest.api);
  return async (connection, ...args) =>
    await withErrorCodes(
      connection.send(connection.choose({ name, apis }), ...args),
    );
}
