/** The bounds of a recovery. */

/** Time for another member to say whether it has a leader. */
export const memberAnswerMs = 3_000;
/** Election timeouts for which a member's address must be silent before its directory runs at another one. */
export const moveElections = 20;
