/** Calls at a time of one lane to a lookup without batches. */
export const singleLookupsMax = 32;
