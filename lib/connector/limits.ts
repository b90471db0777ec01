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

/** Records from which `peek` finds the types. It reads no further ones. */
export const peekRecordsMax = 1_000;
