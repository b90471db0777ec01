/** The limits of `lib/connectors/shared/files/`. Each comment says what happens at the limit. */

/** The pause after a failed attempt. It doubles with each failure in a row. */
export const mergeRetryMs = 1_000;
export const mergeRetryMsMax = 30_000;
/** Time for the last merges of a sink that closes. It leaves time to delete before the router stops waiting. */
export const mergeCloseMs = 1_200;
/** Parquet files of a folder that a sink lists. With more, it rewrites none of them, and warns. */
export const listedFilesMax = 10_000;
/** Bytes of the name of a partition's folder, as disks allow it. A record with a longer one is refused. */
export const partitionNameBytesMax = 255;
/** Tables of Delta Lake, Hudi or Iceberg that a source knows. With more, it has a fault, and a run fails. */
export const lakeTablesMax = 50_000;
/** Files of a table of Delta Lake. With more, the source refuses the table. */
export const deltaFilesMax = 200_000;
/** Tables of a set that a message names, and that a command looks into unasked. */
export const namedTablesMax = 20;
