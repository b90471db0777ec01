/** The source of changes against both servers. The oracle of each value is the server's own `select`. */
import {
  assert,
  assertEquals,
  assertMatch,
  assertRejects,
  assertThrows,
} from "@std/assert";
import { seededRandom } from "../../../lib/base/random.ts";
import { DamagedBinlog } from "../../../lib/connector/builtin/mysql/binlog/bytes.ts";
import { BinlogDecoder } from "../../../lib/connector/builtin/mysql/binlog/decoder.ts";
import { driver } from "../../../lib/connector/builtin/mysql/changes/source.ts";
import { mysqlSource } from "../../../lib/connector/builtin/mysql/source_definition.ts";
import type { Reader, ReadGap } from "../../../lib/connector/contract.ts";
import { viewOf } from "../../../lib/data/byte_writer.ts";
import {
  optionsOf,
  stageOf,
  textOf,
} from "../../fixtures/drivers/direct_stage.ts";
import { until } from "../../fixtures/time/until.ts";
import { flavors, mysqlMissing, MySqlServer } from "../servers/mysql.ts";
import { testOrSkip } from "../../fixtures/process/test_or_skip.ts";

/** Each `read` is a new read to the end of the binlog, from the cursor of the last. */
class Source {
  cursor: string | undefined;
  gaps: ReadGap[] = [];
  readonly stage = stageOf();

  constructor(public server: MySqlServer) {}

  async read(): Promise<string[]> {
    const options = optionsOf(mysqlSource, {
      url: this.server.url,
      tables: ["shop.*"],
    });
    const reader = await driver.open(options, this.stage) as Reader;
    const { signal } = new AbortController(), payloads: string[] = [];
    this.gaps = [];
    for await (
      const event of reader.read({
        partition: 0,
        cursor: this.cursor,
        until: "now",
        signal,
      })
    ) {
      if (event.kind === "gap") this.gaps.push(event);
      if (event.kind === "progress") this.cursor = event.cursor;
      if (event.kind !== "records") continue;
      const { count, borders, payload } = event.batch;
      for (let i = 0; i < count; i++) {
        payloads.push(
          textOf(
            payload.bytes.subarray(borders[4 * i + 2], borders[4 * i + 6]),
          ),
        );
      }
      this.cursor = event.cursorAfter(count - 1);
    }
    return payloads;
  }

  /** Runs statements, and returns each change as its operation and its new values. */
  async after(...statements: string[]): Promise<string[]> {
    if (statements.length > 0) await this.server.query(...statements);
    return (await this.read()).map((text) => {
      const { op, before, after } = JSON.parse(text);
      return `${op} ${Object.values(after ?? before ?? {})}`;
    });
  }

  assertGap(what: RegExp): void {
    assertMatch(this.gaps.map((gap) => gap.what).join("\n"), what);
  }
}

const text = "json_quote(convert(v using utf8mb4))";
const hex = String.raw`concat('"\\\\x', lower(hex(v)), '"')`;
const time = (zone: string): string =>
  `concat('"', trim(trailing '.' from trim(trailing '0' from date_format(v, '%Y-%m-%dT%T.%f'))), '${zone}"')`;
