/** The limits of the connector `stdout`. Each comment says what happens at the limit. */

/** The pause of `stdout` before it writes to a full, non-blocking pipe again. */
export const fullPipePauseMs = 2;
/** The largest write that a pipe of Linux never takes in part. */
export const pipeBytes = 4_096;
