/**
 * The requests without messages, each in the newest version that the broker takes. Kafka 2.4 and Azure
 * Event Hubs have the oldest versions here. An answer with error codes is returned, and not thrown.
 */
import type { BrokerConnection } from "./broker_connection.ts";
import { kafkaRequestTimeoutMs } from "./limits.ts";
import { noTopicId, type Versions, versionsOf } from "./wire/fields.ts";
import {
  bytes,
  fixed,
  flag,
  int16,
  int32,
  int64,
  int8,
  type Layout,
  list,
  nullable,
  struct,
  structs,
  text,
  uuid,
  within,
} from "./wire/layout.ts";

export const notAReplica = -1;
export const readCommitted = 1;
/** The times for which `listOffsets` gives the ends of a partition. */
export const offsetTime = { earliest: -2n, latest: -1n } as const;
const topicResource = 2;
const throttleTimeMs = int32, errorCode = int16, partitionIndex = int32;

export const saslHandshake = request(
  versionsOf("SaslHandshake", 17, [1], Infinity),
  text,
  struct({ errorCode, mechanisms: list(text) }),
);

export const saslAuthenticate = request(
  versionsOf("SaslAuthenticate", 36, [2, 1, 0], 2),
  struct({ bytes }),
  struct({
    errorCode,
    errorMessage: text,
    bytes,
    sessionMs: within([1], int64, 0n),
  }),
);

const metadataVersions = versionsOf("Metadata", 3, [12, 10, 8, 7, 5], 9);
/** The first version that finds a topic by its id. */
export const metadataById = metadataVersions.apis[0]!;
const anyMetadata = request(
  metadataVersions,
  struct({
    topics: nullable(
      structs({ topicId: within([10], uuid), name: nullable(text) }),
    ),
    createsTopics: fixed(flag, false),
    withClusterRights: within([8, 10], fixed(flag, false)),
    withRights: within([8], flag),
  }),
  struct({
    throttleTimeMs,
    brokers: structs({ nodeId: int32, host: text, port: int32, rack: text }),
    clusterId: text,
    controllerId: int32,
    topics: structs({
      errorCode,
      name: text,
      topicId: within([10], uuid, noTopicId),
      isInternal: flag,
      partitions: structs({
        errorCode,
        partitionIndex,
        leaderId: int32,
        leaderEpoch: within([7], int32, -1),
        replicaNodes: list(int32),
        inSyncNodes: list(int32),
        offlineNodes: list(int32),
      }),
      rights: within([8], int32, 0),
    }),
    clusterRights: within([8, 10], int32),
  }),
);

export type Metadata = Awaited<ReturnType<typeof anyMetadata>>;

/** With null, it describes all topics. */
export async function metadata(
  connection: BrokerConnection,
  asked: readonly (string | { readonly topicId: string })[] | null,
  withRights = false,
): Promise<Metadata> {
  const topics = asked &&
    asked.map((each) =>
      typeof each === "string"
        ? { topicId: noTopicId, name: each }
        : { ...each, name: null }
    );
  const answer = await anyMetadata(connection, { topics, withRights });
  // A broker that has just started lists no broker, and says of each topic that it does not exist.
  if (answer.brokers.length > 0) return answer;
  throw new Error("the broker does not know its cluster yet");
}

export const listOffsets = request(
  versionsOf("ListOffsets", 2, [7, 4], 6),
  struct({
    replicaId: fixed(int32, notAReplica),
    isolation: fixed(int8, readCommitted),
    topics: topicsOf({ currentLeaderEpoch: int32, timestamp: int64 }),
  }),
  struct({
    throttleTimeMs,
    topics: topicsOf({
      errorCode,
      timestamp: int64,
      offset: int64,
      leaderEpoch: int32,
    }),
  }),
);

export const initProducerId = request(
  versionsOf("InitProducerId", 22, [4, 1], 2),
  struct({
    transactionalId: nullable(text),
    timeoutMs: int32,
    producerId: within([3], fixed(int64, -1n)),
    producerEpoch: within([3], fixed(int16, -1)),
  }),
  struct({
    throttleTimeMs,
    errorCode,
    producerId: int64,
    producerEpoch: int16,
  }),
);

