/**
 * The update from release d4ace07: this version reads its dedupe keys, its types, and the cursor and memory of a
 * mirror. The table gets columns while no router runs.
 */
import { globSync } from "node:fs";
import { assertEquals, assertMatch } from "@std/assert";
import { said } from "../../fixtures/releases/watching.ts";
import { until } from "../../fixtures/time/until.ts";
import { peers, peersMissing } from "../../fixtures/servers/parquet_peers.ts";
import { applyUnique, assertUnique } from "./unique_keys.ts";
import type { Update, UpdateChecks } from "./update_checks.ts";

/** The SQL type and the default of each new column, and its type in Parquet as DuckDB names it. */
type Columns = Record<string, [sql: string, value: string, parquet: string]>;

/** The table gets each column twice: the release announces `first_NAME`, and this version `later_NAME`. */
const columns: Columns = {
  small: ["smallint", "1", "INTEGER"],
  large: ["bigint", "1", "BIGINT"],
  share: ["real", "1", "FLOAT"],
  price: ["numeric(8,2)", "1", "DECIMAL(8,2)"],
  bytes: ["bytea", "\\x00ff", "BLOB"],
  day: ["date", "2026-01-31", "DATE"],
  clock: ["time", "13:45", "TIME"],
  local: ["timestamp", "2026-01-31 13:45", "TIMESTAMP"],
  instant: ["timestamptz", "2026-01-31 13:45Z", "TIMESTAMP WITH TIME ZONE"],
  doc: ["jsonb", "[1]", "JSON"],
};

export function typeChecks(update: Update): UpdateChecks {
  if (peersMissing) throw new Error(peersMissing);
  const { routers, database: { sql, url }, folder, applyLine } = update;
  const addColumns = (prefix: string) =>
    sql.unsafe(
      `alter table numbers ${
        Object.entries(columns).map(([name, [type, value]]) =>
          `add ${prefix}${name} ${type} default '${value}'`
        )
      }`,
    );
  let steps = 0;

  return {
    stepNumbers: 1_000,
    pauseMs: 500,

    async atStart() {
      await addColumns("first_");
      const source = { url, tables: ["numbers"] };
      await applyLine("mirror", [
        { connector: { postgres: { ...source, existing_rows: true } } },
        { function: "export default (r) => r;" },
        {
          connector: {
            postgres: { url, mirror: true, table: "copy.{{table}}" },
          },
        },
      ]);
      await applyLine("lake", [
        { connector: { postgres: source } },
        { function: "export default (r) => ({ json: r.json.after });" },
        {
          connector: { file: { folder: `${folder}/lake`, format: "parquet" } },
          batch: { max_records: 5_000, max_bytes: 8_000_000, linger: "500ms" },
        },
      ]);
      await applyUnique(update);
      // A change before its slot exists would not reach the lake.
      await until(async () =>
        (await sql`select from pg_stat_replication where state = 'streaming'`)
          .length === 3
      );
    },

    atEachStep: () => assertUnique(update, ++steps),

    whileStopped: async () => void await addColumns("later_"),

    async atEnd(sent) {
      // The mirror has a function, so its new columns need a confirmation.
      const isLeftOut = async () =>
        /numbers +left out/.test(
          (await routers.ctl("status", "mirror")).stdout,
        );
      await until(isLeftOut);
      await said(routers, "recopy", "mirror", "public.numbers");
      await until(async () => !await isLeftOut());
      assertMatch(
        await said(routers, "verify", "mirror"),
        new RegExp(`public.numbers +${sent} +0 +0 +0 +0`),
      );
      await assertLake(folder, sent);
      for (const list of [["gaps"], ["letters", "list"]]) {
        assertEquals(
          JSON.parse(await said(routers, ...list, "-o", "json")),
          [],
        );
      }
    },
  };
}

/** DuckDB must find each number, and only one type for each column in all files. */
async function assertLake(folder: string, sent: number): Promise<void> {
  const query = async (sql: string) =>
    JSON.parse(await peers(folder, "query", sql));
  const numbers =
    "select count(distinct n) from read_parquet('lake/*.parquet', union_by_name = true)";
  const progress = async (): Promise<number> => (await query(numbers))[0][0];
  await until(async () => await progress() === sent, { progress });
  const described = globSync(`${folder}/lake/*.parquet`)
    .map((path) => `select column_name, column_type from (describe '${path}')`);
  const expected = ["first_", "later_"].flatMap((prefix) =>
    Object.entries(columns).map(([name, [, , type]]) => [prefix + name, type])
  );
  assertEquals(
    (await query(described.join(" union "))).sort(),
    [["n", "INTEGER"], ["note", "VARCHAR"], ...expected].sort(),
  );
}
