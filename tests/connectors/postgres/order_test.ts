/** The search for a bad record lets no older row overwrite a newer one. */
import { assertEquals, assertMatch } from "@std/assert";
import { testOrSkip } from "../../fixtures/process/test_or_skip.ts";
import { EmbeddedRouter } from "../../fixtures/routers/embedded_router.ts";
import { until } from "../../fixtures/time/until.ts";
import { postgresMissing, PostgresServer } from "../servers/postgres.ts";

testOrSkip(
  postgresMissing,
  "an upsert gets no record after a later one",
  async () => {
    await using server = await PostgresServer.start();
    await using router = await EmbeddedRouter.start();
    const { sql, url } = server;
    // The outage ends with the second record, which the router sends as a test.
    await sql.unsafe(`create table stock (id int primary key, n int);
    create function fail() returns trigger language plpgsql as $$ begin
      if new.n = 1 and not exists(select from stock) then
        raise 'down' using errcode = '58030';
      end if;
      return new;
    end $$;
    create trigger fail before insert on stock for each row execute function fail()`);
    await router.apply(`id: stock
enabled: true
stages:
  - { id: in, connector: { generate: { count: 2, rate: 1000, template: '{"id":1,"n":{{n}}}' } } }
  - id: out
    connector: { postgres: { url: "${url}", table: stock, on_conflict: update } }
    batch: { max_records: 1 }
    retry: { max_attempts: 2, initial_backoff: 2ms }
edges: [in -> out]`);
    await until(async () =>
      (await router.stage("stock", "out"))?.recordsProcessed === 2n
    );
    assertEquals([...await sql`select n from stock`], [{ n: 2 }]);
    assertEquals((await router.stage("stock", "out"))!.recordsDeadLettered, 1n);
    assertMatch(
      (await router.ctl("letters", "list", "-o", "json")).stdout,
      /down.*If an outage ended just then/,
    );
  },
);
