/** The limits of the connector `kafka`. Each comment says what happens at the limit. */

/** Time for a Kafka broker to answer a request, beyond the wait that the request allows. Then the connection is closed. */
export const kafkaRequestTimeoutMs = 10_000;
/** Silence after which TCP probes a connection to Kafka, so that firewalls keep it. Without TLS, a new one takes the next request. */
export const kafkaKeepAliveMs = 60_000;
/** Time that a broker gets to read a backlog, as from tiered storage. Then the next fetch starts. */
export const kafkaBacklogPollMs = 5_000;
/** Fetches in a row that bring nothing of a backlog. Then the read fails, and starts again. */
export const kafkaEmptyFetchesMax = 4;
/** Stored bytes of one fetch from all brokers, and from one partition. A larger batch comes alone. */
export const kafkaFetchBytes = 2 * 1024 * 1024;
export const kafkaPartitionFetchBytes = 1024 * 1024;
/** Topics that the patterns of a source may match. The cursor of a partition has an entry for each. */
export const kafkaPatternTopicsMax = 1_000;
/** Memory that is kept for the next batch, request or answer. More is freed. */
export const kafkaSpareBytesMax = 4 * 1024 * 1024;
/** Pause before the sink sends messages again that a broker has not confirmed. */
export const kafkaRetryMs = 200;
/** Bytes of a request with messages, before compression. Event Hubs allows 1,046,528. A larger message goes alone. */
export const kafkaRequestBytes = 1_000_000;
/** Bytes of a mirror's messages that wait for Kafka, or that it has read back. Then it sends or drops them. */
export const kafkaMirrorHeldBytesMax = 8 * 1024 * 1024;
/** Bytes of old keys that a mirror holds while it reads a partition. With more, it reads it several times. */
export const kafkaMirrorKeyBytesMax = 32 * 1024 * 1024;
