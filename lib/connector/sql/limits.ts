/** The limits of `lib/connector/sql/`. Each comment says what happens at the limit. */

/** Columns up to which `create` adds columns. Further fields count as fields without a column. */
export const createdColumnsMax = 1_000;
/** Changes of a table that `create` makes for one batch. If the batch needs more, it is tried again. */
export const tableChangesMax = 5;
