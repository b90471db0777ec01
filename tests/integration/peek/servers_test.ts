/** Goal: `peek` shows what a load would store, and changes nothing. Method: its own process, on real servers. */
import { assertEquals, assertMatch } from "@std/assert";
import { OnceFolder } from "../../fixtures/process/once_folder.ts";
import { testOrSkip } from "../../fixtures/process/test_or_skip.ts";
import { kafkaMissing, KafkaServer } from "../../fixtures/servers/kafka.ts";
import { minioMissing, MinioServer } from "../../fixtures/servers/minio.ts";
import { mysqlMissing, MySqlServer } from "../../fixtures/servers/mysql.ts";
import {
  postgresMissing,
  PostgresServer,
} from "../../fixtures/servers/postgres.ts";

const onlyLong = Deno.args.includes("long")
  ? undefined
  : 'It runs only with "long"';

async function peek(
  folder: OnceFolder,
  words: string,
): Promise<{ read: number; records: string[]; fields: object[] }> {
  const { code, stdout, stderr } = await folder.run(`peek ${words} -o json`);
  assertEquals(code, 0, stderr);
  return JSON.parse(stdout);
}

testOrSkip(
  postgresMissing,
  "peek shows the types that a load creates, for a file and for its table",
  async () => {
    await using server = await PostgresServer.start();
    using folder = new OnceFolder();
    const row =
      "9007199254740993,01067,1.50,true,2026-01-31,2026-01-31T08:00:00Z,\n";
    folder.write(
      "in.csv",
      `id,zip,Net Total,paid,day,at,none\n${row.repeat(1_500)}`,
    ).pipeline({
      in: { connector: { file: { path: "in.csv" } } },
      out: {
        connector: {
          postgres: { url: server.url, table: "orders", create: true },
        },
      },
    });
    await folder.once();
    const created = [
      ...await server.sql`
    select attname as field, format_type(atttypid, atttypmod) as type
    from pg_attribute where attrelid = 'orders'::regclass and attnum > 0 order by attnum`,
    ];
    for (const words of ["in.csv", `${server.url} --table public.orders`]) {
      const { read, records, fields } = await peek(folder, words);
      assertEquals([read, records.length, fields], [1_000, 5, created]);
      assertMatch(records[0]!, /9007199254740993"?,"zip":"01067"/);
    }
    const { stderr } = await folder.run(`peek ${server.url} --table absent`);
    assertMatch(stderr, /^Cannot peek: .*"absent" does not exist/);
  },
);

testOrSkip(
  kafkaMissing ?? onlyLong,
  "peek reads all partitions of a topic, and leaves its group alone",
  async () => {
    await using kafka = await KafkaServer.start();
    using folder = new OnceFolder();
    const values = [1, 2, 3, 4].map((id) => `{"id":${id}}`);
    await kafka.createTopic("orders", 6);
    await kafka.produce("orders", values);
    folder.pipeline({
      in: {
        connector: {
          kafka: { brokers: [kafka.address], topic: "orders", group: "shop" },
        },
      },
      out: { connector: "log" },
    });
    for (const words of [`kafka://${kafka.address}/orders`, "p.yaml"]) {
      assertEquals((await peek(folder, words)).records.sort(), values);
    }
    assertEquals((await folder.once()).read, 4);
  },
);

testOrSkip(
  mysqlMissing("mariadb") ?? onlyLong,
  "peek shows the declared types of a MariaDB table",
  async () => {
    await using server = await MySqlServer.start("mariadb");
    using folder = new OnceFolder();
    await server.query(
      "create table `order` (total decimal(9, 2))",
      "insert into `order` values (1.5)",
    );
    assertEquals(await peek(folder, `${server.url} --table order`), {
      read: 1,
      records: ['{"total":1.50}'],
      fields: [{ field: "total", type: "numeric(9,2)" }],
    });
  },
);

testOrSkip(
  minioMissing ?? onlyLong,
  "peek reads the bucket of a pipeline",
  async () => {
    await using minio = await MinioServer.start();
    using folder = new OnceFolder();
    await minio.ask("PUT", "lake");
    await minio.ask("PUT", "lake/a.csv", "day\n2026-01-31\n");
    folder.pipeline({
      in: {
        connector: {
          s3: { endpoint: minio.url, bucket: "lake", ...minio.keys },
        },
      },
      out: { connector: "log" },
    });
    assertEquals((await peek(folder, "p.yaml")).fields, [{
      field: "day",
      type: "date",
    }]);
  },
);
