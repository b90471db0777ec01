/** MySQL and MariaDB as the source of a mirror. `SEED` chooses the random writes, and the argument `long` runs `verify` 20 times. */
import { assertEquals, assertMatch } from "@std/assert";
import { seededRandom } from "../../fixtures/seeded_random.ts";
import { EmbeddedRouter } from "../../fixtures/routers/embedded_router.ts";
import { shortenPolls } from "../../fixtures/time/short_polls.ts";
import { until } from "../../fixtures/time/until.ts";
import {
  flavors,
  mysqlMissing,
  MySqlServer,
} from "../../fixtures/servers/mysql.ts";
import {
  postgresMissing,
  PostgresServer,
} from "../../fixtures/servers/postgres.ts";
import { testOrSkip } from "../../fixtures/process/test_or_skip.ts";

shortenPolls();

const isLong = Deno.args.includes("long");
const values = {
  "tinyint(1)": "-128",
  "int(8) unsigned zerofill": "7",
  "bigint unsigned": "18446744073709551615",
  "bit(64)": "~0",
  "decimal(30,10)": "-0.0000000001",
  float: "16777215",
  double: "-1.7976931348623157e308",
  year: "2155",
  date: "'2024-00-10'",
  "datetime(6)": "'9999-12-31 23:59:59.9'",
  "timestamp(3) null": "'2026-01-02 03:04:05'",
  "time(6)": "'-838:59:58.000001'",
  "char(4) charset latin1": "'é€\"'",
  "text charset sjis": "'東京'",
  "varchar(9) charset utf16": "'😀'",
  "binary(3)": "x'ff'",
  "enum('z','é')": "'é'",
  "set('a','b')": "'b,a'",
  json: "'null'",
  point: "point(1, 2)",
};

