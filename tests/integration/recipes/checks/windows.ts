/** Totals, counts and sessions stay right after a crash, repeats and late events. */
import { DatabaseSync } from "node:sqlite";
import { assertEquals } from "@std/assert";
import { readSource } from "../../../../lib/pack/package_files.ts";
import type { RecipeChecks } from "../../../fixtures/manual/recipe.ts";
import { until } from "../../../fixtures/time/until.ts";
import {
  postgresMissing,
  PostgresServer,
} from "../../../fixtures/servers/postgres.ts";

export const checks: RecipeChecks = {
  "Usage for each customer": async (recipe) => {
    const push = (id: number, at: string, customer: string, cost: number) => {
      const call = JSON.stringify({ id, at, customer, cost });
      return recipe.shell(`echo '${call}' | conveyor push api`);
    };
    const alerts = (): string[] =>
      recipe.read("alerts.jsonl").split("\n").slice(0, -1).map((line) => {
        const { window_start, customer } = JSON.parse(line);
        return `${window_start.slice(0, 10)} ${customer}`;
      });
    recipe.replace("overlap: 7d", "overlap: 7d\n        every: 1s");
    await recipe.run();
    await push(4, "2026-01-31T23:59:59Z", "ada", 0.1);
    await push(9, "2999-01-01T00:00:00Z", "fast-clock", 10);
    await push(5, "2026-02-07T00:00:00Z", "ada", 10);
    await until(() => alerts().includes("2026-02-07 ada"));
    await push(6, "2026-01-30T12:00:00Z", "too-late", 10);
    await push(7, "2026-01-31T12:00:00Z", "bob", 4);
    await until(() => alerts().includes("2026-01-31 bob"));
    assertEquals(alerts(), [
      "2026-01-31 ada",
      "2026-02-07 ada",
      "2026-01-31 bob",
    ]);

    await recipe.crash();
    await recipe.shell(`conveyor serve usage.yaml &
      until conveyor get usage >/dev/null 2>&1; do sleep 0.2; done
      conveyor push api -f calls.jsonl`);
    await push(8, "2026-02-08T00:00:00Z", "eve", 11);
    await until(() => alerts().includes("2026-02-08 eve"));
    using database = new DatabaseSync(`${recipe.folder}/usage.db`);
    const rows = database.prepare(
      "select date(window_start), customer, calls, cost from usage order by 1, 2",
    ).all();
    assertEquals(rows.map(Object.values), [
      ["2026-01-30", "too-late", 1, 10],
      ["2026-01-31", "ada", 3, 10.3],
      ["2026-01-31", "bob", 2, 10],
      ["2026-02-07", "ada", 1, 10],
      ["2026-02-08", "eve", 1, 11],
      ["2999-01-01", "fast-clock", 1, 10],
    ]);
    await recipe.shell("conveyor test");
  },
  "Count each minute and alert": {
    missing: postgresMissing,
    async check(recipe) {
      await using database = await PostgresServer.start();
      const { sql } = database, alerts = new Set<string>();
      const timeOf = (minute: string) =>
        new Date(minute).toISOString().slice(11, 16);
      await using webhook = Deno.serve(
        { hostname: "127.0.0.1", port: 0, onListen: () => {} },
        async (request) => {
          alerts.add(timeOf((await request.json()).minute));
          return new Response();
        },
      );
      const log = (...lines: string[]) =>
        Deno.writeTextFileSync(
          `${recipe.folder}/requests.txt`,
          `${lines.join("\n")}\n`,
          { append: true },
        );
      const hasCounts = (...expected: string[]) =>
        until(async () => {
          const rows = await sql`select * from counts order by minute`.catch(
            () => [],
          );
          const found = rows.map(({ minute, requests, errors }) =>
            `${timeOf(minute)} ${requests} ${errors}`
          );
          return found.join() === expected.join();
        });
      const page = readSource("docs/tasks/recipes.md");
      await sql.unsafe(/^create table requests [^`]*/m.exec(page)![0]);
      recipe.replace("postgres://ada@localhost/shop", database.url);
      recipe.replace(
        "https://alerts.example.com",
        `http://127.0.0.1:${webhook.addr.port}`,
      );
      recipe.replace("every: 10s", "every: 1s");
      await recipe.runNext();
      await hasCounts("08:00 2 1", "08:01 2 2");
      await until(() => alerts.size > 0);
      assertEquals([...alerts], ["08:01"]);

      await sql.begin(async (locker) => {
        await locker`lock table requests in share mode`;
        log(
          "2999-01-01T00:00:00Z wrong-clock 200",
          "1969-12-31T23:59:59.500Z too-late 200",
          "2026-01-31T08:01:10Z c 500",
          "2026-01-31T08:00:50Z late 500",
          "2026-01-31T08:02:00Z new 200",
        );
        await until(async () =>
          (await locker`select from pg_locks where not granted`).length > 0
        );
        await recipe.crash();
      });
      await recipe.shell("conveyor serve pipelines &");
      const recent = ["08:00 3 2", "08:01 2 2", "08:02 1 0"];
      await hasCounts(...recent);
      await until(() => alerts.size > 1);
      await recipe.run();
      await hasCounts("23:59 1 0", ...recent);
      assertEquals([...alerts], ["08:01", "08:00"]);
      await recipe.shell("kill $!; wait $! || true");
    },
  },
  "Group clicks into sessions": async (recipe) => {
    const sessions = (): unknown[] => {
      using database = new DatabaseSync(`${recipe.folder}/site.db`);
      return database.prepare(
        "select visitor, time(started), seconds, clicks from sessions order by 1, 2",
      ).all().map(Object.values);
    };
    const bob = ["bob", "08:05:00", 0, 1];
    await recipe.runNext();
    assertEquals(sessions(), [
      ["ada", "08:00:00", 600, 2],
      ["ada", "09:00:00", 0, 1],
      bob,
    ]);
    await recipe.crash();
    await recipe.shell(`conveyor serve clicks.yaml &
      until conveyor get clicks >/dev/null 2>&1; do sleep 0.2; done
      tail -2 clicks.jsonl | conveyor push site`);
    await recipe.run();
    assertEquals(sessions(), [["ada", "08:00:00", 3_600, 4], bob]);
  },
};
