/**
 * Goal: this version reads the cursors of release 25c9b68, and makes the same records
 * with the same keys. Method: these cursors name an inode or a server, so no file can keep them. The
 * release comes from the Git history, and this version continues on its data.
 */
import { Buffer } from "node:buffer";
import { Producer } from "@platformatic/kafka";
import { assert } from "@std/assert";
import { AwsClient } from "aws4fetch";
import { inFolder } from "../fixtures/process/in_folder.ts";
import { testOrSkip } from "../fixtures/process/test_or_skip.ts";
import {
  releaseMissing,
  withVersions,
} from "../fixtures/releases/released_source.ts";
import { oddFiles } from "../fixtures/releases/25c9b68/odd_files.ts";
import { oddPayloads } from "../fixtures/releases/25c9b68/odd_records.ts";
import {
  endsKey,
  lastText,
  type Source,
  takeTurns,
} from "../fixtures/releases/25c9b68/resumed_sources.ts";
import { watchedPipeline } from "../fixtures/releases/25c9b68/watched_router.ts";
import { until } from "../fixtures/time/until.ts";
import { kafkaMissing, KafkaServer } from "../fixtures/servers/kafka.ts";
import {
  postgresMissing,
  PostgresServer,
} from "../fixtures/servers/postgres.ts";
import {
  pythonMissing,
  PythonServer,
} from "../fixtures/servers/python_server.ts";

const missing = await releaseMissing("25c9b68");

/** Compares a source stage for each of these connectors. `fill` runs after `apply`. */
function compare(
  connectors: readonly object[],
  isAfter: Source["isAfter"],
  fill?: () => Promise<void>,
): Promise<void> {
  const stages = connectors.map((connector, i) => ({
    id: `in${i}`,
    connector,
  }));
  // The upgrade asks for `types` if cells reach a function. With only another column in it, all values stay.
  const types = { other: "text" };
  const typed = stages.map(({ id, connector: { file, s3 } }) => ({
    id,
    connector: file ? { file: { ...file, types } } : { s3: { ...s3, types } },
  }));
  const hasCells = connectors.some((it) => "file" in it || "s3" in it);
  const sources = stages.map(({ id }) => ({ id: `odd/${id}`, isAfter }));
  return withVersions(
    "25c9b68",
    (versions) =>
      takeTurns(versions, sources, async (router) => {
        await router.apply(watchedPipeline("odd", stages));
        await fill?.();
      }, hasCells ? watchedPipeline("odd", typed) : undefined),
  );
}

testOrSkip(
  missing,
  "file takes turns with release 25c9b68",
  () =>
    inFolder(async (folder) => {
      const connectors = oddFiles.map(({ options, files }, i) => {
        for (const [age, [name, bytes]] of Object.entries(files).entries()) {
          const path = `${folder}/${i}-${name}`;
          Deno.writeFileSync(path, bytes);
          Deno.utimeSync(path, 1e9 + age, 1e9 + age);
        }
        return { file: { ...options, path: `${folder}/${i}-*` } };
      });
      await compare(
        connectors,
        (cursor, { metadata }) =>
          cursor.split(" ").some((bookmark) =>
            bookmark.split(":")[3] === metadata.line
          ),
      );
    }),
);

testOrSkip(
  missing ?? pythonMissing,
  "s3 takes turns with release 25c9b68",
  async () => {
    await using server = new PythonServer("s3_server.py");
    await server.restart();
    const keys = JSON.parse(
      Deno.readTextFileSync(`${server.folder}/keys.json`),
    );
    const client = new AwsClient({
      accessKeyId: keys.access_key_id,
      secretAccessKey: keys.secret_access_key,
      service: "s3",
    });
    for (const [i, { files }] of oddFiles.entries()) {
      for (const [name, bytes] of Object.entries(files)) {
        const response = await client.fetch(`${server.url}/shop/${i}/${name}`, {
          method: "PUT",
          body: new Uint8Array(bytes),
        });
        assert(response.ok, await response.text());
      }
    }
    await compare(
      oddFiles.map(({ options }, i) => ({
        s3: {
          ...options,
          ...keys,
          endpoint: server.url,
          bucket: "shop",
          prefix: `${i}/`,
        },
      })),
      (cursor, { metadata }) => cursor.endsWith(` ${metadata.line}`),
    );
  },
);

