/** The limits of `lib/connectors/shared/sql/`. Each comment says what happens at the limit. */

/** Columns up to which `create` adds columns. A record with a further field is refused. */
export const createdColumnsMax = 1_000;
/** Length of a name that each database takes, as for an index or a foreign key. A longer name is cut. */
export const ruleNameBytesMax = 63;
/** Records and bytes of a batch for `aggregate`. More go into the next batch. */
export const aggregateBatchRecords = 10_000;
export const aggregateBatchBytes = 4 * 1024 * 1024;
/** Digits before the point, and after it, of a number that `aggregate` adds. A longer number makes a dead letter. */
export const totalDigitsMax = 300;
/** Characters of a value of `by`. A longer one makes a dead letter. */
export const groupCharsMax = 16_000;
/** Pages that one transaction deletes from a ledger, which is more than it can add. The next one goes on. */
export const forgottenPagesMax = 2 * aggregateBatchRecords;
/** Time for which a router may be silent while it has the turn at a table of totals. Then the server rolls back. */
export const aggregateIdleMs = 5_000;
