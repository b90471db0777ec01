/**
 * The limits of `lib/base/`. Each name contains the unit, and each comment says what happens at the
 * limit. If users can set a limit, this is the default of the option.
 */

/**
 * Longest time of a timer, in whole seconds, because gRPC rounds long deadlines up. Options refuse
 * longer times.
 */
export const timeoutMsMax = 2_147_483_000;

/** If the wall clock differs more than this from the monotonic one, it has jumped. */
export const clockJumpMs = 10_000;
/** Time after a start, or after a jump of the wall clock, in which nothing expires. */
export const clockTrustMs = 10 * 60_000;

/** Default number of attempts of a retry policy. */
export const retryAttempts = 4;
/** First and longest pause between retries. */
export const retryBackoffMs = 100;
export const retryBackoffMsMax = 5_000;
/** Factor between the pauses of retries. */
export const retryMultiplier = 2;

/** Smaller messages get new memory, which costs less than reusing it. */
export const pooledBytesMin = 16 * 1024;
/** Free buffers that are kept for reuse, and their bytes. Above this, the oldest are freed. */
export const pooledBuffersMax = 64;
export const pooledBytesMax = 4 * 1024 * 1024;
/** A reused buffer is larger than its message by at most this share. */
export const pooledSlackShare = 0.25;
/** A buffer that is too large for the pool has this share of room for the next message, and is freed after this time without one. */
export const spareSlackShare = 1 / 16;
export const spareKeptMs = 400;
/** Bytes that the decoder of Zstandard yields at a time. */
export const zstdChunkBytes = 64 * 1024;

/** Time between looks at the heap of the main thread, and the shortest time between two trims of `once`. */
export const heapLookMs = 1_000;
export const heapTrimMs = 60_000;
/** A heap that uses more waits longer in proportion, so that its trims take no larger share of the time. */
export const cheapTrimBytes = 48 * 1024 * 1024;
/** A router loads the code of its pipelines after its first trim. A second trim can run within this time. */
export const startTrimMs = 5_000;
/** A heap that has grown by this much since its last trim is trimmed again. */
export const heapSlackBytes = 12 * 1024 * 1024;
/** A server that has grown by this much returns the free memory of glibc. */
export const mallocSlackBytes = 2 * 1024 * 1024;
/** `once` and `copy` trim nothing until they first have so much memory, unless their memory limit is near. */
export const onceUntrimmedBytes = 270 * 1024 * 1024;
/** After that, a run with so much memory trims its heap sooner, and buffers of `mallocDirectBytes` return to the system as they are freed. */
export const onceFrugalBytes = 232 * 1024 * 1024;
export const mallocDirectBytes = 900_000;
/** After a trim that has freed less than this, the next one waits until memory is this much above `onceFrugalBytes`. */
export const frugalSwingBytes = 36 * 1024 * 1024;
/** Above this share of the memory limit, a server checks its memory at each beat, and trims after each growth. */
export const tightMemoryShare = 0.7;
/** A trim stops the thread for 2 ms for each MiB that is alive. So a heap that uses more than this is left to V8. */
export const heapTrimBytesMax = 128 * 1024 * 1024;

/** Periodic work runs at multiples of this time, so an idle thread wakes no more often. */
export const beatMs = 200;
/** A timeout of at least twice this time gets a timer of the runtime only after this time. */
export const lazyTimerMs = 1_000;

/** A block that the small JSON outputs of a transform service share until they are sent. */
export const outputBlockBytes = 16 * 1024;

/** A port that has failed to accept a connection tries again this often. */
export const portLookMs = 1_000;
/** An HTTP server whose port has failed still answers on its open connections for this time. */
export const failedServerMs = 300_000;
/** A binary raises its limit of open files up to the second number. It warns if the limit stays below the first. */
export const openFilesMin = 4_096;
export const openFilesMax = 1_048_576;
