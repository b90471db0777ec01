/** A mirror that lacks changes must stop, and `recopy` alone must mend it. */
import { assertEquals, assertStringIncludes } from "@std/assert";
import { testOrSkip } from "../../fixtures/process/test_or_skip.ts";
import { storedText } from "../../fixtures/releases/watching.ts";
import { HostedRouter } from "../../fixtures/routers/hosted_router.ts";
import { until } from "../../fixtures/time/until.ts";
import { natsMissing, NatsServer } from "../../fixtures/servers/nats.ts";
import {
  postgresMissing,
  PostgresServer,
} from "../../fixtures/servers/postgres.ts";
import { Trial } from "./trial.ts";

testOrSkip(postgresMissing, "a mirror that lacks rows", async (t) => {
  await using server = await PostgresServer.start();
  await using router = await HostedRouter.start();
  const start = (id: string) => Trial.start(server, router, id);
  const items = `create table items (id int primary key, name text);
    insert into items select n, 'name ' || n from generate_series(1, 5) n`;
  const others = items.replaceAll("items", "others");

  await t.step("stops if it goes back to tables that it had left", async () => {
    await using trial = await start("former");
    const sink = { table: "first.{{table}}" };
    await trial.source.unsafe(items);
    await trial.apply({ sink });
    await until(async () =>
      (await router.ctl("status")).stdout.includes("1 of 1 tables copied")
    );
    await trial.apply();
    await trial.source`delete from items where id = 1`;
    await trial.stopped("copy", "Run: conveyor recopy former");
    await router.ctl("recopy", "former");
    await trial.equal();
    await trial.apply({ sink });
    await trial.source`delete from items where id = 2`;
    await trial.stopped("copy", "Run: conveyor recopy former");
  });

  await t.step(
    "reports the changes that it has missed while it was no mirror",
    async () => {
      await using trial = await start("back");
      await trial.source.unsafe(items);
      await trial.apply();
      await trial.equal();
      await trial.target`create table ops (op text)`;
      await trial.apply({
        sink: { mirror: false, table: "ops", unknown_fields: "ignore" },
      });
      await trial.source`delete from items where id = 1`;
      await until(async () =>
        (await trial.target`select from ops where op = 'delete'`).length > 0
      );
      await trial.apply();
      assertStringIncludes(
        (await router.ctl("status")).stdout,
        "lacks its earlier changes",
      );
      await router.ctl("recopy", "back");
      await trial.equal();
      assertEquals((await router.ctl("gaps", "-o", "json")).stdout, "[]\n");
    },
  );

  await t.step("follows one new primary key after another", async () => {
    await using trial = await start("rekeyed");
    await trial.source.unsafe(items);
    await trial.apply();
    for (
      const migration of [
        `alter table items add part int default 1, drop constraint items_pkey, add primary key (id, part);
        insert into items values (1, 'again', 2)`,
        "alter table items drop id, add primary key (name)",
      ]
    ) {
      await trial.equal();
      await trial.source.unsafe(migration);
    }
    await trial.source`insert into items values ('new', 1)`;
    await trial.equal();
  });

  await t.step(
    "sees no gap in a table that is renamed between writes",
    async () => {
      await using trial = await start("renamed");
      const { source } = trial;
      await source.unsafe(`${items}; ${others}`);
      await trial.apply();
      await trial.equal();
      await source.unsafe(
        "alter table items rename to a; delete from a where id = 1",
      );
      await trial.equal();
      await source.unsafe(
        `alter table a rename to b; delete from b where id = 2;
      alter table b rename to a`,
      );
      await trial.equal();
      await source.unsafe(
        `alter table a rename name to title; update a set title = 'new';
      alter table a rename title to name`,
      );
      await trial.equal();
      await router.ctl("disable", "renamed");
      await source.unsafe(
        `alter table a rename to c; delete from c where id = 3;
      alter table others rename to d; delete from d where id = 1; drop table d`,
      );
      await router.ctl("enable", "renamed");
      await trial.equal();
    },
  );
});

testOrSkip(
  postgresMissing ?? natsMissing,
  "a mirror stops at a gap of its buffer until recopy",
  async () => {
    await using server = await PostgresServer.start();
    await using nats = await NatsServer.start();
    await using router = await HostedRouter.start();
    await using trial = await Trial.start(server, router, "purged");
    const { source, target } = trial;
    const servers = [nats.address];
    await source`create table items as select generate_series(1, 5) id`;
    await source`alter table items add primary key (id)`;
    await trial.apply({
      buffer: { jetstream: { servers, stream: "purged", partitions: 1 } },
      sink: { on_misfit: "stop" },
    });
    await trial.equal();
    await target`alter table items add constraint small check (id < 6)`;
    await source`insert into items values (6)`;
    await trial.stopped("copy", "small");
    // After the kill, only a stored cursor inside the refused message shows the gap.
    const { state } = await nats.use(({ manager }) =>
      manager.streams.info("purged")
    );
    const inside = new RegExp(`"buffer \\d+ ${state.last_seq} \\d+ [1-9]`);
    await until(async () =>
      inside.test(await storedText(router, "purged/read.from-buffer"))
    );
    await router.ctl("disable", "purged");
    await router.restart();
    await nats.use(({ manager }) => manager.streams.purge("purged"));
    await target`alter table items drop constraint small`;
    await router.ctl("enable", "purged");
    await until(async () =>
      (await router.ctl("status", "purged")).stdout
        .includes("conveyor recopy purged. The source waits")
    );
    await router.ctl("recopy", "purged");
    await trial.equal();
  },
);

testOrSkip(
  postgresMissing,
  "a mirror takes no dead letter of an earlier version of its pipeline",
  async () => {
    await using server = await PostgresServer.start();
    await using router = await HostedRouter.start();
    await using trial = await Trial.start(server, router, "letters");
    const table = "create table items (id int primary key)";
    await trial.source.unsafe(table);
    // The payload of a change has no field "id". At a table with a key, it would wait.
    await trial.target`create table history (id int not null)`;
    await trial.apply({
      source: { existing_rows: false, tables: ["items"] },
      sink: { mirror: false, table: "history" },
    });
    await trial.source`insert into items values (1)`;
    await until(async () =>
      (await router.ctl("letters", "list")).stdout.includes("copy")
    );
    await trial.apply();
    const { stdout, stderr } = await router.ctl("letters", "replay", "--all");
    assertStringIncludes(stdout + stderr, "would reach a mirror");
    await router.ctl("letters", "discard", "--pipeline", "letters", "--yes");
    await trial.source`insert into items values (2)`;
    await trial.equal();
  },
);
