/** Age at which the limits of a service that gets calls are read again. The capacity of a sink changes faster. */
export const statementMs = 30_000;
export const capacityMs = 1_000;
/** Time for a service to state its limits. After that, its last ones stay in use. */
export const statementTimeoutMs = 2_000;
/** Calls at a time of one lane to a lookup without batches. */
export const singleLookupsMax = 32;
