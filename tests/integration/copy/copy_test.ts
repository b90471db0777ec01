/** Goal: `copy` with servers gives what its printed pipeline gives. Method: its own process, on real servers. */
import { assert, assertEquals, assertMatch } from "@std/assert";
import { element } from "../../../lib/connectors/shared/login/aws_xml.ts";
import { CopyFolder } from "../../fixtures/process/copy_folder.ts";
import { testOrSkip } from "../../fixtures/process/test_or_skip.ts";
import { kafkaMissing, KafkaServer } from "../../fixtures/servers/kafka.ts";
import { minioMissing, MinioServer } from "../../fixtures/servers/minio.ts";
import { mysqlMissing, MySqlServer } from "../../fixtures/servers/mysql.ts";
import {
  postgresMissing,
  PostgresServer,
} from "../../fixtures/servers/postgres.ts";

const orders = "id,total\n1,9.9\n2,55.9\n";
/** As a German spreadsheet saves it. */
const sales =
  "id;total;day\n1;1.234,5;31.01.2024\n2;k.A.;01.02.2024\n3;9,9;-\n";
const extremes = "select concat(max(total), ' ', max(day)) from sales_2026";
const lines = '{"id":1,"total":9.9}\n{"id":2,"total":55.9}\n';

testOrSkip(
  postgresMissing,
  "copy loads PostgreSQL by a key, reads a query and a table, and reports a failed login",
  async () => {
    await using server = await PostgresServer.start();
    using folder = new CopyFolder({ PG_URL: server.url })
      .write("orders.csv", orders);
    const load =
      'conveyor copy orders.csv "$PG_URL" --table raw.orders --key id';
    const rows = async () => [
      ...await server
        .sql`select id::int, total::text from raw.orders order by 1`.values(),
    ];
    const { found, stderr } = await folder.both(load, async () => {
      const found = await rows();
      await server.sql`drop schema raw cascade`;
      return found;
    });
    assertEquals(found, [[1, "9.9"], [2, "55.9"]]);
    assertMatch(stderr, /raw.orders +id +bigint\nraw.orders +total +numeric/);
    assertMatch(folder.lines("printed.yaml").join(), /url: \$\{env:PG_URL\}/);
    await folder.sh(`${load}\necho 2,60 >> orders.csv\n${load}`);
    assertEquals(await rows(), [[1, "9.9"], [2, "60"]]);

    const query = await folder.both(
      'conveyor copy "$PG_URL" orders.parquet --query "select id from raw.orders order by 1" --replace',
      async () => (await folder.sh("conveyor copy orders.parquet -")).stdout,
    );
    assertEquals(query.found, '{"id":1}\n{"id":2}\n');
    await folder.sh('conveyor copy "$PG_URL" shop.db --table raw.orders');
    assertEquals(
      folder.rows(
        "shop.db",
        "select name from pragma_table_info('orders') where pk",
      ),
      [["id"]],
    );
    const { port, username, password, pathname } = new URL(server.url);
    const listed = await folder.sh(
      `PGHOST=127.0.0.1 PGPORT=${port} PGUSER=${username} PGPASSWORD=${password} conveyor copy jdbc:postgresql://${pathname} - --table raw.orders
      conveyor peek "$PG_URL"`,
    );
    assertEquals(
      listed.stdout,
      '{"id":1,"total":9.9}\n{"id":2,"total":60}\n' +
        "TABLE       COLUMNS\nraw.orders  2\n",
    );

    for (
      const sql of [
        "create table Artist (Id integer primary key, Name nvarchar(9) not null)",
        "create table Sale (Artist int references artist, At datetime, Total numeric(10, 2) default 1)",
        "create index ByArtist on Sale (Artist)",
        "insert into Artist values (7, 'Ann')",
        "insert into Sale values (7, '2026-01-31 00:00:00', 0.1), (7, null, 0.2)",
      ]
    ) folder.rows("music.db", sql);
    const music = await folder.both(
      `conveyor copy music.db "$PG_URL" --tables '*' --into music`,
      async () => {
        const [found] = await server.sql`
          with added as (insert into music."Artist" ("Name") values ('Bob') returning "Id")
          select concat_ws(' ', (table added), sum("Total"), max("At"), to_regclass('music."ByArtist"'),
            (select count(*) from pg_constraint where contype = 'f')) from music."Sale"`
          .values();
        await server.sql`drop schema music cascade`;
        return found;
      },
    );
    assertEquals(music.found, [
      '8 0.30 2026-01-31 00:00:00 music."ByArtist" 1',
    ]);

    await server
      .sql`create table docs (doc jsonb, n int generated always as (1) stored)`;
    folder.write("docs.csv", 'doc,n\n"{""a"":7}",1\n');
    const docs = 'conveyor copy docs.csv "$PG_URL" --replace';
    await folder.sh(docs, 1, /"n".*The table computes it/s);
    const mended = await folder.sh(`${docs} --write 'unknown_fields: ignore'`);
    assert(!mended.stderr.includes("Warning"), mended.stderr);
    const [doc] = await server.sql`select doc ->> 'a' as a from docs`;
    assertEquals(doc, { a: "7" });

    const wrong = server.url.replace(/:\/\/[^@]*@/, "://nobody:hunter2@");
    const failed = await folder.sh(
      `conveyor copy ${wrong} shop.db --table raw.orders --replace`,
      78,
      /nobody/,
    );
    assert(!failed.stderr.includes("hunter2"), failed.stderr);
    assertEquals(folder.rows("shop.db", "select count(*) from orders"), [[2]]);
  },
);