/** A type, the expression that gives its JSON, and values. */
type Sample = readonly [type: string, json: string, ...values: string[]];
const samples: readonly Sample[] = [
  ["tinyint(1)", "v", "-128", "2"],
  ["smallint unsigned", "v", "65535"],
  ["mediumint", "v", "-8388608"],
  ["int unsigned", "v", "4294967295"],
  ["bigint", "v", "-9223372036854775808", "-5", "9007199254740993"],
  ["bigint unsigned", "v", "18446744073709551615"],
  [
    "decimal(65,30)",
    "v",
    "-12345678901234567890123456789012345.123456789012345678901234567890",
    "0",
    "1000000000",
  ],
  ["decimal(5,5)", "v", "-0.00001"],
  ["decimal(10,0)", "v", "1000000000", "0"],
  ["float", "v", "0.1", "-1.5"],
  ["double", "v", "0.30000000000000004"],
  ["year", "v + 0", "0", "2155"],
  ["bit(64)", "v + 0", "~0"],
  ["bit(9)", "v + 0", "257"],
  ["date", text, "'0001-01-01'", "'2024-02-29'"],
  ["date", "'null'", "'0000-00-00'", "'2024-00-10'", "'2023-02-29'"],
  [
    "datetime(6)",
    time(""),
    "'9999-12-31 23:59:59.999999'",
    "'2026-03-29 02:30:00'",
  ],
  ["datetime(3)", time(""), "'2026-03-29 02:30:00.04'"],
  [
    "timestamp(6) null",
    time("Z"),
    "'2038-01-19 03:14:07.000001'",
    "'1970-01-01 00:00:01'",
    "'2000-02-29 23:59:59'",
    "'2023-03-01'",
  ],
  ["timestamp null", "'null'", "0"],
  ["time(6)", text, "'-838:59:58.000001'"],
  ["time(1)", text, "'-00:00:00.1'"],
  ["time(4)", text, "'-01:02:03.0004'"],
  ["time", text, "'838:59:59'"],
  ["enum('a','b,c','ü\"') character set latin1", text, "'b,c'", "3", "'none'"],
  ["set('x','y','z')", text, "'x,z'", "''"],
  ["text", text, "'é😀'", "'a\\0b\\n'", "x'efbbbf41'"],
  ["char(255)", text, "'a  '"],
  ["binary(4)", hex, "x'ff00'"],
  ["varbinary(4)", hex, "x'ff00'"],
  ["geometry", hex, "st_geomfromtext('POINT(1 2)', 4326)"],
  ["longtext", text, "repeat('a', 17000000)"],
];
const ownSamples: Record<string, readonly Sample[]> = {
  mysql: [[
    "json",
    "v",
    `'{"n": 9007199254740993, "u": 18446744073709551615, "": {}}'`,
    `'[1.0, 0.1, -70000, true, null, "é\\\\n", 1e15, 1e14, 1e-7, -1.5e-15, 1e-16, 1e300]'`,
    "json_array(12345678901234567890.12, cast('2026-01-02 03:04:05.6' as datetime(6)), date'2026-01-02', time'-01:02:03', x'00ff')",
    "json_array(repeat('x', 70000), 70000)",
  ]],
  mariadb: [
    ["uuid", text, "'123e4567-e89b-12d3-a456-426655440000'"],
    [
      "inet6",
      text,
      "'::1'",
      "'1:0:2:3:4:5:6:7'",
      "'::ffff:1.2.3.4'",
      "'1::'",
      "'::'",
    ],
    ["inet4", text, "'10.0.0.0'"],
    ["text compressed", text, "repeat('a', 500)", "'b'", "''"],
  ],
};

async function assertValues(
  source: Source,
  all: readonly Sample[],
): Promise<void> {
  const { server } = source;
  await server.query(
    "set sql_mode = 'allow_invalid_dates'",
    ...all.flatMap(([type, _, ...values], n) => [
      `create table v${n} (y year, b bit, g geometry, n int auto_increment primary key, v ${type}, u int unsigned default 4294967295)`,
      `insert into v${n} (v) values (${values.join("), (")})`,
    ]),
  );
  const found = (await source.read()).map((each) =>
    /"v":(.*),"u":4294967295\}\}$/s.exec(each)?.[1]
  );
  const wrong: string[] = [];
  for (const [n, [type, json]] of all.entries()) {
    const rows = await server.query<{ v: string }>(
      `select convert(concat(${json}) using utf8mb4) v from v${n} order by n`,
    );
    for (const { v } of rows) {
      const got = found.shift() ?? "";
      if (
        got === v ||
        v[0] === '"' && got[0] === '"' && JSON.parse(got) === JSON.parse(v)
      ) continue;
      const at = Math.max(
        0,
        v.split("").findIndex((char, i) => char !== got[i]) - 20,
      );
      wrong.push(
        `${type}: ${got.slice(at, at + 60)} is not ${v.slice(at, at + 60)}`,
      );
    }
  }
  await server.query(`drop table ${all.map((_, n) => `v${n}`)}`);
  assertEquals(wrong, []);
}

