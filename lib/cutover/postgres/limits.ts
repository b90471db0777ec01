/** The limits of `lib/cutover/postgres/`. Each comment says what happens at the limit. */

/** Time that `cutover` and its pg_dump wait for the lock of a table. Then the step fails. */
export const cutoverLockTimeoutMs = 60_000;
/** Attempts of a statement of `cutover` that meets the mirror in a deadlock. Then the step fails. */
export const cutoverDeadlocksMax = 5;
/** Size of a schema as pg_dump writes it. `cutover` refuses a larger one. */
export const cutoverDumpBytesMax = 256 * 1024 * 1024;
/** Time that the freeze waits for a session of the source to end. */
export const cutoverSessionEndMs = 1_000;
/** Bytes of the smallest tables that the switch reads, so that `delete` finds each later write to them. */
export const cutoverMarkBytes = 16 * 1024 * 1024;
/** Time in which a larger table is searched for a write after the switch. Then its statistics decide. */
export const cutoverSearchMs = 3_000;
/** Bytes of a large object that `cutover` copies at once. */
export const cutoverPieceBytes = 1024 * 1024;
/** Objects that one transaction gives the application, because each keeps its locks. More take further transactions. */
export const cutoverGiftsMax = 100;
