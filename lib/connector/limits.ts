/**
 * The limits of `lib/connector/`. Each name contains the unit, and each comment says what happens
 * at the limit. If users can set a limit, this is the default of the option.
 */

/** Upper bound for the records that a connector processes at the same time. */
export const recordsAtOnceMax = 10_000;

/**
 * The share of a stage's timeout that a write to Kafka or PostgreSQL may take. Then the server counts
 * as unavailable. If the stage timed out first, the router could blame the records.
 */
export const sessionTimeoutShare = 0.8;
/** Time for PostgreSQL to accept a connection. Then it counts as unavailable. */
export const postgresConnectTimeoutMs = 5_000;
/** Time for PostgreSQL to describe tables, or to create or drop a slot. Then the step fails. */
export const postgresSetupTimeoutMs = 20_000;