for (const flavor of flavors) {
  const isMySql = flavor === "mysql";
  testOrSkip(
    mysqlMissing(flavor),
    `the source of changes of ${flavor}`,
    async (t) => {
      await using server = await MySqlServer.start(flavor);
      const source = new Source(server);
      await server.query("create table t (id int primary key, v text)");
      await source.read();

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
          const last = (await source.read()).at(-1)!;
          assertEquals(
            last.split('"after":')[1],
            `{"id":1,"v":${await server.value("select v from j")}}}`,
          );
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
            const [name, value] of [["binlog_format", "statement"], [
              "binlog_row_image",
              "minimal",
            ], ["global binlog_row_metadata", "minimal"]]
          ) {
            const changes = await source.after(
              `set ${name} = ${value}`,
              "update t set v = concat(v, 'x') where id = 3",
              "set global binlog_row_metadata = full",
            );
            assertEquals([changes, source.gaps.map(({ onGap }) => onGap)], [
              [],
              [
                "stop",
              ],
            ]);
            source.assertGap(new RegExp(name!.replace("global ", "")));
          }
        },
      );

      await t.step("refuses each damaged byte of an event", () => {
        const whole = Deno.readFileSync(`${server.folder}/data/binlog.000001`);
        const decode = (bytes: Uint8Array): void => {
          using decoder = new BinlogDecoder(!isMySql);
          for (let at = 4, size; at < bytes.length; at += size) {
            size = viewOf(whole).getUint32(at + 9, true);
            let event = decoder.decode(viewOf(bytes), at, at + size);
            while (event) event = decoder.more();
          }
        };
        // The server clears the flag of an open file before it sends the first event.
        whole[21]! &= ~1;
        decode(whole);
        const random = seededRandom(37),
          first = 4 + viewOf(whole).getUint32(13, true);
        for (let n = 0; n < 200; n++) {
          const bytes = whole.slice(),
            at = first + Math.floor(random() * (bytes.length - first));
          bytes[at]! ^= 1 + Math.floor(random() * 255);
          assertThrows(() => decode(bytes), DamagedBinlog);
        }
      });

      await t.step("gives each type the value of select", async () => {
        await assertValues(source, [...samples, ...ownSamples[flavor]!]);
        assert(source.stage.logged.some((line) => line.includes("0000-00-00")));
      });

      await t.step("gives each charset the text of select", async () => {
        const charsets = await server.query<{ name: string }>(
          "select character_set_name name from information_schema.character_sets where character_set_name <> 'binary'",
        );
        const letters = Array.from({ length: 4_000 }, (_, n) =>
          String.fromCodePoint(n < 1_500 ? n + 1 : n * 13)).join("") +
          "€～〜＼😀";
        const value = `convert(x'${
          new TextEncoder().encode(letters).toHex()
        }' using utf8mb4)`;
        await assertValues(
          source,
          charsets.map((
            { name },
          ) => [
            `text character set ${name}`,
            text,
            `convert(${value} using ${name})`,
          ]),
        );
      });

      await t.step(
        "reports a purged binlog only if it had unread transactions",
        async () => {
          await source.read();
          await server.purge();
          assertEquals([
            await source.after("insert t values (7, 'g')"),
            source.gaps,
          ], [["insert 7,g"], []]);
          await server.query("insert t values (8, 'lost')");
          await server.purge();
          assertEquals(await source.after("insert t values (9, 'i')"), [
            "insert 9,i",
          ]);
          source.assertGap(/^Binlog was purged/);
        },
      );

      await t.step(
        "reports a reset binlog, also if its numbers have passed the cursor",
        async () => {
          const isOld = /^8\.0|Maria/.test(
            await server.value("select version()"),
          );
          const reset = isOld ? "reset master" : "reset binary logs and gtids";
          for (const ids of [[10], [11, 12, 13]]) {
            // MariaDB refuses while it still sends to the last read.
            await until(() =>
              server.query(reset).then(() => true, () => false)
            );
            const inserts = ids.map((id) => `insert t values (${id}, 'r')`);
            assertEquals(
              await source.after(`set timestamp = ${ids[0]}`, ...inserts),
              ids.map((id) => `insert ${id},r`),
            );
            source.assertGap(/^Binlog was reset/);
          }
        },
      );

      await t.step(
        "names each missing setting and right, and the statements mend them",
        async () => {
          await server.query(
            "create user reader identified by 'x'",
            "grant select on shop.* to reader",
            "create table child (id int primary key, foreign key (id) references t (id) on delete cascade)",
            "set global binlog_row_metadata = minimal, global binlog_format = mixed",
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
          await server.client(message.split("Run: ")[1]!);
          if (await server.value("select version()") < "9.6") {
            await assertRejects(() => check(), Error, "rows of shop.child");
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
          }
        },
      );
    },
  );

  testOrSkip(
    mysqlMissing(flavor),
    `the source of changes of ${flavor} follows a failover, and reports lost transactions`,
    async () => {
      await using primary = await MySqlServer.start(flavor);
      await using replica = await primary.startReplica();
      const behind = new Source(primary), ahead = new Source(primary);
      await primary.query("create table t (id int primary key)");
      await behind.read();
      await ahead.read();
      await behind.after("insert t values (1)");
      await primary.query("insert t values (2)");
      await replica.catchUp(primary);
      await replica.promote();
      await ahead.after("insert t values (3)");
      behind.server = ahead.server = replica;
      assertEquals([await behind.after("insert t values (4)"), behind.gaps], [[
        "insert 2",
        "insert 4",
      ], []]);
      assertEquals(await ahead.after(), ["insert 4"]);
      ahead.assertGap(/^Server lacks transactions/);
    },
  );
}
