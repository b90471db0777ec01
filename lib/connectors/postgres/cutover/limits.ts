/** The limits of `lib/connectors/postgres/cutover/`. Each comment says what happens at the limit. */

/** Time that `cutover` and its pg_dump wait for the lock of a table. Then the step fails. */
export const cutoverLockTimeoutMs = 60_000;
/** Size of a schema as pg_dump writes it. `cutover` refuses a larger one. */
export const cutoverDumpBytesMax = 256 * 1024 * 1024;
/** Bytes of a large object that `cutover` copies at once. */
export const cutoverPieceBytes = 1024 * 1024;
