/** The limits of the connector `nats`. Each comment says what happens at the limit. */

/** Time to connect to a NATS server, and for its answer to a request. Then records wait. */
export const natsConnectMs = 3_000;
export const natsRequestMs = 10_000;
/** Time for the answer to a request that tests a right. Without a refusal, the login has the right. */
export const natsProbeMs = 1_000;
/** Messages, bytes and time of one pull from a stream. The next pull waits until all are taken. */
export const natsPullMessages = 1_000;
export const natsPullBytes = 1024 * 1024;
export const natsPullMs = 1_000;
/** Time without a pull after which NATS removes a consumer. Its reader then starts again. */
export const natsConsumerIdleMs = 15 * 60_000;
/** Characters of a subject. A longer one is refused, as the server could close the connection. */
export const natsSubjectCharsMax = 1_000;
/** Time after which NATS removes a consumer that only counts, if the source could not delete it. */
export const natsCounterIdleMs = 1_000;
