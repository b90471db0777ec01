/** The limits of `lib/router/hosting/`. Each comment says what happens at the limit. */

/** Connectors and functions in all pipelines. A pipeline that would exceed the number is refused. */
export const hostedStagesMax = 4_096;
/** The same for functions alone. Each can be a process on every router. */
export const functionsMax = 256;
/** Time for a connector to check its options or to remove what it created. After it the operator gets a warning. */
export const connectorStepMs = 12_000;
/** Pause between two looks of a Worker at the partitions of its sources, and between two pings of that Worker. */
export const partitionsLookMs = 3_000;
/** Pause between two pings of a Worker whose sources have ports, and between two readings of their secrets. */
export const listenerLookMs = 15_000;
/** Partitions of a hosted source. With more, the source waits and says why. */
export const hostedPartitionsMax = 10_000;
/** Largest file with a secret. A larger one is refused. */
export const secretBytesMax = 1024 * 1024;

/** Time for a measurement. Then the lag is unknown. */
export const lagTimeoutMs = 120_000;
