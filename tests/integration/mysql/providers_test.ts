/** Runs what `apply` advises, beside a running application and with the rights that a provider gives. */
import { assert, assertEquals, assertMatch, assertRejects } from "@std/assert";
import { Code, ConveyorError } from "../../../lib/base/errors.ts";
import { checkSource } from "../../../lib/connectors/mysql/changes/check.ts";
import { withConnection } from "../../../lib/connectors/mysql/connection.ts";
import { mysqlSink } from "../../../lib/connectors/mysql/definition.ts";
import { driver as sink } from "../../../lib/connectors/mysql/sink.ts";
import { mysqlSource } from "../../../lib/connectors/mysql/source_definition.ts";
import {
  openSink,
  optionsOf,
  stageOf,
} from "../../fixtures/drivers/direct_stage.ts";
import { testOrSkip } from "../../fixtures/process/test_or_skip.ts";
import {
  flavors,
  mysqlMissing,
  MySqlServer,
} from "../../fixtures/servers/mysql.ts";
import { Source } from "./change_source.ts";

/** The refusal or the warnings of `apply`. */
function said(url: string, version?: string): Promise<string> {
  const options = optionsOf(mysqlSource, { url, tables: ["orders"] });
  return withConnection(options, (db) => {
    db.version = version ?? db.version;
    return checkSource(db, options);
  }).then((warnings) => warnings.join("\n"), ({ message }) => message);
}

for (const flavor of flavors) {
  testOrSkip(mysqlMissing(flavor), `${flavor}: advice`, async (t) => {
    await using server = await MySqlServer.start(
      { flavor, superuser: false },
      "--sync-binlog=1",
    );
    const owner = server.url, url = owner.replace("owner", "admin");
    const isMySql = flavor === "mysql";
    const follow = (advice: string) => server.client(advice.split("Run: ")[1]!);
    await server.query("create table orders (id serial)");

    await t.step("is not given to a sound server, or an old one", async () => {
      assertEquals([await said(url), await said(owner)], ["", ""]);
      assertMatch(await said(url, "5.7.44-log"), /version 5.7.44-log. Upgrade/);
    });

    await t.step("tells of the connections that are open", async () => {
      const source = await Source.started(server, { url });
      await server.query("set global binlog_format = mixed");
      await withConnection({ url }, async (pooled) => {
        const advice = await said(url);
        assertMatch(advice, /let the application connect again.*Without SUPER/);
        assertMatch(await said(owner), /parameters.*: binlog_format=ROW$/);
        await follow(advice);
        await pooled.query("insert orders values (1)");
      });
      await server.query("insert orders values (2)");
      assertEquals((await source.read()).length, 1);
      assertMatch(source.gaps[0]!.what, /let the application connect again/);
    });

    if (isMySql) {
      await t.step("breaks no transaction that writes MyISAM", async () => {
        await server.query(
          ...["on_permissive", "off_permissive", "off"].map((mode) =>
            `set global gtid_mode = ${mode}`
          ),
          "set global enforce_gtid_consistency = off",
          "create table log (id serial) engine = MyISAM",
        );
        const order = () =>
          server.client(
            "begin; insert orders values (); insert log values (); commit",
          );
        const trial = await said(url);
        assertMatch(trial, /see "shop.log".*apply again/);
        await follow(trial);
        await order();
        assertMatch(await said(url), /see "shop.log".*Remove them first/);
        await server.query("alter table log engine = InnoDB");
        await follow(await said(url));
        await order();
        assertEquals(await said(url), "");
      });
    }

    await t.step("lengthens a brief retention", async () => {
      await server.query("set global binlog_expire_logs_seconds = 3600");
      assertMatch(await said(owner), /is 3600. Set in the provider's/);
      await follow(await said(url));
      assertEquals(await said(url), "");
    });

    await t.step("names the key that a new table needs", async () => {
      await server.query(
        `set global ${
          isMySql ? "sql_require" : "innodb_force"
        }_primary_key = on`,
      );
      const optionsWith = (more: object) =>
        optionsOf(mysqlSink, { url, table: "made", create: true, ...more });
      const words = 'requires a primary key. Name its columns in "key"';
      await assertRejects(
        () => sink.check!(optionsWith({}), stageOf()),
        Error,
        words,
      );
      await using many = await openSink(
        sink,
        optionsWith({ table: "t{{json.id}}" }),
      );
      await assertRejects(() => many.write(['{"id":1}']), Error, words);
      await sink.check!(optionsWith({ key: ["id"] }), stageOf());
      await using keyed = await openSink(sink, optionsWith({ key: ["id"] }));
      assertEquals(await keyed.write(['{"id":1}']), ["ok"]);
    });

    await t.step("sets the retention of RDS", async () => {
      await server.shutDown();
      await server.restart("--sync-binlog=1", "--log-bin=mysql-bin-changelog");
      await server.query(
        "create table mysql.rds_configuration (name varchar(99) primary key, value varchar(99))",
        "insert mysql.rds_configuration values ('binlog retention hours', null)",
        `create procedure mysql.rds_set_configuration(setting text, hours int)
          update mysql.rds_configuration set value = hours where name = setting`,
        "grant execute on procedure mysql.rds_set_configuration to owner",
        "create user reader identified by 'dolphin'",
        "grant select on shop.* to reader",
        "grant replication slave, replication client on *.* to reader",
      );
      const reader = url.replace("admin", "reader");
      for (const words of [/cannot see the retention/, /hours is NULL/]) {
        const advice = await said(reader);
        assertMatch(advice, words);
        await withConnection(
          server,
          (db) => db.query(advice.split("Run: ")[1]!),
        );
      }
      assertEquals(await said(reader), "");
    });
  });
}

Deno.test("a login by a plugin that the library lacks names the way out", async () => {
  using listener = Deno.listen({ hostname: "127.0.0.1", port: 0 });
  const packet = (number: number, text: string) =>
    Uint8Array.from([
      text.length,
      0,
      0,
      number,
      ...Array.from(text, (it) => it.charCodeAt(0)),
    ]);
  // The greeting of MariaDB, and its request for another plugin.
  const serving = listener.accept().then(async (connection) => {
    using _ = connection;
    await connection.write(packet(
      0,
      `\x0a10.11.6-MariaDB\0\x01\0\0\0saltsalt\0\xfe\xf7\x2d\x02\0\xff\x81\x15${
        "\0".repeat(10)
      }saltsaltsalt\0mysql_native_password\0`,
    ));
    assert(await connection.read(new Uint8Array(1024)));
    await connection.write(packet(2, `\xfeclient_ed25519\0${"s".repeat(32)}`));
    await connection.read(new Uint8Array(1024)).catch(() => {});
  });
  const url = `mysql://ada:x@127.0.0.1:${listener.addr.port}`;
  const error = await assertRejects(
    () => withConnection({ url }, (db) => db.query("do 1")),
    ConveyorError,
    "the plugin client_ed25519, which is not supported. Put a user into",
  );
  assertEquals(error.code, Code.FailedPrecondition);
  await serving;
});
