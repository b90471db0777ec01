/**
 * The limits of `lib/sidecar/`. Each name contains the unit, and each comment says what happens at
 * the limit. If users can set a limit, this is the default of the option.
 */

/**
 * Disabled pipelines for which a sidecar still takes relayed records. With more, the oldest is
 * removed.
 */
export const disabledPipelinesKeptMax = 1_000;
/** Time for sources to read their last answers when a sidecar stops. */
export const farewellMs = 500;
/** Offsets that a sidecar commits at the same time. More follow later. */
export const sidecarCommitsAtOnce = 64;
/** Sources whose offsets a sidecar caches. The least recently used ones are loaded again. */
export const sidecarSourcesKeptMax = 10_000;
/** Ports that a sidecar searches at the same time, and in total. */
export const probesAtOnce = 64;
export const discoveryPortsMax = 4_096;
/** Time for a port to report its services. Then it is skipped. */
export const discoveryTimeoutMs = 1_000;
/** Longest series of searches for which a port without a useful service is skipped. */
export const uselessPortLooksMax = 32;
/** Time between health checks while a service of the pod is unhealthy. Otherwise each heartbeat has one. */
export const recheckMs = 250;
/** Time between two looks of a stopping sidecar at the calls that it has passed. */
export const passedCallsLookMs = 20;

/** Time for a router to ask all routers and sidecars on behalf of a sidecar. */
export const clusterAskTimeoutMs = 3_000;

/** Time for which the command takes the last records of producers after SIGTERM. Then it drains. */
export const producerWaitMs = 10_000;
/** That wait ends early if the producers have gone, and none has come for this time. */
export const producerQuietMs = 2_000;
/** Connections of producers that a sidecar waits for between their streams. The oldest ones are forgotten. */
export const producersKeptMax = 64;
/** Time between checks whether records have settled, while a source moves or the sidecar stops. */
export const restLookMs = 50;
/** Credit of a stream that has not named its source yet. More follows after its first record. */
export const advancedCreditRecords = 2_000;
/** That credit outlasts every stream. */
export const advancedCreditMs = 100 * 365 * 86_400_000;
/** Sources of one push stream in the flow of a sidecar. With more, the stream ends, or goes to a router. */
export const streamSourcesMax = 1_000;
/** Bytes of a pulled source that wait for the acks of a router. Then the sidecar stops reading. */
export const passedPullBytesMax = 16 * 1024 * 1024;
