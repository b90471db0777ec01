/** The limits of the connector `sqlite`. Each comment says what happens at the limit. */

/** Time for which a SQLite file may be locked, and the pause between two attempts. Then records wait. */
export const sqliteLockWaitMs = 2_000;
export const sqliteLockPollMs = 5;
