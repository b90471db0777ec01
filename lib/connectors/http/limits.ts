/** The limits of the connector `http`. Each comment says what happens at the limit. */

/** Default and largest distance between a signed time and the clock. Then a request gets status 401. */
export const signatureAgeMs = 5 * 60_000;
export const signatureAgeMsMax = 24 * 60 * 60_000;
/** Requests without an answer whose keys a sink remembers. Then a 409 to the oldest of them makes a dead letter. */
export const unansweredKeysMax = 10_000;
