/** A failure lets no older row overwrite a newer one. */
import { assertEquals } from "@std/assert";
import { testOrSkip } from "../../fixtures/process/test_or_skip.ts";
import { EmbeddedRouter } from "../../fixtures/routers/embedded_router.ts";
import { until } from "../../fixtures/time/until.ts";
import {
  postgresMissing,
  PostgresServer,
} from "../../fixtures/servers/postgres.ts";

testOrSkip(
  postgresMissing,
  "an upsert gets no record after a later one",
  async () => {
    await using server = await PostgresServer.start();
    await using router = await EmbeddedRouter.start();
    const { sql, url } = server;
    // The first record fails ten times, and would be overtaken if the router tried the second one.
    await sql.unsafe(
      `create table stock (id int primary key, n int); create sequence tries;
    create function fail() returns trigger language plpgsql as $$ begin
      if new.n = 1 and nextval('tries') <= 10 then
        raise 'down' using errcode = '58030';
      end if;
      return new;
    end $$;
    create trigger fail before insert on stock for each row execute function fail()`,
    );
    await router.apply(`id: stock
enabled: true
stages:
  - { id: in, connector: { generate: { count: 2, rate: 1000, template: '{"id":1,"n":{{n}}}' } } }
  - id: out
    connector: { postgres: { url: "${url}", table: stock, on_conflict: update } }
    batch: { max_records: 1 }
    retry: { max_attempts: 2, initial_backoff: 2ms, max_backoff: 20ms }
edges: [in -> out]`);
    await until(async () =>
      (await router.stage("stock", "out"))?.recordsProcessed === 2n
    );
    assertEquals([...await sql`select n from stock`], [{ n: 2 }]);
    assertEquals((await router.stage("stock", "out"))!.recordsDeadLettered, 0n);
  },
);
