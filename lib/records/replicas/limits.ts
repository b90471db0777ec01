/** Age at which the limits of a service that gets calls are read again. The capacity of a sink changes faster. */
export const statementMs = 30_000;
export const capacityMs = 1_000;
/** Time for a service to state its limits. After that, its last ones stay in use. */
export const statementTimeoutMs = 2_000;
/** Calls at a time of one lane to a lookup without batches. */
export const singleLookupsMax = 32;
/** Signs of life after which a registration at the address of another service counts as its second name. */
export const secondNameSigns = 2;
/** Heartbeats that reach the leader within this time are one sign of life. They may have waited together. */
export const heartbeatsApartMs = 250;
/** Time for the leader to list the registrations. */
export const registrationsTimeoutMs = 2_000;
