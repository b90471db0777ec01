/** The lanes of the queue. Tests wait a lot, so two cores need more than two jobs to stay busy. */
export const laneCount = 3;
/** The time of one job. Then it is killed, and fails. */
export const jobSecondsMax = 600;

/**
 * The budgets, as time of the whole queue by the costs in the list. A machine that takes 1.3 times as long
 * still stays within two minutes and four hours. The gate stays within half an hour on a machine that takes
 * 1.65 times as long. `jobs_test.ts` checks the budgets.
 */
export const quickSecondsMax = 80;
export const gateSecondsMax = 1_080;
export const longSecondsMax = 180 * 60;
/** The groups of jobs that take turns in the gate. */
export const turnCount = 8;
