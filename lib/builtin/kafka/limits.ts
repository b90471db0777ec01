/** The limits of the connector `kafka`. Each comment says what happens at the limit. */

/** Time for a Kafka broker to accept a connection. Then the next broker is tried. */
export const kafkaConnectTimeoutMs = 5_000;
/** Time for a Kafka broker to answer a request, beyond the wait that the request allows. Then the connection is closed. */
export const kafkaRequestTimeoutMs = 10_000;
/** Silence after which TCP probes a connection to Kafka, so that firewalls keep it. Without TLS, a new one takes the next request. */
export const kafkaKeepAliveMs = 60_000;
/** Time that a broker holds a fetch of idle partitions, and of the others. Then the next one starts. */
export const kafkaLongPollMs = 2_000;
export const kafkaShortPollMs = 20;
/** Time that a broker gets to read a backlog, as from tiered storage. Then the next fetch starts. */
export const kafkaBacklogPollMs = 5_000;
/** Fetches in a row that bring nothing of a backlog. Then the read fails, and starts again. */
export const kafkaEmptyFetchesMax = 4;
/** Bytes of messages at which the broker ends that time early. */
export const kafkaCollectedBytes = 512 * 1024;
/** Partitions of a fetch that waits for that time at the broker, which checks all at each write. With more, the source waits. */
export const kafkaCollectingPartitionsMax = 64;
/** Time without messages after which a partition counts as idle while others are busy. */
export const kafkaIdleMs = 1_000;
/** Least time between two fetches of a connection. It grows with their partitions, as the work does. */
export const kafkaPollMsPerPartition = 0.02;
/** A partition that gets messages twice in this time, for each of its broker's partitions, is busy. */
export const kafkaBusyMsPerPartition = 0.5;
/** Pause between two fetches after which a read of a topic without an id checks that it is the same topic. */
export const kafkaUnwatchedMs = 500;
/** Least time between two requests of a source for leaders or offsets. Questions wait for the next. */
export const kafkaLookupMs = 200;
/** Stored bytes of one fetch from all brokers, and from one partition. A larger batch comes alone. */
export const kafkaFetchBytes = 2 * 1024 * 1024;
export const kafkaPartitionFetchBytes = 1024 * 1024;
/** Bytes that a source has fetched and not decoded. Above them, no fetch starts. */
export const kafkaFetchedBytesMax = 4 * 1024 * 1024;
/** Bytes that a source has decoded and not sent. Above them, its partitions wait in turn. */
export const kafkaDecodedBytesMax = 2 * 1024 * 1024;
/** Records and bytes of one event of a read. More go into the next event. With their ids they fit one batch. */
export const kafkaEventRecords = 2_000;
export const kafkaEventBytes = 896 * 1024;
/** Headers of a message whose names are compared as bytes, to find a repeated one. With more, all are decoded. */
export const kafkaComparedHeadersMax = 16;
/** Topics that the patterns of a source may match. The cursor of a partition has an entry for each. */
export const kafkaPatternTopicsMax = 1_000;
/** Least time between two listings of all topics, for each partition of the cluster. */
export const kafkaListingMsPerPartition = 1;
/** Pause before a source with patterns reads a topic again after an error. */
export const kafkaTopicRetryMs = 1_000;
/** Time between two commits of a source to its group, and the time for the last commit when it stops. */
export const kafkaCommitMs = 1_000;
export const kafkaLastCommitMs = 1_000;
/** Age at which a source commits an offset again. Kafka forgets it after 7 days by default. */
export const kafkaCommitAgeMs = 600_000;
/** The part of a login's session after which a new connection takes the requests. */
export const kafkaSessionShare = 0.8;
/** Age of the list of partitions that a sink uses. Then the next write asks for a new list. */
export const kafkaTopicAgeMs = 3_000;
/** Age of a message from which a sink asks for the retention of its topic. */
export const kafkaFreshMs = 60_000;
/** Bytes of a connection's buffer for answers. A larger answer borrows memory. */
export const kafkaReadBytes = 32 * 1024;
/** Least iterations of SCRAM. If a broker asks for fewer, the login fails. */
export const kafkaScramRoundsMin = 4_096;
/** Memory that is kept for the next batch, request or answer. More is freed. */
export const kafkaSpareBytesMax = 4 * 1024 * 1024;
/** Times in a row that a broker closes the connection at a request. Then the batch is halved. */
export const kafkaCutsMax = 3;
/** Pause before the sink sends messages again that a broker has not confirmed. */
export const kafkaRetryMs = 200;
/** Bytes of a request with messages, before compression. Event Hubs allows 1,046,528. A larger message goes alone. */
export const kafkaRequestBytes = 1_000_000;
/** The part of a sink's write that a broker gets to store messages. Then it answers that it has not. */
export const kafkaProduceShare = 0.9;
/** Least time that a broker gets to store the messages of a mirror. Then they are sent again. */
export const kafkaMirrorWaitMs = 30_000;
/** Time without an answer to messages after which the other brokers are asked for a new leader. If there is one, it gets the messages. */
export const kafkaLeaderCheckMs = 2_000;
/** Time for which a sink remembers unconfirmed messages of a failed write. After it, their retry can repeat them. */
export const kafkaDoubtAgeMs = 3_600_000;
/** Time for which a request is repeated while the controller or a coordinator is not ready. Then the stage waits. */
export const kafkaPatienceMs = 5_000;
/** Bytes of a mirror's messages that wait for Kafka, or that it has read back. Then it sends or drops them. */
export const kafkaMirrorHeldBytesMax = 8 * 1024 * 1024;
/** Bytes of old keys that a mirror holds while it reads a partition. With more, it reads it several times. */
export const kafkaMirrorKeyBytesMax = 32 * 1024 * 1024;
/** Topics whose schemas a mirror registers at the same time. Further topics take the next step. */
export const kafkaMirrorSchemasAtOnce = 16;
/** Age at which a mirror renews its producer. Kafka forgets an unused transactional id after 7 days. */
export const kafkaMirrorProducerAgeMs = 3_600_000;
/** The longest wait that a broker can ask for because of a quota. Then the next request starts. */
export const kafkaThrottleMsMax = 600_000;
/** Such a wait from which a stage logs one warning. */
export const kafkaThrottleWarningMs = 1_000;
/** Ends of leader epochs that a source remembers for all its partitions. Then it forgets the oldest. */
export const kafkaEpochEndsMax = 20_000;
/** Age of a topic's `cleanup.policy` as a sink knows it. Then the next write asks again. */
export const kafkaPolicyAgeMs = 600_000;

/** The names of a topic's computed fields that a mirror remembers. Further fields are written, but not remembered. */
export const kafkaMirrorFieldsBytesMax = 16 * 1024;
/** Time for which a sink trusts the retention of a topic. Then the next old message makes it ask again. */
export const kafkaRetentionAgeMs = 60_000;
