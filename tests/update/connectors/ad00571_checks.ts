/**
 * The update from release ad00571: this version takes over mirrors from both databases and a query.
 * It also keeps the keys of `dedupe`, in a stage that one router runs for the others.
 */
import { assertEquals, assertMatch } from "@std/assert";
import { said } from "../../fixtures/releases/watching.ts";
import { until } from "../../fixtures/time/until.ts";
import { mysqlMissing, MySqlServer } from "../../fixtures/servers/mysql.ts";
import { applyUnique, assertUnique } from "./unique_keys.ts";
import type { Update, UpdateChecks } from "./update_checks.ts";

export async function mirrorChecks(
  update: Update,
): Promise<UpdateChecks & { readonly mysql: MySqlServer }> {
  const missing = mysqlMissing("mysql");
  if (missing) throw new Error(missing);
  const { routers, database: { sql, url }, stack, applyLine } = update;
  const mysql = stack.use(await MySqlServer.start("mysql"));
  const sources = { postgres: url, mysql: mysql.url };
  const copies = Object.keys(sources).map((name) => `of_${name}.numbers`);
  const targets = [...copies, "queried"];
  const countOf = async (rows: string): Promise<number> =>
    (await sql.unsafe(`select count(*)::int from ${rows}`))[0]!.count;
  let steps = 0;

  async function catchUp(): Promise<void> {
    const sent = await countOf("numbers");
    for (const table of targets) {
      // A mirror creates its table after its start.
      await until(async () => await countOf(table).catch(() => -1) >= sent, {
        progress: () => countOf(table),
      });
    }
  }

  return {
    mysql,
    stepNumbers: 500,
    pauseMs: 1_000,

    async atStart() {
      await mysql.query("create table numbers (n int primary key, note text)");
      for (const [name, from] of Object.entries(sources)) {
        const read = { url: from, tables: ["numbers"], existing_rows: true };
        const copy = { url, mirror: true, table: `of_${name}.{{table}}` };
        await applyLine(`${name}-mirror`, [
          { connector: { [name]: read } },
          { connector: { postgres: copy } },
        ]);
      }
      await sql`create table queried (like numbers including all)`;
      const query = {
        query: "select * from numbers",
        cursor: "n",
        key: ["n"],
        every: "1s",
      };
      await applyLine("query", [
        { connector: { mysql: { url: mysql.url, ...query } } },
        {
          connector: {
            postgres: { url, table: "queried", on_conflict: "nothing" },
          },
        },
      ]);
      // In an update node by node, batches pass from each version to the other.
      await applyUnique(update, { routers: [2] });
    },

    load: (rows) =>
      mysql.query(
        `insert into numbers values ${
          rows.map(({ n, note }) => `(${n}, '${note}')`)
        }`,
      ),

    async atEachStep() {
      await assertUnique(update, ++steps);
      await catchUp();
    },

    async atEnd(sent) {
      await catchUp();
      // Only the stored holder of a partition shows that the killed release may still have written.
      assertMatch(
        routers.nodes.flatMap(({ process }) => process.lines).join("\n"),
        /Partition taken over/,
      );
      for (const table of targets) {
        const equal = await countOf(
          `${table} t join numbers s using (n, note)`,
        );
        assertEquals([equal, await countOf(table)], [sent, sent], table);
      }
      for (const name of Object.keys(sources)) {
        assertMatch(
          await said(routers, "verify", `${name}-mirror`),
          new RegExp(`numbers +${sent} +0 +0 +0 +0`),
        );
      }
      assertEquals(JSON.parse(await said(routers, "gaps", "-o", "json")), []);
    },
  };
}
