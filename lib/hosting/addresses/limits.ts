/** Time between two looks at the secrets of an address, and at the health of each replica. */
export const addressLookMs = 1_000;
/** Longest time between two lookups of a name: without calls, with calls, and while no replica works. */
export const resolveIdleMs = 30_000;
export const resolveInUseMs = 10_000;
export const resolveStuckMs = 2_000;
/** Time for the answer to a health check. A replica that is slower keeps its last state. */
export const healthTimeoutMs = 2_000;
/** Unanswered checks in a row after which a healthy replica no longer keeps the doubtful ones out. */
export const missedChecksMax = 10;
/** Time for which the first healthy replica waits for the first answers of the others. */
export const firstLookMs = 200;
/** Time without calls after which the connections to an address are closed. */
export const addressIdleMs = 60_000;
/** Addresses of one name that get calls. */
export const replicasMax = 256;
/** Connections to one replica. Further calls share them. */
export const connectionsMax = 32;
/**
 * Calls that are quicker on average share one connection, on which they need fewer system calls. The single `Lookup`
 * calls of a batch share their time.
 */
export const slowCallMs = 10;
/** Time for which a call waits for a further connection. After that, it shares an open one. */
export const branchWaitMs = 500;
/** Time without new connections to a replica after one has failed its check. */
export const branchPauseMs = 5_000;
/** Time without calls after which a further connection is closed. */
export const branchIdleMs = 30_000;
/** Age at which a further connection is replaced, so that new pods behind a balancer get calls. */
export const branchAgeMs = 120_000;
/** The time for which grpc-js keeps a timer after it has begun to connect, and a little more. */
export const connectTimerMs = 300;
/** The latest tokens of an address that its errors hide. An older one has long been replaced. */
export const hiddenTokensMax = 32;
