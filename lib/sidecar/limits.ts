/**
 * The limits of `lib/sidecar/`. Each name contains the unit, and each comment says what happens at
 * the limit. If users can set a limit, this is the default of the option.
 */

/** Sources whose offsets a sidecar caches. The least recently used ones are loaded again. */
export const sidecarSourcesKeptMax = 10_000;
/** Ports that a sidecar searches at the same time, and in total. */
export const probesAtOnce = 64;
export const discoveryPortsMax = 4_096;

/** Time for a router to ask all routers and sidecars on behalf of a sidecar. */
export const clusterAskTimeoutMs = 3_000;

/** Time between checks whether records have settled, while a source moves or the sidecar stops. */
export const restLookMs = 50;
