/** The limits of the `file` source. Each name contains the unit, and each comment says what happens at the limit. */

/** Bytes that a `file` source reads from the disk at a time. */
export const fileReadBytes = 512 * 1024;
/** Files that a `file` source keeps open. If more match, it closes finished files. */
export const openFilesMax = 4_000;
/** Files that such a source opens at a time, and read files that it keeps open. Others wait or are closed. */
export const filesPerStep = 500;
/** Unreadable files that the log and `apply` name. More are only counted. */
export const fileFaultsLoggedMax = 20;
/** Time between two reads above which a file that was cut may have had unread lines. That is a gap. */
export const fileAwayMs = 1_500;
/** Time between checks for new files and lines. It grows with the files, as the work does. */
export const filePollMs = 250;
/** The same after `fileQuietMs` without a record. It must stay below `fileAwayMs`. */
export const quietFilePollMs = 1_000;
export const pollMsPerFile = 0.4;
export const pollMsPerName = 0.1;
export const pollMsPerSubfolder = 0.6;
/** Folders that the `path` of a `file` source leads through. Further ones are skipped, as unreadable files are. */
export const foldersMax = 50_000;
/** The coarsest clock of a file system. A folder that has changed within this time is always listed. */
export const folderClockMs = 2_000;
/** Time without a change after which a rotated or deleted file is closed. */
export const fileQuietMs = 30_000;
/** Time without a change after which a last row without a line end counts as complete. */
export const lastRowQuietMs = 60_000;
/** The same without `follow`, for a file that the source has not seen grow. Later files wait. */
export const lastRowOnceQuietMs = 5_000;
/** A removed file stays open for this time, in case its writer continues. A deleted file keeps its space so long. */
export const removedFileWatchMs = 600_000;
/** Removed files that stay open, and their bytes. Then the oldest are closed early. */
export const removedFilesMax = 500;
export const removedBytesMax = 1024 * 1024 * 1024;
/** Lines and bytes of an event of a log. The next line, or the next part of a line, begins a new record. */
export const eventLinesMax = 10_000;
export const eventBytesMax = 2 * 1024 * 1024;
/** Bytes at the start of a file, and of the last line read, that show whether it was overwritten. */
export const fileCheckBytes = 1_024;
/** Longest pause between two attempts to lock a file. The attempts end with the write's timeout. */
export const fileLockPollMsMax = 8;
/** Time that a server may send nothing while a download waits for it. Then the run fails. */
export const downloadSilenceMs = 60_000;
/** Redirects that a download follows. With more, the run fails. */
export const downloadRedirectsMax = 20;
/** Pages that a download follows. With more, the run fails. */
export const downloadPagesMax = 100_000;
/** Requests for a later page after temporary failures. Then the run fails. */
export const downloadPageAttempts = 8;
/** Longest `Retry-After` that the first page waits for. With a longer one, its server counts as away. */
export const downloadFirstPauseMsMax = 60_000;
/** Bytes of a later page that arrive before its first row goes on. If it is cut after them, the run fails. */
export const downloadHeldPageBytes = 16 * 1024 * 1024;
/** Empty pages in a row that end a download, if only a number changes in their addresses. */
export const downloadEmptyPagesMax = 5;
/** The same if each address has a new token. The run then fails, unless it has `pages: all` and the server states no rows beyond these pages. */
export const downloadEmptyTokensMax = 100;
/** Members beside the rows that a message names. It counts the others. */
export const downloadShownFactsMax = 10;
/** Pages in a row with the same content, at which a download fails. */
export const downloadEqualPagesMax = 10;
