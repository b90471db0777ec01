/** The error codes that brokers give to the requests of this connector, and the errors of a connection. */

/** The same request can succeed later. */
const passing = {
  CORRUPT_MESSAGE: [2, "The broker finds a message damaged"],
  UNKNOWN_TOPIC_OR_PARTITION: [3, "The broker lacks the partition"],
  LEADER_NOT_AVAILABLE: [5, "The partition has no leader"],
  NOT_LEADER_OR_FOLLOWER: [6, "The partition has another leader"],
  REQUEST_TIMED_OUT: [7, "The request timed out at the broker"],
  REPLICA_NOT_AVAILABLE: [9, "A replica is not available"],
  NETWORK_EXCEPTION: [13, "The broker has lost a connection"],
  COORDINATOR_LOAD_IN_PROGRESS: [14, "The coordinator is starting"],
  COORDINATOR_NOT_AVAILABLE: [15, "There is no coordinator"],
  NOT_COORDINATOR: [16, "Another broker is the coordinator"],
  NOT_ENOUGH_REPLICAS: [19, "Too few replicas are in sync"],
  NOT_ENOUGH_REPLICAS_AFTER_APPEND: [20, "Too few replicas are in sync"],
  NOT_CONTROLLER: [41, "Another broker is the controller"],
  CONCURRENT_TRANSACTIONS: [51, "An earlier transaction is ending"],
  KAFKA_STORAGE_ERROR: [56, "The disk of the broker has failed"],
  LISTENER_NOT_FOUND: [72, "The leader lacks this listener"],
  FENCED_LEADER_EPOCH: [74, "The partition has a newer leader"],
  UNKNOWN_LEADER_EPOCH: [75, "The broker does not know the new leader"],
  OFFSET_NOT_AVAILABLE: [78, "The new leader has not caught up"],
  UNSTABLE_OFFSET_COMMIT: [88, "A transaction holds the offset"],
  THROTTLING_QUOTA_EXCEEDED: [89, "A quota is used up"],
  UNKNOWN_TOPIC_ID: [100, "The broker has no topic with this id"],
  INCONSISTENT_TOPIC_ID: [103, "The topic has another id"],
} as const;

const known = {
  ...passing,
  UNKNOWN_SERVER_ERROR: [-1, "The broker has failed; its log has the reason"],
  OFFSET_OUT_OF_RANGE: [1, "The partition lacks the offset"],
  BROKER_NOT_AVAILABLE: [8, "The broker is not available"],
  MESSAGE_TOO_LARGE: [10, "The message is larger than the topic allows"],
  OFFSET_METADATA_TOO_LARGE: [12, "The text of the offset is too long"],
  INVALID_TOPIC_EXCEPTION: [17, "The topic is invalid"],
  RECORD_LIST_TOO_LARGE: [18, "The batch is larger than a segment"],
  ILLEGAL_GENERATION: [22, "The group has another generation"],
  INVALID_GROUP_ID: [24, "The name of the group is invalid"],
  UNKNOWN_MEMBER_ID: [25, "The client is no member of the group"],
  REBALANCE_IN_PROGRESS: [27, "The group is rebalancing"],
  INVALID_COMMIT_OFFSET_SIZE: [28, "The commit is too large"],
  TOPIC_AUTHORIZATION_FAILED: [29, "Topic authorization failed"],
  GROUP_AUTHORIZATION_FAILED: [30, "Group authorization failed"],
  CLUSTER_AUTHORIZATION_FAILED: [31, "Cluster authorization failed"],
  INVALID_TIMESTAMP: [32, "The topic does not allow this timestamp"],
  UNSUPPORTED_SASL_MECHANISM: [33, "The broker lacks the mechanism"],
  ILLEGAL_SASL_STATE: [34, "The broker expects no login here"],
  UNSUPPORTED_VERSION: [35, "The broker lacks this version of the request"],
  TOPIC_ALREADY_EXISTS: [36, "The topic exists"],
  INVALID_PARTITIONS: [37, "The number of partitions is invalid"],
  INVALID_REPLICATION_FACTOR: [38, "The number of replicas is invalid"],
  INVALID_CONFIG: [40, "A setting is invalid"],
  INVALID_REQUEST: [42, "The broker finds the request invalid"],
  UNSUPPORTED_FOR_MESSAGE_FORMAT: [43, "The topic's format is too old"],
  POLICY_VIOLATION: [44, "A policy of the broker forbids the request"],
  OUT_OF_ORDER_SEQUENCE_NUMBER: [45, "The broker misses an earlier batch"],
  DUPLICATE_SEQUENCE_NUMBER: [46, "The broker has seen this batch"],
  INVALID_PRODUCER_EPOCH: [47, "A newer producer has the same id"],
  INVALID_TXN_STATE: [48, "The transaction is in another state"],
  INVALID_PRODUCER_ID_MAPPING: [49, "The id belongs to another producer"],
  INVALID_TRANSACTION_TIMEOUT: [50, "The timeout is too long"],
  TRANSACTIONAL_ID_AUTHORIZATION_FAILED: [53, "Authorization failed"],
  SASL_AUTHENTICATION_FAILED: [58, "The broker refuses the login"],
  UNKNOWN_PRODUCER_ID: [59, "The broker has forgotten the producer"],
  GROUP_ID_NOT_FOUND: [69, "The group does not exist"],
  UNSUPPORTED_COMPRESSION_TYPE: [76, "The broker lacks the compression"],
  INVALID_RECORD: [87, "The broker finds a message invalid"],
  PRODUCER_FENCED: [90, "A newer producer has the same id"],
  STALE_MEMBER_EPOCH: [113, "The group has another epoch"],
} as const;

type ErrorId = keyof typeof known;

const ids = new Map<number, ErrorId>(
  Object.entries(known).map(([id, [code]]) => [code, id as ErrorId]),
);

export function codeOf(id: ErrorId): number {
  return known[id][0];
}

export class ProtocolError extends Error {
  readonly errorCode: number;
  readonly apiId: ErrorId | `code ${string}`;
  readonly canRetry: boolean;

  /** `words` are those of the broker. */
  constructor(code: number | ErrorId, words = "") {
    const id = typeof code === "number" ? ids.get(code) : code;
    super(words || (id ? known[id][1] : "The broker refuses the request"));
    this.errorCode = typeof code === "number" ? code : codeOf(code);
    this.apiId = id ?? `code ${code}`;
    this.canRetry = this.apiId in passing;
  }
}

/** Throws the error of an answer. */
export function succeeded<
  Answer extends { errorCode: number; errorMessage?: string },
>(answer: Answer): Answer {
  if (answer.errorCode === 0) return answer;
  throw new ProtocolError(answer.errorCode, answer.errorMessage);
}

/** A request got no answer. */
export class Silence extends Error {
  constructor(readonly how: "closed" | "late", readonly requestBytes: number) {
    super(how === "late" ? "Request timed out" : "Connection closed");
  }
}

/** The options of the stage do not fit the broker. */
export class WrongSetup extends Error {}
