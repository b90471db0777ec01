/** The limits of the connector `jetstream`. Each comment says what happens at the limit. */

/** What the stream stores with each message, at most. */
export const bufferSubjectBytes = 1024;
