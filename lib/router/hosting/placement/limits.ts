/** Limits of the work that routers do for each other's stages. */

/** Time to reach another router, and for it to look into a folder. Then it counts as not answering. */
export const askMs = 3_000;
