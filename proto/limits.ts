/**
 * The limits of `proto/`. Each name contains the unit, and each comment says what happens at the
 * limit. If users can set a limit, this is the default of the option.
 */

/** Longest pause that a peer may request. A longer one is shortened to this. */
export const retryDelayMsMax = 60_000;

/** Records in one view. More are refused, as empty records cost more in memory than on the wire. */
export const viewRecordsMax = 1_000_000;

/** Requested keys of metadata whose bytes are kept. One more removes them all. */
export const encodedKeysMax = 64;
/** A longer key is encoded again after each other key. */
export const encodedKeyBytesMax = 256;
