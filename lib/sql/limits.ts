/** The limits of `lib/sql/`. Each comment says what happens at the limit. */

/** Columns up to which `create` adds columns. A record with a further field is refused. */
export const createdColumnsMax = 1_000;
/** Bytes of a source's name in a name that ends with a checksum. The rest is cut. */
export const columnStemBytesMax = 54;
/** Times that a sink reads and changes its table for one batch. If the batch needs more, it is tried again. */
export const tableChangesMax = 20;
/** Length of a name that each database takes, as for an index or a foreign key. A longer name is cut. */
export const ruleNameBytesMax = 63;
/** Length of a text that is indexed whole, in place of its prefix. A longer text keeps the prefix. */
export const wholeIndexCharsMax = 512;
/** The same for all texts of an index together. An entry of PostgreSQL holds 2,700 bytes, and a character has up to four. */
export const indexEntryCharsMax = 640;
/** Bytes of the lines of blocks that a sink writes at a time. More go into its next transactions. */
export const blockStepBytesMax = 8 * 1024 * 1024;
/** Bytes of lines from which a sink begins to write blocks as they are. Fewer go as records, which need fewer round trips. */
export const blockStepBytesMin = 256 * 1024;
/** Rows that go as records to create a table whose types are declared. The others go as lines. */
export const declaringRowsMax = 100;
/** Rows that go as records after a database has refused lines. The number doubles with each refusal, up to this. */
export const blockPauseRowsMax = 1_000_000;
/** Records and bytes of a batch for `aggregate`. More go into the next batch. */
export const aggregateBatchRecords = 10_000;
export const aggregateBatchBytes = 4 * 1024 * 1024;
/** Digits before the point, and after it, of a number that `aggregate` adds. A longer number makes a dead letter. */
export const totalDigitsMax = 300;
/** Digits that an average has after those of its sum. The rest is rounded. */
export const averageDigits = 20;
/** Characters of a value of `by`. A longer one makes a dead letter. */
export const groupCharsMax = 16_000;
/** Pages that one transaction deletes from a ledger, which is more than it can add. The next one goes on. */
export const forgottenPagesMax = 2 * aggregateBatchRecords;
/** The longest `close_after`. A longer one is refused. */
export const closeAfterMsMax = 36_500 * 86_400_000;
/** Time for a database to check or create the tables of `aggregate`. Then the sink tries again. */
export const aggregateSetupMs = 20_000;
/** Time for which a router may be silent while it has the turn at a table of totals. Then the server rolls back. */
export const aggregateIdleMs = 5_000;

/** Records of each write in which totals look for another spelling of an empty column's field. Each costs a parse. */
export const otherCaseRecordsMax = 100;
