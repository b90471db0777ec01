/**
 * The limits of `lib/base/`. Each name contains the unit, and each comment says what happens at the
 * limit. If users can set a limit, this is the default of the option.
 */

/**
 * Longest time of a timer, in whole seconds, because gRPC rounds long deadlines up. Options refuse
 * longer times.
 */
export const timeoutMsMax = 2_147_483_000;

/** Default number of attempts of a retry policy. */
export const retryAttempts = 4;
/** First and longest pause between retries. */
export const retryBackoffMs = 100;
export const retryBackoffMsMax = 5_000;
/** Factor between the pauses of retries. */
export const retryMultiplier = 2;

/** Smaller messages get new memory, which costs less than reusing it. */
export const pooledBytesMin = 16 * 1024;
/** A buffer that is too large for the pool has this share of room for the next message, and is freed after this time without one. */
export const spareSlackShare = 1 / 16;
export const spareKeptMs = 400;

/** After that, a run with so much memory trims its heap sooner, and buffers of `mallocDirectBytes` return to the system as they are freed. */
export const onceFrugalBytes = 232 * 1024 * 1024;
export const mallocDirectBytes = 900_000;

/** Periodic work runs at multiples of this time, so an idle thread wakes no more often. */
export const beatMs = 200;

/** A port that has failed to accept a connection tries again this often. */
export const portLookMs = 1_000;