testOrSkip(
  postgresMissing,
  "copy keeps a numeric without a precision exact in Parquet, and names one that becomes a double",
  async () => {
    await using server = await PostgresServer.start();
    using folder = new CopyFolder({ PG_URL: server.url });
    await server.sql`create table bills as select * from (values
      (1::numeric, 0.1, 12345678901234567890.5), (2, 0.2, 0.5)) t (id, total, wide)`;
    const copy = 'conveyor copy "$PG_URL"';
    const named = /The decimals of "total" have become doubles/;
    await folder.sh(
      `${copy} a.db --query "select total from bills" --into bills`,
      0,
      named,
    );
    const plain = await folder.sh(
      `${copy} a.parquet --table bills\nconveyor copy a.parquet -`,
    );
    assert(!plain.stderr.includes("doubles"), plain.stderr);
    assertEquals(
      plain.stdout,
      '{"id":1,"total":0.1,"wide":12345678901234567890.5}\n{"id":2,"total":0.2,"wide":0.5}\n',
    );

    const exact = await folder.sh(
      `conveyor copy a.parquet "$PG_URL" --into plain
      ${copy} b.parquet --table bills --types 'total: "decimal(10,2)"'
      conveyor copy b.parquet "$PG_URL" --into exact`,
    );
    assert(!exact.stderr.includes("doubles"), exact.stderr);
    const [sum] = await server.sql`select sum(total)::text from exact`;
    assertEquals(sum, { sum: "0.30" });
    const [own] = await server.sql`select sum(total)::text from plain`;
    assertEquals(own, { sum: "0.3" });
  },
);

testOrSkip(
  postgresMissing ?? mysqlMissing("mariadb"),
  "copy takes the tables of MySQL to PostgreSQL with only SELECT, and loads MySQL",
  async () => {
    await using mysql = await MySqlServer.start("mariadb");
    await using server = await PostgresServer.start();
    await mysql.query(
      "create table orders (id int primary key, total decimal(9, 2))",
      "insert into orders values (1, 1.5)",
      "create table `No Rows` (day date primary key)",
      "create user looker identified by 'hunter2'",
      "grant select on shop.* to looker",
    );
    using folder = new CopyFolder({
      MYSQL_URL: `mysql://looker:hunter2@127.0.0.1:${mysql.port}/shop`,
      PG_URL: server.url,
    });
    const { found, stderr } = await folder.both(
      `conveyor copy "$MYSQL_URL" "$PG_URL" --tables 'shop.*'`,
      async () => {
        const [found] = await server.sql`
          select (select total::text from shop.orders), (select count(*)::int from shop."No Rows"),
            (select count(*)::int from pg_constraint where contype = 'p' and connamespace = 'shop'::regnamespace)`
          .values();
        await server.sql`drop schema shop cascade`;
        return found;
      },
    );
    assertEquals(found, ["1.50", 0, 2]);
    assertMatch(stderr, /"shop.No Rows" was written. Rows: 0\n.*orders.*: 1\n/);
    const listed = await folder.sh('conveyor peek "$MYSQL_URL"');
    assertMatch(listed.stdout, /shop.No Rows +1\nshop.orders +2\n$/);
    folder.write("Sales 2026.csv", sales);
    await folder.sh(
      `conveyor copy Sales*.csv ${mysql.url}`,
      0,
      /sales_2026 +id +bigint/,
    );
    await folder.sh('conveyor copy Sales*.csv "$PG_URL"', 0, /day +date/);
    const [row] = await server.sql.unsafe(extremes).values();
    assertEquals(row, ["1234.5 2024-02-01"]);
    assertMatch(await mysql.client(extremes), /^1234\.50* 2024-02-01\n$/);

    folder.write("tags.csv", "tag,n\na,1\nb,2\n").write(
      "new.csv",
      "tag,n\nb,5\n",
    );
    for (const url of [mysql.url, server.url]) {
      await folder.sh(
        `conveyor copy tags.csv ${url}\nconveyor copy new.csv ${url} --table tags --key tag`,
      );
    }
    const sum = "select concat(count(*), ' ', sum(n)) from tags";
    assertEquals((await server.sql.unsafe(sum).values())[0], ["2 6"]);
    assertEquals(await mysql.client(sum), "2 6\n");
  },
);

