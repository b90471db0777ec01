/** One list of values for all sinks of tables, and one list of keys for all lookups. Each difference has its reason. */

/** A value as JSON, its usual result, and the results of the connectors that differ. */
type Spelling = readonly [
  json: string,
  usual: string,
  others?: { readonly [connector: string]: string },
];

/** A miss of a lookup, or a dead letter of a sink. */
export const none = "none";

/** Values for a column of integers. ClickHouse reads only a sign and digits. */
export const integerValues: readonly Spelling[] = [
  ["1.0", "1", { clickhouse: none }],
  ["2e0", "2", { clickhouse: none }],
  ['"3"', "3"],
  ['"+4"', "4"],
  ['"005"', "5"],
  // PostgreSQL reads no text with a point as an integer.
  ['"6.0"', "6", { clickhouse: none, postgres: none }],
  // For MySQL, a text with a space is no number.
  ['" 7"', "7", { clickhouse: none, mysql: none }],
  // A column of SQLite keeps a value of any type.
  ['"8x"', none, { sqlite: "8x" }],
  ["9.5", none, { sqlite: "9.5" }],
];

/** Keys for a column of integers that has 10. */
export const integerKeys: readonly Spelling[] = [
  ["10.0", "10"],
  ["1e1", "10"],
  ['"010"', "10"],
  ['"10x"', none],
  ["10.4", none],
  // PostgreSQL reads no text with a point or an exponent as an integer.
  ['"10.0"', "10", { postgres: none }],
  ['"1e1"', "10", { postgres: none }],
  // MySQL would read any text as a number, so the connector sends only plain ones, and warns of the rest.
  ['" 10"', "10", { mysql: none }],
  ['"+10"', "10", { mysql: none }],
];

/** Keys for a column `timestamp`, and the hours that they find. SQLite has no times, and compares texts. */
export const timeKeys: readonly Spelling[] = [
  ['"2026-01-31 12:00:00"', "12"],
  ['"2026-01-31T12:00:00Z"', "12", { sqlite: none }],
  ['"2026-01-31 12:00:00+00"', "12", { sqlite: none }],
  ['"2026-01-32T12:00:00+02:00"', none],
  // In PostgreSQL this type has no zone, so the server ignores the offset, as it does for an insert.
  ['"2026-01-31T12:00:00+02:00"', "10", { postgres: "12", sqlite: none }],
  ['"2026-01-31T12:00:00-02:00"', "14", { postgres: "12", sqlite: none }],
];

export function resultsAt(
  connector: string,
  list: readonly Spelling[],
): string[] {
  return list.map(([, usual, others]) => others?.[connector] ?? usual);
}
