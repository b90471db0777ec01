/** The limits of `journal`. Each comment says what happens at the limit. */

/** Entries in one answer. The source asks again for the rest. */
export const journalPageEntries = 1_000;
/** After an empty answer, the source waits this long before it asks again. */
export const journalIdleMs = 50;
