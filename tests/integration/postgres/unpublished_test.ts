/** Goal: a table that a source of changes skips opens a problem, and its advice helps. Method: a real router. */
import { AdminClient } from "../../../lib/pipelines/apply/admin_client.ts";
import { testOrSkip } from "../../fixtures/process/test_or_skip.ts";
import { HostedRouter } from "../../fixtures/routers/hosted_router.ts";
import { shortenPolls } from "../../fixtures/time/short_polls.ts";
import { until } from "../../fixtures/time/until.ts";
import {
  postgresMissing,
  PostgresServer,
} from "../../fixtures/servers/postgres.ts";

shortenPolls();

testOrSkip(
  postgresMissing,
  "a matched table without a key is a problem, until a key or exclude",
  async () => {
    await using server = await PostgresServer.start();
    await using router = await HostedRouter.start();
    const { sql, url } = server;
    const apply = (exclude?: readonly string[]) =>
      router.apply(JSON.stringify({
        id: "p",
        enabled: true,
        edges: ["read -> write"],
        stages: [
          {
            id: "read",
            connector: { postgres: { url, tables: ["public.*"], exclude } },
          },
          { id: "write", connector: { log: {} } },
        ],
      }));
    const untilLeftOut = async (tables: RegExp) => {
      await using admin = await AdminClient.connect(router.url);
      await until(async () => {
        const { open } = await admin.problems();
        const found = open.find(({ kind }) => kind === "data_left_out");
        return tables.test(found?.detail ?? "none");
      });
    };
    const send = async (table: string, id: string) => {
      await sql.unsafe(`insert into ${table} values ('${id}')`);
      await until(() => router.logged.some((it) => it.includes(id)));
    };
    await sql`create table orders (id text primary key)`;
    await apply();
    await send("orders", "first");

    await sql.unsafe("create table tags (id text); create table notes ()");
    await untilLeftOut(/notes, tags/);
    await router.restart();
    await untilLeftOut(/notes, tags/);

    await apply(["public.notes"]);
    await untilLeftOut(/^tables=tags$/);

    await sql`alter table tags add primary key (id)`;
    await untilLeftOut(/^none$/);
    await send("tags", "gift");
  },
);
