/** The limits of `lib/sql/`. Each comment says what happens at the limit. */

/** Columns up to which `create` adds columns. Further fields count as fields without a column. */
export const createdColumnsMax = 1_000;
/** Bytes of a field's name in the name of a column that ends with a checksum. The rest is cut. */
export const columnStemBytesMax = 54;
/** Times that a sink reads and changes its table for one batch. If the batch needs more, it is tried again. */
export const tableChangesMax = 20;
/** Length of the name of a copied index or foreign key. A longer name is cut. */
export const ruleNameBytesMax = 63;
