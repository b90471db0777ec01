/** The lanes of the queue. Tests wait a lot, so two cores need more than two jobs to stay busy. */
export const laneCount = 3;
/** The time of one job, or twice its listed time if that is more. Then it is killed, and fails. */
export const jobSecondsMax = 600;
/** The groups of jobs that take turns in the gate. More groups make the gate shorter. */
export const turnCount = 11;
