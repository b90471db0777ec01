/**
 * Goal: a switch from MySQL or MariaDB with a freeze loses no write, wherever it ends. Method: the router is
 * killed at one step after the other. Each time the source is opened with the printed statement, and written.
 * Nobody is a superuser. It runs only with `-- long`.
 */
import { assertEquals, assertRejects, assertStringIncludes } from "@std/assert";
import { VerifyClient } from "../../../clients/verify_client.ts";
import { Connection } from "../../../lib/connectors/mysql/connection.ts";
import { testOrSkip } from "../../fixtures/process/test_or_skip.ts";
import { HostedRouter } from "../../fixtures/routers/hosted_router.ts";
import {
  flavors,
  mysqlMissing,
  MySqlServer,
} from "../../fixtures/servers/mysql.ts";
import {
  postgresMissing,
  PostgresServer,
} from "../../fixtures/servers/postgres.ts";
import { MySqlMoving } from "./mysql_moving.ts";

const steps = [/^confirming/, /^verifying/, /^setting/, /^stopping/];

/** Kills the router when a switch reports this step. Returns the statement that opens the source. */
async function killAt(router: HostedRouter, step: RegExp): Promise<string> {
  await using client = await VerifyClient.connect(router.url);
  let undo = "";
  for await (
    const news of client.cutover({ pipelineId: "shop" })
  ) {
    undo ||= /To open it, run there: (.*)/s.exec(news.warning)?.[1] ?? "";
    if (step.test(news.activity)) {
      return await router.restart().then(() => undo);
    }
  }
  throw new Error(`The run has ended without ${step}`);
}

async function grantFreeze(moving: MySqlMoving): Promise<void> {
  const obstacle = async () =>
    (await moving.defaultCutover(78, "--prepare")).differences[0]!.reason;
  if (moving.from.flavor === "mariadb") {
    assertStringIncludes(
      await obstacle(),
      "log_bin_trust_function_creators = 1",
    );
    await moving.source("set global log_bin_trust_function_creators = 1");
  }
  await moving.source(/GRANT .*/.exec(await obstacle())![0]);
  await moving.source("grant trigger, event, execute on shop.* to reader");
}

for (const flavor of Deno.args.includes("long") ? flavors : []) {
  testOrSkip(
    mysqlMissing(flavor) ?? postgresMissing,
    `a switch that freezes ${flavor}`,
    async (t) => {
      await using from = await MySqlServer.start({ flavor, superuser: false });
      await using server = await PostgresServer.start({ superuser: false });
      await using router = await HostedRouter.start();
      await using moving = await MySqlMoving.create(
        "shop",
        router,
        from,
        server,
      );
      await moving.source(
        "create table orders (id int auto_increment primary key, parent int, foreign key (parent) references orders (id))",
        "create table notes (text varchar(9), key (text))",
        "create user reader identified by 'dolphin'",
        "grant select on shop.* to reader",
        "grant process, replication slave, replication client on *.* to reader",
      );
      await moving.target.unsafe(
        "create table orders (id serial primary key, parent int references orders)",
      );
      using owned = new DisposableStack();
      const application = owned.adopt(
        new Connection({ url: from.url }, {}, true),
        (it) => it.close(),
      );
      await application.ready();
      const write = () =>
        application.query(
          "insert into orders (parent) select max(id) from orders; insert into notes values ('a')",
        );
      const assertFrozen = async () => {
        await assertRejects(
          write,
          Error,
          flavor === "mysql" ? "read only" : "frozen",
        );
        await assertRejects(() =>
          application.query("update notes set text = 'b'")
        );
        await assertRejects(() => application.query("delete from notes"));
      };
      await write();
      await moving.mirror(
        { url: from.url.replace("owner", "reader") },
        { foreign_keys: "at_switch" },
      );
      await t.step("the rights are named before", () => grantFreeze(moving));

      await t.step("a switch that fails opens the source", async () => {
        await moving.target`insert into orders values (99)`;
        assertStringIncludes(
          (await moving.defaultCutover(78)).stderr,
          "wrong rows",
        );
        await moving.target`delete from orders where id = 99`;
        await write();
      });

      // No run can make its seal final before the kill comes.
      await moving.target.unsafe(`
        create function hold() returns trigger language plpgsql as 'begin perform pg_sleep(600); end';
        create trigger hold before update on conveyor.cutovers execute function hold()`);
      for (const step of steps) {
        await t.step(`a kill at ${step.source.slice(1)}`, async () => {
          const undo = await killAt(router, step);
          await assertFrozen();
          await application.query(undo);
          await write();
        });
      }

      await moving.target`drop function hold cascade`;

      await t.step("the last run needs no verification", async () => {
        await moving.cutover(0, "--prepare", "--verify", "before");
        await application.query("insert into orders values ()");
        await moving.defaultCutover(0, "--verify", "before");
        await assertFrozen();
        await moving.target`insert into orders default values`;
        assertEquals(
          await moving.texts(
            `select count(*) from orders union all select count(*) from notes
          union all select count(*) from pg_constraint where contype = 'f' and convalidated`,
          ),
          ["8", "6", "1"],
        );
      });

      await t.step(
        "delete warns of a write after the source was opened",
        async () => {
          const { warnings } = await moving.cutover(0, "--verify", "before");
          await application.query(/run there: (.*)/s.exec(warnings[0]!)![1]!);
          await application.query("delete from notes");
          assertStringIncludes(
            (await router.ctl("delete", "shop")).stderr,
            "lacks these changes: table shop.notes",
          );
        },
      );
    },
  );
}
