/** Tests wait a lot, so a core needs more than one job to stay busy. */
export const lanesPerCore = 1.5;
/** The memory that a lane needs. A job can run three routers beside Kafka and a database. */
export const laneBytes = 2 * 1024 ** 3;
/** A job with this many lanes runs alone, however many lanes the machine has. */
export const aloneLanes = 3;
/** The time of one job, or twice its listed time if that is more. Then it is killed, and fails. */
export const jobSecondsMax = 600;
