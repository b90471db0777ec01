/** The source of changes: its records, the changes that have no rows in the binlog, and `apply`. */
import { assertEquals, assertMatch, assertRejects } from "@std/assert";
import {
  firstCursor,
  resumption,
} from "../../../lib/connectors/mysql/changes/gaps.ts";
import { serverLogOf } from "../../../lib/connectors/mysql/changes/server_log.ts";
import { driver } from "../../../lib/connectors/mysql/changes/source.ts";
import { withConnection } from "../../../lib/connectors/mysql/connection.ts";
import { mysqlSource } from "../../../lib/connectors/mysql/source_definition.ts";
import { recordsOf } from "../../fixtures/drivers/batches.ts";
import {
  optionsOf,
  stageOf,
  textOf,
} from "../../fixtures/drivers/direct_stage.ts";
import { Source, testOnBoth } from "./change_source.ts";

testOnBoth("the source of changes", async (server, t) => {
  const isMySql = server.flavor === "mysql";
  await server.query("create table t (id int primary key, v text)");

  await t.step("finds no gap if others commit while it starts", async () => {
    const options = optionsOf(mysqlSource, { url: server.url, tables: ["t"] });
    const log = await withConnection(options, (db) => {
      const lists = db.lists.bind(db);
      db.lists = async (sql, values) => {
        await server.query("insert t values (1, 'a')", "delete from t");
        return await lists(sql, values);
      };
      return serverLogOf(db);
    });
    assertEquals(resumption(firstCursor(log), log).gap, undefined);
  });

  const source = await Source.started(server);

  await t.step(
    "has the payload of postgres, and follows DDL and TRUNCATE",
    async () => {
      await server.query(
        "insert t values (1, 'a')",
        "update t set v = 'b'",
        "alter table t add w int first",
        "delete from t",
        "alter table t drop w",
        "truncate /* x */ table `shop`.t",
      );
      assertEquals(await source.read(), [
        '{"op":"insert","table":"shop.t","before":null,"after":{"id":1,"v":"a"}}',
        '{"op":"update","table":"shop.t","before":{"id":1,"v":"a"},"after":{"id":1,"v":"b"}}',
        '{"op":"delete","table":"shop.t","before":{"w":null,"id":1,"v":"b"},"after":null}',
        '{"op":"truncate","table":"shop.t","before":null,"after":null}',
      ]);
    },
  );

  await t.step("marks an update of a key", async () => {
    const keys = () => {
      const { metadata } = recordsOf(source.lastEvent!).at(-1)!;
      return [metadata["change.old_key"], metadata["change.new_key"]].join(" ");
    };
    await source.after(
      "create table keyed (v int, a int, b varchar(9), primary key (a, b))",
      "insert keyed values (0, 1, 'x'), (0, 2, 'x')",
      "update keyed set v = 1",
    );
    assertEquals(keys(), " ");
    assertEquals(await source.after("update keyed set b = 'y'"), [
      "update 1,1,y",
      "update 1,2,y",
    ]);
    assertEquals(keys(), '{"a":2,"b":"x"} {"a":2,"b":"y"}');
    await source.after("drop table keyed");
  });

  await t.step(
    "gives a record the GTID and the time of its transaction",
    async () => {
      const micros = isMySql ? 123_456 : 0, stamp = 17e14 + micros;
      await source.after(
        "insert t values (1, 'a'), (2, 'b')",
        isMySql
          ? `set original_commit_timestamp = ${stamp}`
          : "set timestamp = 17e8",
        "delete from t",
      );
      const gtid = (await server.value(
        `select @@global.gtid_${isMySql ? "executed" : "binlog_pos"}`,
      )).replace(":1-", ":");
      const { id, metadata, eventTime } = recordsOf(source.lastEvent!).at(-1)!;
      const { pipelineId, stageId } = source.stage;
      assertEquals(
        [textOf(id!.idempotencyKey!), metadata, eventTime],
        [
          `${pipelineId}/${stageId}/0/mysql:${gtid}@${stamp}:2`,
          { "mysql.gtid": gtid },
          { seconds: 1_700_000_000n, nanos: 1_000 * micros },
        ],
      );
    },
  );

  await t.step(
    "holds the rows of an XA transaction until its commit, also over a restart",
    async () => {
      const prepare = (
        id: number,
      ) => [
        `xa start '${id}'`,
        `insert t values (${id}, 'xa')`,
        `xa end '${id}'`,
        `xa prepare '${id}'`,
      ];
      assertEquals(
        await source.after(...prepare(1), "xa rollback '1'", ...prepare(2)),
        [],
      );
      assertEquals(await source.after("insert t values (3, 'c')"), [
        "insert 3,c",
      ]);
      assertEquals(await source.after("xa commit '2'"), ["insert 2,xa"]);
      assertEquals([await source.after(), source.gaps], [[], []]);
    },
  );

  await t.step(
    "reads compressed transactions, partial JSON and tagged GTIDs",
    async () => {
      const long = "x".repeat(300_000);
      const setting = isMySql
        ? "binlog_transaction_compression = on"
        : "global log_bin_compress = on";
      assertEquals(
        await source.after(
          `set ${setting}`,
          "create table j (id int primary key, v longtext)",
          `insert j values (1, '${long}')`,
          "drop table j",
        ),
        [`insert 1,${long}`],
      );
      if (!isMySql) return;
      await server.query(
        "create table j (id int primary key, v json)",
        `insert j values (1, '{"a": [1, 2, 3], "b c": "long text", "z": 1, "pad": "${
          "x".repeat(200)
        }"}')`,
        "set binlog_row_value_options = partial_json",
        `update j set v = json_remove(json_set(v, '$."b c"', 'short'), '$.a[1]', '$.z')`,
      );
      const assertLast = async () =>
        assertEquals(
          (await source.read()).at(-1)!.split('"after":')[1],
          `{"id":1,"v":${await server.value("select v from j")}}}`,
        );
      await assertLast();
      await server.query(
        `update j set v = json_set(v, '$.a', json_array(1, 2, json_array(3, 4), 5))`,
        `update j set v = json_replace(v, '$.a[last-1][last]', 6, '$.a[last]', 7)`,
        `update j set v = json_set(json_remove(v, '$.a[last - 2]'), '$.a[last-9]', 8)`,
      );
      await assertLast();
      if (
        (await server.value("select version()")).startsWith("8.0")
      ) return;
      for (const id of [4, 5, 6]) {
        assertEquals(
          await source.after(
            "set gtid_next = 'automatic:tag'",
            `insert t values (${id}, 'tag')`,
          ),
          [`insert ${id},tag`],
        );
      }
    },
  );

  await t.step(
    "stops at a change that it cannot read, and names the cause",
    async () => {
      for (
        const [name, value] of [
          ["binlog_format", "statement"],
          ["binlog_row_image", "minimal"],
          ["global binlog_row_metadata", "minimal"],
        ]
      ) {
        const changes = await source.after(
          `set ${name} = ${value}`,
          "update t set v = concat(v, 'x') where id = 3",
          "set global binlog_row_metadata = full",
        );
        assertEquals(
          [changes, source.gaps.map(({ onGap }) => onGap)],
          [
            [],
            [
              "stop",
            ],
          ],
        );
        source.assertGap(new RegExp(name!.replace("global ", "")));
      }
    },
  );

  const asStatement = "set binlog_format = statement";
  const newTrigger =
    "create trigger other.copies after insert on other.o for each row update shop.t set v = new.n";

  await t.step(
    "passes the statements of other tables, if the user sees their triggers",
    async () => {
      await server.query(
        "create database other",
        "create table other.o (n int)",
        "create table other.p (n int)",
        "create user plain identified by 'x'",
        "grant select on shop.* to plain",
        "grant replication slave, replication client on *.* to plain",
      );
      assertEquals(
        [
          await source.after(
            asStatement,
            "replace into other.o (n) select coalesce(bit_xor(cast(crc32(concat_ws('#', id, v)) as unsigned)), count(*)) % 9 from t force index (primary)",
            "insert other.p values (1)",
            "update other.o set n = n + 1 where n in (select id from t)",
            "update other.o a join other.p b on a.n = b.n set a.n = length(now())",
            "delete from other.o where n > 0",
          ),
          source.gaps,
        ],
        [[], []],
      );
      const plain = await Source.started(server, {
        url: server.url.replace("admin:dolphin", "plain:x"),
      });
      await plain.after(asStatement, "update other.p set n = 2");
      await server.client(/run: (.*;)/.exec(plain.gaps[0]!.what)![1]!);
      await plain.after(asStatement, "update other.p set n = 3");
      assertEquals(plain.gaps, []);
    },
  );

  await t.step("stops if such a statement can reach its tables", async () => {
    await source.after(
      "create view other.w as select * from shop.t",
      "create function f() returns int deterministic begin update t set v = 'f'; return 1; end",
    );
    const insert = "insert other.o values (1)";
    for (
      const [cause, ...statements] of [
        [
          "trigger or a view that is gone",
          newTrigger,
          insert,
          "drop trigger other.copies",
        ],
        ["has a trigger", newTrigger, insert],
        ["is a view", "update other.w set v = 'w'"],
        ["function f", "insert other.p values (f())"],
        ["statement UPDATE", "update other.p, t set v = n"],
      ]
    ) {
      await source.after(asStatement, ...statements);
      source.assertGap(new RegExp(cause!));
      assertEquals(source.gaps[0]!.onGap, "stop");
    }
  });

  await t.step("stops at a cascade that comes after apply", async () => {
    if (await server.logsCascades()) return;
    const key = "foreign key (id) references shop.t (id) on delete cascade";
    const ignoring = await Source.started(server, { cascades: "ignore" });
    await source.after(
      "create table late (id int)",
      `create table other.moved (id int, ${key})`,
    );
    assertEquals(source.gaps, []);
    await source.after(
      `alter table late add ${key}`,
      "rename table other.moved to moved",
    );
    source.assertGap(/rows of "shop.late".*\n.*rows of "shop.moved"/);
    await ignoring.after("drop table late, moved");
    assertEquals(ignoring.gaps, []);
  });

  await t.step(
    "with cascades: copy, copies a table again only if a cascade may have changed it",
    async () => {
      if (await server.logsCascades()) return;
      await server.query(
        "create table parent (id int primary key, v int)",
        "create table kid (id int primary key, constraint up foreign key (id) references parent (id) on delete cascade on update cascade)",
        "insert parent (id) values (1), (2), (3), (4)",
        "insert kid select id from parent",
      );
      const mirror = await Source.started(server, {
        tables: ["kid"],
        existing_rows: true,
        cascades: "copy",
      });
      const copied = async (...statements: string[]) =>
        (await mirror.after(...statements)).map((it) => it.split(" ")[1])
          .join();
      assertEquals(
        await copied("update parent set v = 1", "insert parent values (5, 0)"),
        "",
      );
      assertEquals(
        await copied("update parent set id = 9 where id = 1"),
        "2,3,4,9",
      );
      assertEquals(
        await copied(asStatement, "delete from parent where id = 2"),
        "3,4,9",
      );
      assertEquals(
        await copied(
          "delete from parent where id = 3",
          "rename table parent to elder",
        ),
        "4,9",
      );
      assertEquals(
        await copied(
          "delete from elder where id = 4",
          "alter table kid drop foreign key up",
        ),
        "9",
      );
    },
  );

  await t.step(
    "names each missing setting and right, and the statements mend them",
    async () => {
      await server.query(
        "create user reader identified by 'x'",
        "grant select on shop.* to reader",
        "create table child (id int primary key, foreign key (id) references t (id) on delete cascade)",
        "set global binlog_row_metadata = minimal, global binlog_format = mixed, global binlog_checksum = none",
        ...isMySql ? ["set global gtid_mode = on_permissive"] : [],
      );
      const url = server.url.replace("admin:dolphin", "reader:x");
      const check = (more?: object) =>
        driver.check!(
          optionsOf(mysqlSource, { url, tables: ["*"], ...more }),
          stageOf(),
        );
      const { message } = await assertRejects(
        check,
        Error,
        "binlog_format is MIXED",
      );
      assertMatch(message, /binlog_checksum is NONE/);
      for (const existing_rows of [false, true]) {
        const unchecked = new Source(server, { url, existing_rows });
        await assertRejects(() => unchecked.read(), Error, message);
      }
      await server.client(message.split("Run: ")[1]!);
      if (!await server.logsCascades()) {
        await assertRejects(() => check(), Error, 'rows of "shop.child"');
      }
      assertMatch(
        (await check({ cascades: "ignore" })).join(),
        /^After a crash/,
      );
      for (const filter of ["ignore-db=shop", "do-db=other"]) {
        await server.restart(`--binlog-${filter}`);
        await assertRejects(
          () => check({ cascades: "ignore" }),
          Error,
          `start it without --binlog-${filter.split("=")[0]}`,
        );
        await assertRejects(
          () => Source.started(server),
          Error,
          "start it without",
        );
      }
    },
  );
});
