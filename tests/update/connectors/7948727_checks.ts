/**
 * The update from release 7948727 has the checks of ad00571. This version also takes over a mirror with a
 * cascade and a table without a key, and its readers see only whole transactions.
 */
import { assertEquals } from "@std/assert";
import { until } from "../../fixtures/time/until.ts";
import { mirrorChecks } from "./ad00571_checks.ts";
import type { Update, UpdateChecks } from "./update_checks.ts";

export async function transactionChecks(update: Update): Promise<UpdateChecks> {
  const { mysql, ...checks } = await mirrorChecks(update);
  const { database: { sql, url }, applyLine } = update;
  const counts = async (): Promise<number[]> =>
    (await sql`select (select count(*)::int from kin.rounds), (select count(*)::int from kin.parts),
      (select count(*)::int from kin.steps), (select max(id) from kin.rounds)`
      .values())[0]!;
  const progress = () => counts().then(String, String);
  let round = 0, steps = 0;

  return {
    ...checks,

    async atStart() {
      await checks.atStart!();
      await mysql.query(
        "create table rounds (id int primary key)",
        "create table parts (id int primary key, round int, foreign key (round) references rounds (id) on delete cascade)",
        "create table steps (note text)",
      );
      const read = {
        url: mysql.url,
        tables: ["rounds", "parts", "steps"],
        existing_rows: true,
      };
      await applyLine("kin", [
        { connector: { mysql: read } },
        {
          connector: {
            postgres: { url, mirror: true, table: "kin.{{table}}" },
          },
          batch: { max_records: 16 },
        },
      ]);
    },

    /** Each transaction replaces the only round, and so its 20 parts. */
    async load(rows) {
      await checks.load!(rows);
      await mysql.query(
        "begin",
        `insert into rounds values (${++round})`,
        `insert into parts values ${
          rows.slice(0, 20).map(({ n }) => `(${n}, ${round})`)
        }`,
        `delete from rounds where id < ${round}`,
        "commit",
      );
      if (steps > 1) assertEquals((await counts()).slice(0, 2), [1, 20]);
    },

    async atEachStep() {
      await checks.atEachStep!();
      await mysql.query("insert into steps values ('step')");
      await until(
        async () => (await counts().catch(() => []))[2] === steps + 1,
        { progress },
      );
      steps++;
    },

    async atEnd(sent) {
      await checks.atEnd(sent);
      await until(async () => (await counts())[3] === round, { progress });
      assertEquals(await counts(), [1, 20, steps, round]);
    },
  };
}
