/** The limits of `mysql`. Each comment says what happens at the limit. */

/** Time for the server to accept a login, unless the URL has `connect_timeout`. Then it counts as unavailable. */
export const mysqlConnectTimeoutMs = 5_000;
/** Pause between two heartbeats of an idle server, and its silence after which a source reconnects. */
export const mysqlHeartbeatMs = 200;
export const mysqlSilenceMs = 30_000;
/** A cursor without records moves at most this often. */
export const mysqlProgressMs = 1_000;
/** Bytes of the binlog that are received and not yet read. With more, the source stops reading its socket. */
export const mysqlReadAheadBytes = 512 * 1024;
/** Records and payload bytes that a source yields at a time. More go into its next event. */
export const mysqlEventRecords = 2_500;
export const mysqlEventBytes = 1024 * 1024;
/** Bytes of the rows of XA transactions that wait for their commit. A transaction that does not fit is a gap. */
export const mysqlHeldBytesMax = 32 * 1024 * 1024;
/** Descriptions of tables that the decoder keeps. With more, it forgets all. */
export const mysqlTableMapsMax = 10_000;
/** Levels of a JSON value. The server allows 100, so a deeper one is damaged. */
export const mysqlJsonDepthMax = 200;
/** Pause between two looks of `apply` for the start of a new source. */
export const mysqlKeptLookMs = 50;
/** Silence after which TCP probes the server. */
export const mysqlKeepAliveMs = 60_000;
/** Time for the server to describe or check tables. Then the step fails. */
export const mysqlSetupTimeoutMs = 20_000;
