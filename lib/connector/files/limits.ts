/** The limits of `lib/connector/files/`. Each comment says what happens at the limit. */

/** Bytes of small Parquet files at which they are merged: the default, and the upper bound of the option. */
export const mergedBytes = 64 * 1024 * 1024;
export const mergedBytesMax = 1024 * 1024 * 1024;
/** They are also merged at this number, which S3 deletes in one request, and at this size of their footers. */
export const mergedFilesMax = 1_000;
export const mergedFooterBytes = 16 * 1024 * 1024;
/** Files of all partitions that collect for a merge. Then the files of the oldest partition are merged. */
export const mergeCollectedFilesMax = 100_000;
/** The same, together with the files of merges that wait for their turn. A further file stays as it is. */
export const mergeWaitingFilesMax = 200_000;
/** Small files that a merge reads at the same time, and their bytes. A larger file is read alone. */
export const mergeReadFilesMax = 16;
export const mergeReadBytesMax = 8 * 1024 * 1024;
/** Attempts of a merge. Then its files stay as they are. */
export const mergeAttemptsMax = 5;
/** The pause after a failed attempt. It doubles with each failure in a row. */
export const mergeRetryMs = 1_000;
export const mergeRetryMsMax = 30_000;
/** The longest pause while `once` waits for the last merges. */
export const mergeLastRetryMsMax = 4_000;
/** Time for the last merges of a sink that closes. It leaves time to delete before the router stops waiting. */
export const mergeCloseMs = 1_200;
/** Parquet files of a folder that a sink lists. With more, it rewrites none of them, and warns. */
export const listedFilesMax = 10_000;
/** The same with `rewrite: true`. */
export const rewrittenFilesMax = 500_000;
/** A page of a listing that has none of the sink's files counts as this many of them. */
export const filesPerEmptyPage = 100;
/** Bytes of the files that need a wider schema. With more, only `rewrite: true` rewrites them. */
export const rewrittenBytesMax = 1024 * 1024 * 1024;
/** Files whose footers a sink reads at its start. It reads the others only if these differ. */
export const sampledFilesMax = 32;
/** Characters of a folder's schema in the cluster. Routers learn a larger schema from the files, at their start. */
export const sharedSchemaCharsMax = 256 * 1024;
/** Footers that are read at the same time. */
export const footersAtOnce = 8;
/** The pause before a sink rewrites or joins files. It is also this many times as long as that work last took. */
export const upkeepPauseMs = 1_000;
export const upkeepPauseFactor = 9;
/** Bytes of the name of a partition's folder, as disks allow it. A record with a longer one is refused. */
export const partitionNameBytesMax = 255;
/** Spans of time in which a cursor has older files or objects. With more, two small ones are joined. */
export const readSpansMax = 256;
/** Files or objects of a new span. A later time starts the next span. */
export const readSpanEntries = 16;
/** Names of columns in folders whose types a source infers. Further columns are texts. */
export const folderColumnsMax = 100;
/** Tables of Delta Lake, Hudi or Iceberg that a source knows. With more, it has a fault, and a run fails. */
export const lakeTablesMax = 50_000;
/** Files of a table of Delta Lake. With more, the source refuses the table. */
export const deltaFilesMax = 200_000;
/** Warnings of one source about inputs with other columns. Further inputs are not named. */
export const unlikeTablesMax = 10;
/** Tables of a set that a message names, and that a command looks into unasked. */
export const namedTablesMax = 20;

/** Bytes of the records that a block of a file stands for. Fewer than the least, between other rows, go as records. */
export const blockBytes = 1024 * 1024;
export const blockBytesMin = 128 * 1024;
/** If fewer plain rows come between two doubtful rows, the next rows go as records without a try. */
export const runRowsMin = 10;
export const runPauseRows = 100;
/** Columns that a message about their reading names. It counts the others. */
export const namedColumnsMax = 12;
