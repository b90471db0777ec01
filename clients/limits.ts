/**
 * The limits of `clients/`. Each name contains the unit, and each comment says what happens at the
 * limit. If users can set a limit, this is the default of the option.
 */

/** Connect timeout of `ctl`. A person waits for it, but a router may be restarting. */
export const operatorConnectTimeoutMs = 3_000;
/** Largest file of pipelines, also with its aliases expanded. A larger one is refused. */
export const pipelineFileBytesMax = 16 * 1024 * 1024;
/**
 * Tokens of a YAML file, and its values with the aliases expanded. A token is a sign, a space or a line end, and a
 * scalar has two. Each takes up to 300 bytes of memory. A file with more is refused.
 */
export const yamlTokensMax = 1_000_000;
/** Aliases and levels of a YAML file. A file with more is refused. */
export const yamlAliasesMax = 10_000;
export const yamlDepthMax = 500;

/**
 * Default number of records in a batch of a source client. The router may recommend another one.
 */
export const pushBatchRecords = 500;
/** Bytes of records in such a batch, which every router accepts. A larger record goes alone. */
export const pushBatchBytes = 1024 * 1024;
/** A block that small payloads and keys share. A kept record holds its whole block. */
export const sharedBlockBytes = 8 * 1024;
/** Unsettled records with numbers whose pushes have failed, and their bytes. Further pushes with numbers are refused. */
export const abandonedRecordsMax = 10_000;
export const abandonedBytesMax = 16 * 1024 * 1024;
/** A record up to this size, or up to a size that has passed, needs four times as many resets. */
export const passingBytes = 16 * 1024;

/** Drain timeout of a service that leaves: the default, and the upper bound. */
export const serviceDrainMs = 10_000;
export const serviceDrainMsMax = 60 * 60_000;
/** Time without an answer after which a router is replaced by another one. */
export const routerAttemptTimeoutMs = 10_000;

/** The size of a write to a file of dead letters, and the lines that a replay stores together. */
export const letterFileBytesAtOnce = 256 * 1024;
export const letterFileLinesAtOnce = 100;
/** Different warnings in the JSON of `once`. Further ones go only to standard error. */
export const runWarningsMax = 100;

/** Attempts of `serve` to store a pipeline that another router changes at the same time. */
export const serveAttempts = 3;
/** Wrong rows, and busy rows, that `verify` names without `--limit`. Further rows are only counted. */
export const verifyRowsNamed = 1_000;

/** How long a server may stay away by default. Then `once` stops. */
export const onceWaitMs = 60_000;

/** Tables that `peek` lists, and columns that `copy` shows at its end. The rest is cut. */
export const catalogRowsMax = 100_000;

/** Records that `check-service` takes from a file of samples, and from a source. */
export const checkSamplesMax = 20;
/** How long `check-service` reads a source that has few records. */
export const checkPullWaitMs = 3_000;

/** Connections that `copy` may use for one table, at each end. */
export const copyConnectionsMax = 16;