for (const flavor of flavors) {
  testOrSkip(
    mysqlMissing(flavor) ?? postgresMissing,
    `a mirror of ${flavor}`,
    async (t) => {
      await using source = await MySqlServer.start(flavor);
      await using target = await PostgresServer.start();
      await using router = await EmbeddedRouter.start();
      let cascades: string | undefined;
      const apply = () =>
        router.apply(JSON.stringify({
          id: "shop",
          enabled: true,
          stages: [
            {
              id: "read",
              connector: {
                mysql: {
                  url: source.url,
                  tables: ["shop.*"],
                  existing_rows: true,
                  exclude_columns: ["users.password"],
                  exclude: ["secrets"],
                  cascades,
                },
              },
            },
            {
              id: "copy",
              connector: { postgres: { url: target.url, mirror: true } },
            },
          ],
          edges: ["read -> copy"],
        }));
      const status = async () => (await router.ctl("status", "shop")).stdout;
      const linesOf = (rows: readonly object[]) =>
        rows.map((row) => Object.values(row).join()).sort();
      const atTarget = (query: string) =>
        target.sql.unsafe(query, [], { prepare: false }).then(
          linesOf,
          (error) => [`${error}`],
        );
      const has = async (query: string, wanted?: string[]) => {
        wanted ??= linesOf(await source.query(query));
        await until(async () => `${await atTarget(query)}` === `${wanted}`, 200)
          .catch(async () =>
            assertEquals(await atTarget(query), wanted, await status())
          );
      };
      const verify = async (...flags: string[]) => {
        const { code, stdout, stderr } = await router.ctl(
          "verify",
          "shop",
          "-o",
          "json",
          ...flags,
        );
        assertMatch(stdout, /^\{/, stderr);
        const rows: Record<string, string>[] = JSON.parse(stdout).rows;
        return [
          code,
          rows.filter((it) => it.verdict !== "busy").map((it) =>
            `${it.key} ${it.verdict} ${it.columns}`.trim()
          ).sort(),
        ];
      };
      const names = Object.keys(values).map((_, n) => `c${n}`);
      const insertKinds = (id: number) =>
        source.query(
          "set sql_mode = '', time_zone = '+00:00'",
          `insert into kinds values (${id}, ${Object.values(values)})`,
        );
      await source.query(
        `create table kinds (id int primary key, ${
          Object.keys(values).map((type, n) => `c${n} ${type}`)
        })`,
        "create table users (id int primary key, name text, password text)",
        "insert into users values (1, 'a', 'secret'), (2, 'b', 'secret')",
        "create table items (kind enum('z', 'a'), id varchar(9), n int, primary key (kind, id))",
        `insert into items values ${
          Array.from(
            { length: 12_000 },
            (_, n) => `(${1 + n % 2}, '${"aBé"[n % 3]}${n}', 0)`,
          )
        }`,
      );
      await insertKinds(1);
      const seed = Number(Deno.env.get("SEED") ?? 1),
        random = seededRandom(seed);
      const below = (end: number) => Math.floor(random() * end);
      const write = async (): Promise<void> => {
        const [a, b] = [0, 0].map(() => below(below(2) ? 6 : 12_000)).map((n) =>
          `'${"aBé"[n % 3]}${n}'`
        );
        const kind = 1 + below(2), row = `where kind = ${kind} and id = ${a}`;
        await source.query(
          [
            `update items set n = n + 1 ${row}`,
            `update ignore items set id = ${b} ${row}`,
            `delete from items ${row}`,
            `insert ignore into items (kind, id, n) values (${kind}, ${a}, 0)`,
          ][below(4)]!,
        );
      };
      const underWrites = async (work: () => Promise<unknown>) => {
        let isOver = false;
        const writing = async () => {
          while (!isOver) await write();
        };
        await Promise.all([writing(), work().finally(() => isOver = true)]);
      };
      const items = "select kind, id, n from shop.items";

      await t.step(
        "copies under writes, and each type is equal by the copy and by the stream",
        async () => {
          await underWrites(async () => {
            await apply();
            await until(async () =>
              /3 of 3 tables copied/.test(await status())
            );
          });
          await insertKinds(2);
          await has(items);
          await has(
            `select count(*), count(distinct (${names})::text) as kinds from shop.kinds`,
            ["2,1"],
          );
          await has(
            "select c2, c4, c5::float8, c8, c11::text, c12, c13, c18::text from shop.kinds where id = 1",
            [
              '18446744073709551615,-0.0000000001,16777215,,-838:59:58.000001,é€",東京,null',
            ],
          );
        },
      );

      await t.step(
        "verify raises no false alarm, and mends what the binlog lacks",
        async () => {
          await underWrites(async () => {
            for (let run = 0; run < (isLong ? 20 : 1); run++) {
              assertEquals(await verify(), [0, []]);
            }
          });
          await source.query(
            "set sql_log_bin = 0",
            "update users set name = 'x' where id = 1",
            "update users set id = 3 where id = 2",
          );
          assertEquals(await verify("--repair"), [0, [
            '{"id":1} different name',
            '{"id":2} extra',
            '{"id":3} missing',
          ]]);
          await has("select id, name from shop.users");
        },
      );

      await t.step(
        "follows renames, a swap and truncates, and keeps a column excluded",
        async () => {
          await source.query(
            "alter table users rename column password to pin, rename column name to title, add level int default 7",
            "rename table users to people",
            "insert into people values (4, 'd', 'secret', 8)",
            "create table parts (id int primary key) partition by hash (id) partitions 2",
            "insert into parts values (1), (2), (3)",
          );
          await has("select * from shop.people", ["1,x,7", "3,b,7", "4,d,8"]);
          await has("select id from shop.parts");
          await source.query(
            "alter table parts truncate partition p1",
            "truncate kinds",
            "create table _items_gho like items",
            "insert into _items_gho select kind, id, n + 1 from items",
            "rename table items to _items_del, _items_gho to items",
            "drop table _items_del",
            "alter table people add pin_new text",
          );
          for (
            const query of [
              "select id from shop.parts",
              "select id from shop.kinds",
              items,
            ]
          ) await has(query);
          await until(async () => /"pin_new" may replace/.test(await status()));
        },
      );

      await t.step(
        "keeps a table of exclude out, also by way of another database or a shadow table",
        async () => {
          await source.query(
            "create database other",
            "create table secrets (id int primary key)",
            "create table _secrets_gho like secrets",
            "insert into _secrets_gho values (1)",
            "rename table secrets to other.parked",
            "create table later (id int primary key)",
          );
          await has("select id from shop.later");
          await source.query("rename table other.parked to back");
          await until(async () =>
            /shop.back.*"exclude" has "secrets"/s.test(await status())
          );
          await has("select to_regclass('shop.back') is null", ["true"]);
          await has("select to_regclass('shop._secrets_gho') is null", [
            "true",
          ]);
          await source.query(
            "drop table back",
            "alter table people drop pin_new",
          );
        },
      );

      await t.step(
        "gives a zero byte a sign, by the copy and by the stream",
        async () => {
          const insert = (id: string) =>
            source.query(
              String
                .raw`insert zeros values ('${id}\0', 'x\0\\u0000', json_array('\0'))`,
            );
          const query = "select id, v from shop.zeros";
          await source.query(
            "create table zeros (id varchar(9) primary key, v text charset utf16, j json)",
          );
          await insert("a");
          await has(query, ["a␀,x␀\\u0000"]);
          await insert("b");
          await has(query, ["a␀,x␀\\u0000", "b␀,x␀\\u0000"]);
          await target.sql`delete from shop.zeros where id < 'b'`;
          assertEquals((await verify("--repair"))[1], ['{"id":"a␀"} missing']);
          await has("select count(*) from shop.zeros");
        },
      );

      await t.step(
        "follows a new cascade, also with cascades: copy",
        async () => {
          const query = "select id, mid from shop.leaf";
          await source.query(
            "create table other.top (id int primary key)",
            "create table other.mid (id int primary key, foreign key (id) references top (id) on delete cascade on update cascade)",
            "create table leaf (id int primary key, mid int)",
            "insert other.top values (1), (2), (3)",
            "insert other.mid values (1), (2), (3)",
            "insert leaf values (1, 1), (2, 2), (3, 3)",
          );
          await has(query);
          await source.query(
            "alter table leaf add foreign key (mid) references other.mid (id) on delete cascade on update set null",
            "delete from other.top where id = 1",
          );
          await has(query, ["2,2", "3,3"]);
          cascades = "copy";
          await apply();
          await source.query(
            "update other.top set id = 9 where id = 2",
            "delete from other.top where id = 3",
          );
          assertEquals((await verify())[1], []);
          assertEquals(await atTarget(query), ["2,"]);
        },
      );
    },
  );
}
