/** Time between two looks at the addresses of a name, at the secrets, and at the health of each replica. */
export const addressLookMs = 1_000;
/** Time for the answer to a health check. A replica that is slower keeps its last state. */
export const healthTimeoutMs = 2_000;
/** Time for which the first healthy replica waits for the first answers of the others. */
export const firstLookMs = 200;
/** Time without calls after which the connections to an address are closed. */
export const addressIdleMs = 60_000;
/** Addresses of one name that get calls. */
export const replicasMax = 256;
/** `once` ends a stream that stays open after this time without a batch: if it has brought new records, and if not. */
export const quietStreamMs = 1_000;
export const emptyStreamMs = 5_000;
