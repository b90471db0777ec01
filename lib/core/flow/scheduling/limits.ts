/** Time that a call should take. A crash or a cut call then loses little work. */
export const callGoalMs = 1_000;
/** Calls that must pass before a replica gets more work again than it could do in time. */
export const passesAfterCut = 256;
