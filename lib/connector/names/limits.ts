/** The limits of `lib/connector/names/`. Each comment says what happens at the limit. */

/** The tables, files or folders that one stage keeps open. The target that was idle longest is closed. */
export const openTargetsMax = 64;
/** The same for tables that share their connections, so that each needs only its description. */
export const sharingTargetsMax = 1_000;
/** The tables of a batch that share a transaction, and the records of each. A table with more gets its own. */
export const togetherTargetsMax = 100;
export const togetherRecordsMax = 5_000;
/** The names whose values a stage remembers, to find other values with the same name. It forgets the oldest. */
export const rememberedNamesMax = 10_000;
/** Characters of a value in a name. A longer value makes a dead letter. */
export const nameValueCharsMax = 1_024;
/** After this share of the time for a write, the other targets of the batch wait for the next write. */
export const targetsTimeShare = 0.5;
