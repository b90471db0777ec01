/**
 * Goal: this version finishes a `cutover` that release ad00571 has prepared, and respects one that the
 * release has finished. Method: the release comes from the Git history, and `pg_dump` reads both sides.
 */
import { assertEquals } from "@std/assert";
import { testOrSkip } from "../fixtures/process/test_or_skip.ts";
import {
  releaseMissing,
  withVersions,
} from "../fixtures/releases/released_source.ts";
import { said } from "../fixtures/releases/watching.ts";
import { HostedRouter } from "../fixtures/routers/hosted_router.ts";
import { Moving, type Report } from "../integration/cutover/moving.ts";
import {
  postgresMissing,
  PostgresServer,
} from "../fixtures/servers/postgres.ts";

/** Only the switch copies the keyless table, and creates the identity. */
const shop = `
  create table customers (id serial primary key, email text not null unique);
  create table orders (
    id bigserial primary key, customer int references customers, total numeric check (total > 0),
    number int generated always as identity);
  create index by_total on orders (total);
  create view totals as select customer, sum(total) from orders group by 1;
  create table keyless as select 1 as n;
  create schema reports;
  create view reports.emails as select email from customers;
  insert into customers (email) values ('zoë@example.com');
  insert into orders (customer, total) values (1, 1.50)`;

/** The schema would stay as the target's own, but the release has noted that it has created it. */
const migration = `
  drop schema reports cascade;
  drop index by_total;
  create index by_customer on orders (customer);
  insert into orders (customer, total) values (1, 7)`;

testOrSkip(
  postgresMissing ?? await releaseMissing("ad00571"),
  "a cutover of release ad00571",
  (t) =>
    withVersions("ad00571", async ({ released, present }) => {
      await using server = await PostgresServer.start();
      await using old = await HostedRouter.start(released);
      await using prepared = await Moving.create("prepared", old, server);
      await using finished = await Moving.create("finished", old, server);
      for (const moving of [prepared, finished]) {
        await moving.allowReplica();
        await moving.source.unsafe(shop);
        await moving.mirror();
      }
      await prepared.defaultCutover(0, "--prepare");
      await finished.defaultCutover(0);
      old.process.signal("SIGTERM");
      await old.process.ended();
      await prepared.source.unsafe(migration);
      await finished.target`update orders set total = 99`;

      await using router = await HostedRouter.start(present);
      const cutover = async ({ id }: Moving): Promise<Report> =>
        JSON.parse(
          await said(router, "cutover", id, "--no-freeze", "-o", "json"),
        );

      await t.step(
        "ends with equal schemas, rows and sequences if it was prepared",
        async () => {
          const { phase, copies } = await cutover(prepared);
          assertEquals([phase, copies], ["switched", ["public.keyless"]]);
          await prepared.assertEqualDumps();
          await prepared.assertEqualData();
          assertEquals(await prepared.hasSlot(), false);
        },
      );

      await t.step(
        "keeps the application's writes if it is repeated",
        async () => {
          await cutover(finished);
          assertEquals(
            [...await finished.target`select total from orders`],
            [{
              total: "99",
            }],
          );
          assertEquals(await finished.hasSlot(), false);
        },
      );
    }),
);
