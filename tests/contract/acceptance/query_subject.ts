/** What the subjects of all query sources share. Their table has the columns of a row. */
import type { sourceSituations } from "./source_situations.ts";
import type { Exemptions, Origin } from "./subject.ts";

export const queryExemptions: Exemptions<typeof sourceSituations> = {
  "unreadable input": "the database sends typed values",
  gap: "a table keeps its rows, and a query sees no deletes",
};

export function queryOptions(table: string): object {
  const query = `select * from ${table}`;
  return { query, cursor: "n", key: ["n"], every: "100ms" };
}

export function queryLag(
  count: () => number | Promise<number>,
): NonNullable<Origin["lag"]> {
  return {
    unit: "rows",
    figure: async () => await count(),
    resumes: (rows) => new RegExp(`^after ${rows} rows$`),
  };
}