const node = { nodeId: int32, host: text, port: int32 };
const findCoordinators = request(
  versionsOf("FindCoordinator", 10, [4, 2], 3),
  struct({
    key: within([0, 2], text),
    keyType: int8,
    keys: within([4], list(text)),
  }),
  struct({
    throttleTimeMs,
    one: within([0, 2], struct({ errorCode, errorMessage: text, ...node })),
    all: within(
      [4],
      structs({ key: text, ...node, errorCode, errorMessage: text }),
      [],
    ),
  }),
);

export async function findCoordinator(
  connection: BrokerConnection,
  keyType: number,
  key: string,
): Promise<{ errorCode: number; host: string; port: number }> {
  const asked = { key, keyType, keys: [key] };
  const { one, all } = await findCoordinators(connection, asked);
  return all[0] ?? one;
}

/** For a client that is no member of the group. */
export const offsetCommit = request(
  versionsOf("OffsetCommit", 8, [8, 6], 8),
  struct({
    group: text,
    generation: fixed(int32, -1),
    memberId: fixed(text, ""),
    instanceId: within([7], fixed(nullable(text), null)),
    topics: topicsOf({
      committedOffset: int64,
      committedLeaderEpoch: int32,
      committedMetadata: text,
    }),
  }),
  struct({ throttleTimeMs, topics: topicsOf({ errorCode }) }),
);

export const offsetFetch = request(
  versionsOf("OffsetFetch", 9, [7, 5], 6),
  struct({
    group: text,
    topics: structs({ name: text, partitionIndexes: list(int32) }),
    requiresStable: within([7], fixed(flag, false)),
  }),
  struct({
    throttleTimeMs,
    topics: topicsOf({
      committedOffset: int64,
      committedLeaderEpoch: int32,
      metadata: text,
      errorCode,
    }),
    errorCode,
  }),
);

export const describeGroups = request(
  versionsOf("DescribeGroups", 15, [5, 4], 5),
  struct({ groups: list(text), withRights: fixed(flag, true) }),
  struct({
    throttleTimeMs,
    groups: structs({
      errorCode,
      group: text,
      state: text,
      protocolType: text,
      protocol: text,
      members: structs({
        memberId: text,
        instanceId: text,
        clientId: text,
        clientHost: text,
        metadata: bytes,
        assignment: bytes,
      }),
      rights: int32,
    }),
  }),
);

const setting = { name: text, value: text };
const origin = { isReadOnly: flag, source: int8, isSensitive: flag };

export const describeConfigs = request(
  versionsOf("DescribeConfigs", 32, [4, 2], 4),
  struct({
    topics: structs({
      type: fixed(int8, topicResource),
      name: text,
      keys: list(text),
    }),
    withSynonyms: fixed(flag, false),
    withDocumentation: within([3], fixed(flag, false)),
  }),
  struct({
    throttleTimeMs,
    results: structs({
      errorCode,
      errorMessage: text,
      type: int8,
      name: text,
      configs: structs({
        ...setting,
        ...origin,
        synonyms: structs({ ...setting, source: int8 }),
        type: within([3], int8),
        documentation: within([3], text),
      }),
    }),
  }),
);

/** The topics get the broker's numbers of partitions and replicas. */
export const createTopics = request(
  versionsOf("CreateTopics", 19, [7, 4], 5),
  struct({
    topics: structs({
      name: text,
      partitions: fixed(int32, -1),
      replicas: fixed(int16, -1),
      assignments: fixed(structs({}), []),
      configs: structs(setting),
    }),
    timeoutMs: fixed(int32, kafkaRequestTimeoutMs),
    isTrial: flag,
  }),
  struct({
    throttleTimeMs,
    topics: structs({
      name: text,
      topicId: within([7], uuid),
      errorCode,
      errorMessage: text,
      partitions: within([5], int32),
      replicas: within([5], int16),
      configs: within([5], structs({ ...setting, ...origin })),
    }),
  }),
  kafkaRequestTimeoutMs,
);

function topicsOf<Fields extends Record<string, Layout<unknown>>>(
  fields: Fields,
) {
  return structs({
    name: text,
    partitions: structs({ partitionIndex, ...fields }),
  });
}

function request<Question, Answer extends object>(
  versions: Versions,
  question: Layout<Question>,
  answer: Layout<Answer>,
  waitMs = 0,
): (connection: BrokerConnection, asked: Question) => Promise<Answer> {
  return async (connection, asked) => {
    const out = connection.begin(connection.choose(versions));
    question.write(out, asked);
    return await connection.send(out, answer.read, waitMs);
  };
}