testOrSkip(
  minioMissing,
  "copy writes and reads one object, and a prefix",
  async () => {
    await using minio = await MinioServer.start();
    await minio.ask("PUT", "lake");
    using folder = new CopyFolder({
      AWS_ENDPOINT_URL: minio.url,
      AWS_ACCESS_KEY_ID: minio.keys.access_key_id,
      AWS_SECRET_ACCESS_KEY: minio.keys.secret_access_key,
    }).write("orders.csv", orders);
    for (const target of ["s3://lake/orders.parquet", "s3://lake/orders"]) {
      await folder.sh(`conveyor copy orders.csv ${target}`, 0, /id +bigint/);
      await folder.sh(`conveyor copy orders.csv ${target}`, 78, /--replace/);
      const { found } = await folder.both(
        `conveyor copy ${target} -`,
        ({ stdout }) => stdout,
      );
      assertEquals(found, lines);
    }
    await minio.ask("PUT", "lake/sales_2026.csv", sales);
    await folder.sh("conveyor copy s3://lake/sales_2026.csv shop.db");
    assertEquals(folder.rows("shop.db", extremes), [["1234.5 2024-02-01"]]);

    folder.rows("shop.db", 'create table "No Rows" (photo blob, n integer)');
    const { stdout } = await folder.sh(
      `conveyor copy shop.db s3://lake/set --tables '*' --format parquet
      conveyor copy s3://lake/set back.db --tables '*'
      conveyor peek s3://lake/set --tables '*'`,
    );
    assertMatch(stdout, /No Rows +2\nsales_2026 +3\n$/);
    assertEquals(folder.rows("back.db", extremes), [["1234.5 2024-02-01"]]);
    assertEquals(
      folder.rows("back.db", "select type from pragma_table_info('No Rows')"),
      [["BLOB"], ["INTEGER"]],
    );
  },
);

testOrSkip(
  minioMissing,
  "copy asks a bucket what an address is, and needs only the usual rights",
  async () => {
    await using minio = await MinioServer.start();
    await minio.ask("PUT", "lake");
    for (const key of ["t.csv/part-0.csv", "t.csv/old/part-0.csv", "plain"]) {
      await minio.ask("PUT", `lake/${key}`, orders);
    }
    const keysWith = async (...rights: string[]) => {
      const Action = rights.map((right) => `s3:${right}`);
      const Policy = JSON.stringify({
        Version: "2012-10-17",
        Statement: [{ Effect: "Allow", Action, Resource: ["arn:aws:s3:::*"] }],
      });
      const query = { Action: "AssumeRole", Version: "2011-06-15", Policy };
      const xml = await minio.ask(
        "POST",
        "",
        `${new URLSearchParams(query)}`,
        "sts",
      );
      const [id, secret, token] = [
        "AccessKeyId",
        "SecretAccessKey",
        "SessionToken",
      ].map((name) => element(xml, name));
      return `AWS_ACCESS_KEY_ID=${id} AWS_SECRET_ACCESS_KEY=${secret} AWS_SESSION_TOKEN=${token} conveyor`;
    };
    const reader = await keysWith("GetObject");
    const writer = await keysWith(
      "ListBucket",
      "GetObject",
      "PutObject",
      "DeleteObject",
    );
    using folder = new CopyFolder({ AWS_ENDPOINT_URL: minio.url });
    const { stdout } = await folder.sh(
      `${writer} copy 's3://lake/t.csv/*.csv' s3://lake/all.jsonl
      ${reader} copy s3://lake/all.jsonl -`,
      0,
      /subfolders are left out.*"t.csv\/\*\*\/\*.csv"/,
    );
    assertEquals(stdout, lines);
    const read = async (command: string) =>
      JSON.parse((await folder.sh(`${command} -o json`)).stdout).read;
    assertEquals(await read(`${writer} peek s3://lake/t.csv`), 4);
    assertEquals(await read(`${reader} peek s3://lake/plain --format csv`), 2);
    await folder.sh(
      `${reader} peek s3://lake/t.csv/`,
      78,
      /grant s3:ListBucket/,
    );
    await folder.sh(
      `${writer} peek s3://lake/none.csv`,
      78,
      /no object matches/,
    );
    await folder.sh(`${writer} peek '*.none'`, 78, /no file matches/);
    await folder.sh(
      `${writer} copy s3://lake/all.jsonl s3://lake/t.csv`,
      78,
      /is a folder/,
    );
  },
);

testOrSkip(
  kafkaMissing,
  "copy reads a topic into the table of its name",
  async () => {
    await using kafka = await KafkaServer.start();
    await kafka.createTopic("shop.orders", 2);
    await kafka.produce("shop.orders", lines.trim().split("\n"));
    using folder = new CopyFolder();
    await folder.sh(
      `conveyor copy kafka://${kafka.address}/shop.orders shop.db`,
    );
    assertEquals(folder.rows("shop.db", "select sum(id) from shop_orders"), [[
      3,
    ]]);
  },
);
