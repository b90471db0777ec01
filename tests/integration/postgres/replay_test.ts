/** The dead letters of an upsert, and their replay. */
import { assertEquals, assertStringIncludes } from "@std/assert";
import { freePort } from "../../fixtures/process/free_ports.ts";
import { testOrSkip } from "../../fixtures/process/test_or_skip.ts";
import { ownerHeaders } from "../../fixtures/routers/dashboard_login.ts";
import { HostedRouter } from "../../fixtures/routers/hosted_router.ts";
import { until } from "../../fixtures/time/until.ts";
import {
  postgresMissing,
  PostgresServer,
} from "../../fixtures/servers/postgres.ts";

testOrSkip(
  postgresMissing,
  "postgres sink finds the rows behind unknown errors, and refuses their replay until it has a version",
  async () => {
    await using server = await PostgresServer.start();
    const { sql, url } = server;
    await sql`create table payments (id int primary key, v int)`;
    await sql`create function guard() returns trigger language plpgsql as $$ begin
      if new.id = 3 then raise 'account is closed' using errcode = 'U0001'; end if;
      if new.id = 7 then execute 'table nowhere'; end if;
      return new; end $$`;
    await sql`create trigger guard before insert on payments for each row execute function guard()`;
    const dashboard = `127.0.0.1:${freePort()}`;
    await using router = await HostedRouter.start({ http: dashboard });
    const apply = (more: object) =>
      router.apply(JSON.stringify({
        id: "pay",
        enabled: true,
        stages: [
          {
            id: "in",
            connector: {
              generate: {
                rate: 1_000,
                count: 20,
                template: '{"id":{{n}},"v":1}',
              },
            },
          },
          {
            id: "out",
            on_error: "dead_letter",
            retry: { max_attempts: 2 },
            connector: {
              postgres: {
                url,
                table: "payments",
                on_conflict: "update",
                ...more,
              },
            },
          },
        ],
        edges: ["in -> out"],
      }));
    await apply({});
    await until(async () => await server.count("payments") === 18);
    await until(async () =>
      /closed[^]*nowhere/.test((await router.ctl("letters", "list")).stdout)
    );
    const origin = `http://${dashboard}`;
    const asked = await fetch(`${origin}/api/replay?pipeline=pay`, {
      method: "POST",
      headers: { ...await ownerHeaders(router.url), origin },
    });
    assertStringIncludes(await asked.text(), "may overwrite a newer row");
    const replay = () => router.ctl("letters", "replay", "--all");
    assertStringIncludes(
      (await replay()).stderr,
      "may overwrite a newer row",
    );
    await apply({ version: "v" });
    await sql`drop trigger guard on payments`;
    const { code, stderr } = await replay();
    assertEquals([code, stderr], [0, ""]);
    assertEquals(await server.count("payments"), 20);
  },
);
