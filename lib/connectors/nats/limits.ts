/** The limits of the connector `nats`. Each comment says what happens at the limit. */

/** Time to connect to a NATS server, and for its answer to a request. Then records wait. */
export const natsConnectMs = 3_000;
export const natsRequestMs = 10_000;
/** Characters of a subject. A longer one is refused, as the server could close the connection. */
export const natsSubjectCharsMax = 1_000;
