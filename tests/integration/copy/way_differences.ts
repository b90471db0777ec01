/** The intended differences between the ways of one table. A way that an entry does not name has the result of `copy`. */

export type Way = "copy" | "query" | "mirror" | "cutover";

export type Difference = Partial<Record<Way, string>> & {
  readonly reason: string;
};

export const longName = "n".repeat(64);

/** These ways have no defaults, counters, NOT NULL, comments and indexes besides a key. */
export const withoutRules: Partial<Record<Way, string>> = {
  query: "A result has no rules.",
  mirror: "A rule could refuse a change. `cutover` adds the rules.",
};

function unsized(copy: string, plain: string): Difference {
  const reason = "A query and a mirror take longer values without a migration.";
  return { copy, query: plain, mirror: plain, reason };
}

function named(copy: string, mirror: string): Difference {
  const reason = "Both names are released, and users' queries have them.";
  return { copy, mirror, cutover: mirror, reason };
}

export const differences: Readonly<Record<string, Difference>> = {
  "type of si": {
    copy: "smallint",
    query: "integer",
    reason: "The small integers of a result have one type.",
  },
  "type of v": unsized("character varying(20)", "text"),
  "type of c": unsized("character varying(4)", "text"),
  "type of made": unsized("timestamp(0)", "timestamp"),
  "type of tenth": unsized("timestamp(1)", "timestamp"),
  "type of milli": unsized("timestamp(3)", "timestamp"),
  "type of micro": {
    copy: "timestamp(6)",
    query: "timestamp",
    mirror: "timestamp",
    cutover: "timestamp",
    reason: "Both names mean the same type.",
  },
  "type of stamp": {
    copy: "timestamp with time zone",
    cutover: "timestamp(0) with time zone",
    reason: "An application reads back the digits that it has declared.",
  },
  "type of span": {
    copy: "interval",
    query: "text",
    mirror: "text",
    cutover: "time(0)",
    reason: "A time can exceed a day. Only `cutover` knows all rows.",
  },
  "type of doc": {
    copy: "text",
    cutover: "jsonb",
    reason: "`jsonb` drops a repeated member. Only `cutover` knows all rows.",
  },
  "a zero byte": {
    copy: "refused",
    mirror: "a␀",
    cutover: "a␀",
    reason: "A refusal would stop a mirror. A copy can run again with a flag.",
  },
  "name of xmin": named("xmin_", "source_xmin"),
  [`name of ${longName}`]: named("…_7202b677", "…_b8c09a22"),
  "rule: index (si)": {
    copy: "t_si_idx",
    cutover: "t_si",
    reason: "Both names are released, and users' migrations have them.",
  },
  "rule: comment of v": {
    copy: "",
    cutover: "the code",
    reason: "`copy` needs the comment for its mark, and names the loss.",
  },
};

/** From PostgreSQL into SQLite, where no application can move. */
export const sqliteDifferences: Readonly<Record<string, Difference>> = {
  "type of id": {
    copy: "INT",
    query: "INTEGER",
    mirror: "INTEGER",
    reason: "A sink can get NULL as a key, and INTEGER would make up an id.",
  },
  "type of flag": {
    copy: "BOOLEAN",
    mirror: "INTEGER",
    reason: "A sink reads its types from the table. A mirror has the source's.",
  },
  "type of c": unsized("CHAR(4)", "TEXT"),
  "value of list": {
    copy: "'[1,2]'",
    mirror: "'{1,2}'",
    reason:
      "A copy carries JSON. A mirror carries and verifies the source's text.",
  },
};
