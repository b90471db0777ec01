/** The values of a setting. The table of flags imports them, so this file must not load gRPC. */

/** `reread` writes the newer records again, or stores a gap if it cannot. `log` only logs a warning. */
export type OnLateWrite = "reread" | "log";

export const onLateWrites: readonly OnLateWrite[] = ["reread", "log"];
