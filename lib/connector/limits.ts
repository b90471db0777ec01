/**
 * The limits that several folders of `lib/connector/` share. Each name contains the unit, and each
 * comment says what happens at the limit. If users can set a limit, this is the default of the option.
 */

/** Names of fields without a column that a sink remembers. Further names get no warning. */
export const warnedNamesMax = 1_000;
/** The length of such a name. A longer name is cut in the warning. */
export const warnedNameCharsMax = 200;
/** Time to load or save a cursor. After it the attempt fails. */
export const cursorTimeoutMs = 5_000;
/** Time that a write waits until the cluster has stored the key of its target. Then the write goes on. */
export const targetKeyWaitMs = 250;

/** Records from which `peek` finds the types. It reads no further ones. */
export const peekRecordsMax = 1_000;
/** Bytes of payloads after which `peek` reads no further record. */
export const peekBytesMax = 16 * 1024 * 1024;
/** Bytes that a source with a port may hold, even if other sources have all the room. Above them, senders must try again. */
export const backlogFreeBytes = 256 * 1024;
/** Single larger requests of idle sources may exceed the bound of all ports by this share. */
export const backlogReserveShare = 0.5;
