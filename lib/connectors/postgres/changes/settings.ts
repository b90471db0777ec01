/** The settings of the sessions in which a source reads. */

/** Silence of a source, unless the URL has `wal_sender_timeout`. Then the server frees the slot for another router. */
const postgresSenderTimeoutMs = 6_000;

/** The text of values must not depend on the settings of the server. */
export const valueText = {
  DateStyle: "ISO",
  IntervalStyle: "iso_8601",
  TimeZone: "UTC",
  bytea_output: "hex",
  extra_float_digits: "3",
};

/** A mirror must also read `money` and `regclass` back. */
export const mirrorText = {
  ...valueText,
  lc_monetary: "C",
  search_path: "pg_catalog",
};

export const replication = { replication: "database" };

/** The URL can change these for a source that feeds no mirror. */
export const replicationDefaults = {
  ...valueText,
  // A router that vanishes does not close its connection, and only the server can take the slot from it.
  wal_sender_timeout: `${postgresSenderTimeoutMs}`,
};
