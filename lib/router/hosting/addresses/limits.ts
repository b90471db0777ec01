/** Addresses of one name that get calls. */
export const replicasMax = 256;
