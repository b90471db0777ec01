/** The limits of `lib/once/`. Each comment says what happens at the limit. */

/** Time between the looks of `once` at its progress and its troubles. */
export const onceLookMs = 100;
/** A shorter run does not name the stage that limits it. */
export const limitNoteMs = 10_000;
/** The same while `once` waits for a source to open, or for the last batch of a stage. */
export const onceQuickLookMs = 5;
/** `once` gives up after this time without progress, if a stage needs a repair. */
export const lastingTroubleMs = 1_000;
/** Unless `--wait` is given, `once` gives up at a record that has failed for this time. */
export const blockedWaitMs = 10_000;
/** Pause before `once` asks a server that was away again whether its target has data. */
export const targetQuestionPauseMs = 500;
/** `once` shows this much of the payload of a blocked record. */
export const shownPayloadBytes = 300;
/**
 * With a data directory, a stage waits when it is this much work ahead of a slower stage, unless that stage needs more
 * records for its next calls. A kill repeats that work.
 */
export const workAheadMs = 3_000;
/** Work after which the pace of a stage or of a run counts as known. */
export const paceKnownMs = 1_000;
/** After a signal, a stage with more work than this finishes only its calls in flight. */
export const stopBacklogMs = 7_000;
/** Time between two commits of the offsets of a source with an address. A kill repeats the records of this time. */
export const onceCommitMs = 1_000;
/** The time left follows from the pace of at most this time. */
export const paceWindowMs = 300_000;
/** Silence after which a stream that has brought new records is replaced by the next one. */
export const quietStreamMs = 1_000;
/** A stream without new records may be silent for the time of `--wait`, and at least this long. */
export const silentStreamMsMin = 5_000;
