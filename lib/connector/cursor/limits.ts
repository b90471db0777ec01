/** The limits of `lib/connector/cursor/`. Each comment says what happens at the limit. */

/** Pause between two saves of a cursor. After a crash, the records of this time are repeated. */
export const cursorSaveMs = 200;
/** Time for the cluster to store a cursor. Then the read waits for that, so that a fault repeats no more records. */
export const cursorSaveWaitMs = 1_000;
/** Saves of all cursors in a thread. With many busy partitions, the pauses get longer. */
export const cursorSavesPerSecond = 500;
/** Sequence numbers that a read with cursors reserves. When they are used, a new read starts. */
export const cursorNumbers = 1_000_000_000n;
/** Records after the oldest unsettled one of a read with cursors. At this number the read waits. */
export const cursorLagRecordsMax = 100_000;
