/**
 * Goal: this version goes on from what release ad00571 has noted about the tables of PostgreSQL and
 * MySQL. Method: these notes name a server, so the release comes from the Git history. The tables
 * change while no router runs.
 */
import { assertEquals } from "@std/assert";
import { testOrSkip } from "../fixtures/process/test_or_skip.ts";
import { chain, file, linesOf, push } from "../fixtures/releases/pipelines.ts";
import {
  releaseMissing,
  withVersions,
} from "../fixtures/releases/released_source.ts";
import { copyPhases, untilEqual } from "../fixtures/releases/watching.ts";
import { HostedRouter } from "../fixtures/routers/hosted_router.ts";
import {
  postgresMissing,
  PostgresServer,
} from "../fixtures/servers/postgres.ts";
import { shopMissing, startShop } from "./shops.ts";

const tables = `
  create table users (id int primary key, name text, password text);
  create table stuck (id int primary key);
  create table events (id int primary key);
  insert into users values (1, 'Zoë', 'secret');
  insert into stuck values (1);
  insert into events values (1), (3)`;

/** The release follows these. The target refuses the row of `stuck`. */
const earlier = `
  alter table users rename column password to digest;
  insert into stuck values (2);
  insert into users values (2, 'Max', 'secret')`;

/** The event 2 is late: it lies below the cursor, but in the overlap. */
const later = `
  alter table users rename column name to title;
  alter table users rename to people;
  insert into people values (3, 'Ada', 'secret');
  insert into events values (2), (4)`;

for (const kind of ["postgres", "mysql"] as const) {
  testOrSkip(
    shopMissing(kind) ?? postgresMissing ?? await releaseMissing("ad00571"),
    `the notes of release ad00571 about tables of ${kind}`,
    (t) =>
      withVersions("ad00571", async ({ folder, released, present }) => {
        await using shop = await startShop(kind);
        await using target = await PostgresServer.start();
        const { url, schema } = shop, { sql } = target;
        const atShop = (options: object) => ({
          connector: { [kind]: { url, ...options } },
        });
        const copyOf = (table: string) => () =>
          sql.unsafe(`select t::text from ${schema}.${table} t order by 1`)
            .values()
            .then((rows) => rows.flat(), String);
        const events = () =>
          linesOf(`${folder}/events.jsonl`).map((line) => JSON.parse(line).id);
        const pipelines = [
          chain("shop", {
            read: atShop({
              tables: [`${schema}.*`],
              exclude: ["events", "made"],
              existing_rows: true,
              exclude_columns: ["users.password"],
            }),
            copy: {
              connector: { postgres: { url: target.url, mirror: true } },
            },
          }),
          chain("events", {
            read: atShop({
              query: "select * from events",
              cursor: "id",
              key: ["id"],
            }),
            out: file({ path: "events.jsonl" }),
          }),
          chain("made", {
            in: { source: "made" },
            out: atShop({ table: "made", create: true }),
          }),
        ];
        await shop.run(tables);
        {
          await using router = await HostedRouter.start(released);
          const phases = () => copyPhases(router, "shop");
          const users = `${schema}.users following`;
          await router.apply(
            pipelines.map((it) => JSON.stringify(it)).join("\n---\n"),
          );
          await push(router, "made", 1, { n: 1 });
          await untilEqual(router, phases, [
            `${schema}.stuck following`,
            users,
          ]);
          await sql.unsafe(
            `alter table ${schema}.stuck add constraint own check (id < 2)`,
          );
          await shop.run(earlier);
          await untilEqual(router, copyOf("users"), ["(1,Zoë)", "(2,Max)"]);
          await router.process.line("waits, and the others go on");
          await untilEqual(router, events, [1, 3]);
          router.process.signal("SIGTERM");
          await router.process.ended();
        }
        await shop.run(later);
        await sql.unsafe(`alter table ${schema}.stuck drop constraint own`);
        await using router = await HostedRouter.start(present);

        await t.step(
          "a mirror follows renames, and keeps a renamed column excluded",
          async () => {
            await untilEqual(router, copyOf("people"), [
              "(1,Zoë)",
              "(2,Max)",
              "(3,Ada)",
            ]);
            assertEquals(
              (await sql`select from pg_tables where tablename = 'users'`)
                .length,
              0,
            );
          },
        );

        await t.step(
          "a waiting table gets the row that was skipped",
          () => untilEqual(router, copyOf("stuck"), ["(1)", "(2)"]),
        );

        await t.step(
          "a query sends only new and late rows",
          () => untilEqual(router, events, [1, 3, 2, 4]),
        );

        await t.step(
          "a sink widens a column that the release has made",
          async () => {
            await push(router, "made", 2, { n: "many" });
            const rows = await shop.run("select n from made order by n");
            assertEquals([...rows], [{ n: "1" }, { n: "many" }]);
          },
        );
      }),
  );
}
