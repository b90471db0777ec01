/**
 * The limits that several folders of `lib/connectors/shared/` share. Each name contains the unit, and each
 * comment says what happens at the limit. If users can set a limit, this is the default of the option.
 */

/** Names of fields without a column that a sink remembers. Further names get no warning. */
export const warnedNamesMax = 1_000;
/** The length of such a name. A longer name is cut in the warning. */
export const warnedNameCharsMax = 200;

/** Records from which `peek` finds the types. It reads no further ones. */
export const peekRecordsMax = 1_000;
