/** Limits of the work that routers do for each other's stages. */

/** Pause between two looks at what this router lacks, and between two tries of a report. */
export const placesLookMs = 3_000;
/** Pipelines in one report. Further ones take another command. */
export const reportPipelinesMax = 100;
/** Length of the reason why a router does not run a stage. A longer reason is cut. */
export const reasonCharsMax = 400;
/** Time to reach another router, and for it to look into a folder. Then it counts as not answering. */
export const askMs = 3_000;
/** Time for which the connection of a finished call waits for the next call to the same router. */
export const idleConnectionMs = 2_000;
/** Time for another router to check a pipeline. Then `apply` warns that the router was not checked. */
export const checkMs = 15_000;

/** Time without new keys from another router. Then records flow without the rest of its keys. */
export const keysSilenceMs = 3_000;
/** Time for the other routers to fetch the keys of this one. Then it stops without them. */
export const keysOfferMs = 20_000;
/** Pause between two looks of a starting router for its lease. Then it offers its keys. */
export const registeredLookMs = 250;
