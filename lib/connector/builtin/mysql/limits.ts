/** The limits of `mysql`. Each comment says what happens at the limit. */

/** Time for the server to accept a login, unless the URL has `connect_timeout`. Then it counts as unavailable. */
export const mysqlConnectTimeoutMs = 5_000;
/** Silence after which TCP probes the server. */
export const mysqlKeepAliveMs = 60_000;
/** Time for the server to describe or check tables. Then the step fails. */
export const mysqlSetupTimeoutMs = 20_000;
