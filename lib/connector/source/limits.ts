/** The limits of `lib/connector/source/`. Each comment says what happens at the limit. */

/** Ends of its server's data that a lagging source remembers with their times. With more, it forgets half. */
export const lagSamplesMax = 1_000;
/** Time between the batches of a source whose messages keep coming. A source that is behind does not wait. */
export const collectMs = 30;
/** Batches that a source sends at once after a quiet time. Then it keeps its pace. */
export const paceBurstBatches = 8;
/** Rests in a row that collect no second record. Then the source does not rest for this time. */
export const paceUselessRestsMax = 4;
export const paceOffMs = 3_000;
/** If a thread has this many busy sources, they send together. With three times as many, they wait up to this time. */
export const crowdSourcesMin = 5;
export const crowdPaceMsMax = 200;
/** Pause between two looks of a source that its pipeline holds back. If its query blocks another session, it ends the query. */
export const heldLookMs = 2_000;
/** Time for which a pipeline takes and settles nothing. Then its source leaves a slot, a binlog, or a query with `cursor`. */
export const blockedMs = 15_000;
