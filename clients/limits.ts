/**
 * The limits of `clients/`. Each name contains the unit, and each comment says what happens at the
 * limit. If users can set a limit, this is the default of the option.
 */

/** Time for a service to end its stream after the last answer. Then the call is cancelled. */
export const streamEndTimeoutMs = 5_000;
/** Time without a settled record after which a source logs that it waits. */
export const pushNoticeMs = 10_000;
/** Time without an answer after which sources and services log that they wait for their router. */
export const routerNoticeMs = 1_000;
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
 * Refused records of a partition that a client remembers. With more, it no longer reports when all
 * were accepted; `giveUp()` still does.
 */
export const owedRecordsMax = 1_000_000;
/**
 * Default number of records in a batch of a source client. The router may recommend another one.
 */
export const pushBatchRecords = 500;
/** Bytes of records in such a batch, which every router accepts. A larger record goes alone. */
export const pushBatchBytes = 1024 * 1024;
/** A block that small payloads and keys share. A kept record holds its whole block. */
export const sharedBlockBytes = 8 * 1024;
/** Bytes up to which pushes share a batch. A router with a small buffer lowers it. */
export const sharedBatchBytes = 64 * 1024;
/** Unsettled records with numbers whose pushes have failed, and their bytes. Further pushes with numbers are refused. */
export const abandonedRecordsMax = 10_000;
export const abandonedBytesMax = 16 * 1024 * 1024;
/** Push streams that end well before a lowered quota of bytes is doubled again. */
export const quotaHoldStreams = 16;
/**
 * A record is rejected if so many streams in a row are reset at it, each within this time. A later
 * reset can be the timeout of a proxy.
 */
export const recordResetsMax = 4;
export const recordResetMsMax = 10_000;
/** A record up to this size, or up to a size that has passed, needs four times as many resets. */
export const passingBytes = 16 * 1024;
/** Bytes that a sink client keeps until their commit. A stream that is reset after more bytes fails. */
export const uncommittedBytesMax = 16 * 1024 * 1024;
/** Time without an event after which a reopened watch asks which of its services are gone. */
export const watchQuietMs = 250;
/** Time that a source client waits for a batch to fill. */
export const pushLingerMs = 5;
/** Time without an answer after which a source client tells the router that its caller waits for acks. */
export const waitNoteMs = 5;
/** Time without credit after which a source client requests some. */
export const creditRequestMs = 1_000;

/** Drain timeout of a service that leaves: the default, and the upper bound. */
export const serviceDrainMs = 10_000;
export const serviceDrainMsMax = 60 * 60_000;
/** Routers that a client knows. More are refused, and further leaders ignored. */
export const routersMax = 16;
/** Delay between dialling the routers of a list. */
export const routerStaggerMs = 250;
/**
 * Longest pause between searches for the sidecar while a source pushes to a router, and the timeout
 * of each.
 */
export const sidecarLookMsMax = 3_000;
export const sidecarLookTimeoutMs = 2_000;
/**
 * Idle time before a client of several routers pings its router, and the time for an answer. A
 * frozen router is left within 10 s.
 */
export const routerPingMs = 3_000;
export const routerPingTimeoutMs = 5_000;
/** Default number of attempts of a call that any router can answer. */
export const routerAttempts = 8;
/** Time without an answer after which a router is replaced by another one. */
export const routerAttemptTimeoutMs = 10_000;

/** Timeout of a client for creating or restoring a snapshot. */
export const backupTimeoutMs = 10 * 60_000;

/** `push` and `pushAll` stop reading at these unsettled bytes, but only if so many batches are open. */
export const pushWindowBytes = 32 * 1024 * 1024;
export const pushWindowPushesMin = 20;
/** Reasons of dead letters that `push` and `once` print. Further ones are only counted. */
export const letterReasonsShown = 5;
/** The size of a write to a file of dead letters, and the lines that a replay stores together. */
export const letterFileBytesAtOnce = 256 * 1024;
export const letterFileLinesAtOnce = 100;
/** The dead letters from which a replay infers the types of `types: infer`. */
export const lettersSampled = 1_000;
/** Different warnings in the JSON of `once`. Further ones go only to standard error. */
export const runWarningsMax = 100;

/** A printed chain of edges continues on a new line at this length. */
export const chainCharsMax = 76;

/** Equal lines around a change in `apply --diff`, and the length of a line. A longer one is cut. */
export const diffContextLines = 3;
export const diffLineCharsMax = 200;
/** Changed lines before, times changed lines after. Above it, a diff replaces all of them. */
export const diffCellsMax = 4_000_000;
/** Stages of the pipelines that `apply` sends at once. The router checks all of them at the same time. */
export const applyWaveStagesMax = 64;
/** Pipelines that `apply` sends at once, until it knows how fast the router is. */
export const applyFirstWavePipelines = 4;
/** After a wave that has taken longer, `apply` sends fewer pipelines at once. */
export const applySlowWaveMs = 1_000;
/** Attempts of `serve` to store a pipeline that another router changes at the same time. */
export const serveAttempts = 3;
/** Lines of the diff of one sink in a failed case. Further lines are only counted. */
export const caseDiffLinesMax = 40;
/** Wrong rows, and busy rows, that `verify` names without `--limit`. Further rows are only counted. */
export const verifyRowsNamed = 1_000;

/** How long a server may stay away by default. Then `once` stops. */
export const onceWaitMs = 60_000;

/** Characters of a record that `peek` shows without `-o`. The rest is cut. */
export const peekLineCharsMax = 1_000;

/** Tables that `peek` lists, and columns that `copy` shows at its end. The rest is cut. */
export const catalogRowsMax = 100_000;

/** Records that `check-service` takes from a file of samples, and from a source. */
export const checkSamplesMax = 20;
/** `check-service` tries a stated batch size up to this one. A larger batch needs `--full-batch`. */
export const checkSmallBatchRecords = 32;
/** The largest batch of `check-service`, if a service states a larger one. */
export const checkBatchRecordsMax = 10_000;
export const checkBatchBytesMax = 1024 * 1024;
/** How long `check-service` reads a source that has few records. */
export const checkPullWaitMs = 3_000;
/** Tries of a starting `serve`, a look apart, while its cluster cannot take a pipeline yet. Then the file counts as refused. */
export const serveStartTries = 30;
/** Pause between two looks of `serve` at its files. */
export const watchLookMs = 1_000;
/** Looks after which `serve --watch` tries refused files again, although they have not changed. */
export const watchRetryLooks = 30;

/** Connections that `copy` may use for one table, at each end. */
export const copyConnectionsMax = 16;

/** `SourceClient.close` waits this long for the router to store the offset. */
export const pushCloseMs = 4_000;
/** A producer without `replays` knows this many of its latest records again. An older one fails as a used number. */
export const settledRecordsKept = 65_536;
/** Time between the lines in which `letters replay` shows its progress. */
export const replayProgressMs = 10_000;
