/** The extreme values of MySQL at each target of mirrors, read by the target's own reader. */
import { assertEquals } from "@std/assert";
import type { Copies } from "../../contract/acceptance/mirror_subject.ts";
import { clickHouseCopies, sqlAt } from "../../contract/mirrors/clickhouse.ts";
import { kafkaCopies } from "../../contract/mirrors/kafka.ts";
import { openSearchCopies } from "../../contract/mirrors/opensearch.ts";
import { postgresCopies } from "../../contract/mirrors/postgres.ts";
import { sqliteCopies } from "../../contract/mirrors/sqlite.ts";
import { testOrSkip } from "../../fixtures/process/test_or_skip.ts";
import { EmbeddedRouter } from "../../fixtures/routers/embedded_router.ts";
import { until } from "../../fixtures/time/until.ts";
import { kafkaMissing, KafkaServer } from "../../fixtures/servers/kafka.ts";
import { mysqlMissing, MySqlServer } from "../../fixtures/servers/mysql.ts";
import {
  OpenSearch,
  openSearchMissing,
} from "../../fixtures/servers/opensearch.ts";
import {
  postgresMissing,
  PostgresServer,
} from "../../fixtures/servers/postgres.ts";
import {
  pythonMissing,
  PythonServer,
} from "../../fixtures/servers/python_server.ts";
import { SqliteFile } from "../sqlite/file.ts";

interface Target extends Copies {
  /** Returns a value that a target with SQL computes from the rows after the second. */
  readonly ask?: (expression: string) => unknown;
}

const targets: Record<
  string,
  (stack: AsyncDisposableStack) => Target | Promise<Target>
> = {
  async postgres(stack) {
    const server = stack.use(await PostgresServer.start());
    const ask = (it: string) =>
      server.sql.unsafe(`select (${it})::text from shop.postgres where id > 2`)
        .values();
    return { ...postgresCopies(server), ask };
  },
  sqlite(stack) {
    const file = stack.use(new SqliteFile());
    const ask = (it: string) =>
      file.values(`select ${it} from shop_sqlite where id > 2`);
    return { ...sqliteCopies(file), ask };
  },
  async clickhouse(stack) {
    const server = stack.use(new PythonServer("clickhouse_server.py"));
    await server.restart();
    const ask = (it: string) =>
      sqlAt(server.url)(
        `select ${it} from shop_clickhouse final where id > 2 format TSV`,
      );
    return { ...clickHouseCopies(server.url), ask };
  },
  kafka: async (stack) => kafkaCopies(stack.use(await KafkaServer.start())),
  async elasticsearch(stack) {
    const server = stack.use(await OpenSearch.start());
    return openSearchCopies(server);
  },
};

/** A pattern has the spellings of the targets. Without one, each must print the value as it is. */
const samples:
  readonly (readonly [type: string, value: string, printed?: RegExp])[] = [
    ["tinyint(1)", "-128"],
    ["int unsigned", "4294967295"],
    ["bigint", "-9223372036854775808"],
    ["bigint unsigned", "18446744073709551615"],
    ["decimal(65,30)", `-${"9".repeat(35)}.${"9".repeat(30)}`],
    ["float", "0.1"],
    ["double", "0.30000000000000004"],
    ["bit(8)", "A", /^65$/],
    ["year", "2155"],
    ["date", "1000-01-01"],
    ["date", "0000-00-00", /^null$/],
    [
      "datetime(6)",
      "9999-12-31 23:59:59.999999",
      /^9999-12-31.23:59:59.999999$/,
    ],
    [
      "timestamp(6)",
      "2038-01-19 03:14:07.000001",
      /^2038-01-19.03:14:07.000001(Z|\+00)?$/,
    ],
    ["time(6)", "-838:59:58.000001"],
    ["char(4) charset latin1", 'é€"'],
    ["text charset gb18030", "東京😀"],
    ["enum('z','é')", "é"],
    ["set('a','b')", "a,b"],
    ["binary(2)", "ab", /^(\\x6162|ab|97,98|YWI=)$/],
    ["json", "[18446744073709551615]", /^\W*18446744073709551615\W*$/],
  ];

/** As text, each column of these rows would have another maximum. */
const usualColumns =
  "price decimal(10,2), stock bigint unsigned, weight double";
const usualRows =
  "(id, price, stock, weight) values (3, 9.25, 9, 9.5), (4, 11.5, 10, 10.25)";
const firstQueries = {
  "max(price)": 11.5,
  "sum(price)": 20.75,
  "max(stock)": 10,
  "sum(stock)": 19,
  "max(weight)": 10.25,
};

const missing = mysqlMissing("mysql") ?? postgresMissing ?? pythonMissing ??
  kafkaMissing ?? openSearchMissing;

testOrSkip(
  missing,
  "each type of MySQL, by the copy and by the stream",
  async (t) => {
    await using source = await MySqlServer.start("mysql");
    await using router = await EmbeddedRouter.start();
    const columns = samples.map((_, n) => `c${n}`);
    for (const [name, start] of Object.entries(targets)) {
      await t.step(`arrives at ${name}`, async () => {
        await using stack = new AsyncDisposableStack();
        const copies = await start(stack);
        const insert = (id: number) =>
          source.query(
            "set sql_mode = ''",
            `insert ${name} (id, ${columns}) values (${id}, ${
              samples.map(([, it]) => `'${it}'`)
            })`,
          );
        const read = async () =>
          await copies.read({ schema: "shop", name }, columns);
        const has = (count: number) =>
          until(
            () => read().then((it) => it.length === count, () => false),
            500,
          )
            .catch(async () => {
              throw new Error((await router.ctl("status", name)).stdout);
            });
        await source.query(
          `create table ${name} (id int primary key, ${usualColumns}, ${
            samples.map(([type], n) => `c${n} ${type}`)
          })`,
        );
        await insert(1);
        await router.apply(JSON.stringify({
          id: name,
          enabled: true,
          stages: [
            {
              id: "read",
              connector: {
                mysql: { url: source.url, tables: [name], existing_rows: true },
              },
            },
            {
              id: "copy",
              connector: { [name]: { ...copies.options, mirror: true } },
            },
          ],
          edges: ["read -> copy"],
        }));
        stack.defer(async () =>
          void await router.ctl("delete", name, "--force")
        );
        await has(1);
        await insert(2);
        await has(2);
        const wrong = (await read()).flatMap((row) =>
          samples.flatMap(([type, value, printed], n) =>
            (printed?.test(`${row[n]}`) ?? row[n] === value)
              ? []
              : `${type}: ${row[n]}`
          )
        );
        assertEquals(wrong, []);

        if (!copies.ask) return;
        await source.query(`insert ${name} ${usualRows}`);
        await has(4);
        for (const [query, answer] of Object.entries(firstQueries)) {
          assertEquals(Number(`${await copies.ask(query)}`), answer, query);
        }
      });
    }
  },
);