testOrSkip(
  missing ?? kafkaMissing,
  "kafka takes turns with release 25c9b68",
  async () => {
    await using kafka = await KafkaServer.start();
    await kafka.createTopic("odd", 3, { "retention.ms": "-1" });
    const names = [
      "städte",
      "",
      "__proto__",
      "kafka",
      "Kafka.mine",
      [0xff],
      "twice",
      "twice",
    ];
    const values = oddPayloads.slice(0, -1);
    const place = { topic: "odd", partition: 2 };
    const messages = [...values, undefined].map((value, i) => ({
      ...place,
      ...value && { value },
      ...i > 0 && { key: values.at(-i)! },
      timestamp: 1_700_000_000_000n + [123n, 0n, 86_400_999n][i % 3]!,
      headers: new Map(
        names.slice(0, i).map((
          name,
          at,
        ) => [Buffer.from(name), values[(i + at + 5) % 11]!]),
      ),
    }));
    const producer = new Producer(kafka.client);
    try {
      for (
        const compression of ["gzip", "none", "snappy", "lz4", "zstd"] as const
      ) {
        await producer.send({ messages, compression, acks: -1 });
      }
    } finally {
      await producer.close();
    }
    await kafka.produce("odd", [lastText], place.partition);
    const topic = { brokers: [kafka.address], topic: "odd" };
    await compare([
      { kafka: topic },
      { kafka: { ...topic, tombstones: "skip", record_type: "größe" } },
    ], endsKey);
  },
);

const tables = `
  create type mood as enum ('süß');
  create domain amount as numeric;
  create table plain (id int primary key, note text, large text);
  alter table plain alter large set storage external;
  create table "Größe ""x""" (
    "b ü" text, "__proto__" bigint, "7" numeric, f float8, r real, yes bool, j json, jb jsonb,
    at timestamptz, local timestamp, day date, span interval, bytes bytea, list text[], m mood,
    a amount, o oid, primary key ("__proto__", "b ü"));
  create table whole (n smallint, large text);
  alter table whole replica identity full, alter large set storage external;
  create table split (id int primary key) partition by range (id);
  create table split_low partition of split for values from (0) to (10)`;

/** Each text is one transaction. */
const changes = [
  String.raw`insert into "Größe ""x""" values
    (E'Zoë 🦊 "\\ \n\t\b\f\r\x01\x1f\x7f\u2028/', 9223372036854775807, 1.10, 1e300, 0.1, true,
      E' {"a" :\n1.50, "a": "\\u00e9"} ', '{"big": 12345678901234567890}',
      '2026-01-31 08:00:00.123456+05:30', '2026-01-31 08:00', '2026-01-31', '1 day 2 s', '\x00ff',
      '{"a b",NULL}', 'süß', 2.50, 4294967295),
    ('', -1, 'NaN', '-Infinity', '-0', false, 'null', '"text"', 'infinity', '0044-03-15 12:00 BC',
      '-infinity', '-1 year', '', '{}', null, 'NaN', 0);
  insert into "Größe ""x""" ("b ü", "__proto__", at, local)
    values ('old', 0, '0044-03-15 12:00+00 BC', '12026-01-01')`,
  `update "Größe ""x""" set "__proto__" = 5 where "b ü" = ''; delete from "Größe ""x"""`,
  `insert into plain values (100, null, repeat('é', 5000));
  update plain set note = 'kept' where id = 100;
  update plain set id = 101 where id = 100`,
  "insert into whole values (1, repeat('é', 5000)), (null, null); update whole set n = 2; delete from whole",
  "insert into split values (1); update split set id = 2",
  "alter table plain add more int default 3, drop large; update plain set note = '' where id = 1",
  "truncate plain, whole",
  `insert into plain values (0, '${lastText}')`,
];

testOrSkip(
  missing ?? postgresMissing,
  "postgres takes turns with release 25c9b68",
  async () => {
    await using database = await PostgresServer.start();
    const { sql, url } = database;
    await sql.unsafe(tables);
    const postgres = {
      url,
      tables: ["plain", '"Größe ""x"""', "whole", "split"],
    };
    await compare([{ postgres }], endsKey, async () => {
      await until(async () =>
        (await sql`select from pg_stat_replication where state = 'streaming'`)
          .length > 0
      );
      // The rows of a COPY share an LSN, and the cursors lie among them.
      await sql`copy plain (id) from program 'seq 9'`;
      for (const change of changes) await sql.unsafe(change);
    });
  },
);
