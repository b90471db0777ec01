/** The limits of `lib/sdk/cursors/`. Each comment says what happens at the limit. */

/** Time to load or save a cursor. After it the attempt fails. */
export const cursorTimeoutMs = 5_000;
/** Pause between two saves of a cursor. After a crash, the records of this time are repeated. */
export const cursorSaveMs = 200;
/** Time for further saves of a read's last cursor. Then the next read can repeat records. */
export const lastCursorMs = 30_000;
/** Sequence numbers that a read with cursors reserves. When they are used, a new read starts. */
export const cursorNumbers = 1_000_000_000n;
