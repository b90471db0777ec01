/** The limits of `lib/connectors/shared/sink/`. Each comment says what happens at the limit. */

/** Retries of a whole batch after a timeout or an unknown fault. Then the stage halves the batch. */
export const unchangedRetriesMax = 2;
