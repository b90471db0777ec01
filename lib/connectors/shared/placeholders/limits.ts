/** The limits of `lib/connectors/shared/placeholders/`. Each comment says what happens at the limit. */

/** The tables that one stage keeps open if they share their connections, so that each needs only its description. */
export const sharingTargetsMax = 1_000;
/** Characters of a value in a name. A longer value makes a dead letter. */
export const nameValueCharsMax = 1_024;
