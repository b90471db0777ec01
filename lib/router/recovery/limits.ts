/** The bounds of a recovery. */

/** How far a recovery raises the log index, the term and the number of commands. */
export const lostCommandsMax = 1_000_000_000;
/** A recovery skips the sequence numbers of this many reads of each partition. */
export const lostReadsMax = 1_000n;
/** A recovery skips at least this many node ids. After three members, the next id is 1001. */
export const lostNodeIdsMax = 500;
/** Time for another member to say whether it has a leader. */
export const memberAnswerMs = 3_000;
/** Time between a router's looks for an order. */
export const orderPollMs = 1_000;
/** Time between the command's looks for the answer. */
export const answerPollMs = 100;
/** Time in which a router must take an order. It ignores an older one. */
export const orderLastsMs = 10_000;
/** Time for a router to answer. At its start, it first verifies its files. */
export const answerWaitMs = 60_000;
/** Time between a leader's looks for a second cluster. */
export const probeMs = 3_000;
/** Time after the last refusal at which the alert of another history ends. It outlasts a slow look. */
export const otherHistoryLastsMs = 10_000;
/** Findings that the alert lists. */
export const otherHistoriesMax = 16;
/** States that a data directory keeps aside. The oldest one is deleted first. */
export const asidesMax = 3;
/** Time between attempts to store the gaps of a lost history. */
export const lossReportAgainMs = 3_000;
/** Election timeouts for which a member's address must be silent before its directory runs at another one. */
export const moveElections = 20;
/** A running router renews its file "last-run" this often. */
export const lastRunRenewMs = 60_000;
/** A directory whose router has crashed longer ago may be a snapshot. */
export const crashedMsMax = 10 * 60_000;
