/** The limits of `lib/connectors/shared/source/`. Each comment says what happens at the limit. */

/** Time between the batches of a log whose messages keep coming. A source that is behind does not wait. */
export const collectMessagesMs = 100;
/** If a thread has this many busy sources, they send together. With three times as many, they wait up to this time. */
export const crowdSourcesMin = 5;
export const crowdPaceMsMax = 200;
