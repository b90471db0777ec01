/** Parquet in both directions with pyarrow and DuckDB, and in a bucket of MinIO. */
import { Buffer } from "node:buffer";
import { assert, assertEquals, assertMatch } from "@std/assert";
import { seededRandom } from "../../fixtures/seeded_random.ts";
import { s3Sink, s3Source } from "../../../lib/connectors/s3/definition.ts";
import { driver as s3Writer } from "../../../lib/connectors/s3/sink.ts";
import { driver as s3Reader } from "../../../lib/connectors/s3/source.ts";
import type { Reader } from "../../../lib/connectors/shared/contract/contract.ts";
import {
  openSink,
  optionsOf,
  Reading,
  stageOf,
  textOf,
} from "../../fixtures/drivers/direct_stage.ts";
import { binaryRowsOf } from "../../fixtures/formats/binary_rows.ts";
import { parquetRowsInBlocks } from "../../fixtures/formats/taken_rows.ts";
import { inFolder } from "../../fixtures/process/in_folder.ts";
import { testOrSkip } from "../../fixtures/process/test_or_skip.ts";
import { until } from "../../fixtures/time/until.ts";
import { minioMissing, MinioServer } from "../../fixtures/servers/minio.ts";
import { peers, peersMissing } from "../../fixtures/servers/parquet_peers.ts";
import { decimal, namesIn, record, rowsIn, sinkIn } from "./parquet_files.ts";
import { testSeeds } from "../../fixtures/test_seed.ts";

/** The rows of `parquet_peers.py`. */
const rows = [
  String
    .raw`{"id":9223372036854775807,"money":-1234567890123456789012345678.0123456789,"price":-0.05,"at":"2026-01-01T00:00:00.123456Z","day":"2024-02-29","raw":"AP8=","note":"é 語 😀 \"\\\u0000\n","ok":true,"ratio":0.30000000000000004,"grid":[[1,null],[],null,[-2147483648]],"items":[{"sku":"a","tags":{"x":1,"y":null}},null,{"sku":null,"tags":{}}]}`,
  '{"id":-9223372036854775808,"money":0.0000000001,"price":1234567.89,"at":"1969-12-31T23:59:59.999999Z","day":"0001-01-01","raw":"","note":"é","ok":false,"ratio":-1e+300,"grid":[],"items":[{"sku":"","tags":null}]}',
  '{"id":null,"money":null,"price":null,"at":null,"day":null,"raw":null,"note":null,"ok":null,"ratio":null,"grid":null,"items":null}',
];
const repeated = (times: number): string[] => Array(times).fill(rows).flat();
const array = (type: unknown) => ({ type: "array", items: ["null", type] });
const schema = JSON.stringify(record("Row", {
  id: "long",
  money: decimal(38, 10),
  price: decimal(9, 2),
  at: { type: "long", logicalType: "timestamp-micros" },
  day: { type: "int", logicalType: "date" },
  raw: "bytes",
  note: "string",
  ok: "boolean",
  ratio: "double",
  grid: array(array("int")),
  items: array(
    record("Item", {
      sku: "string",
      tags: { type: "map", values: ["null", "long"] },
    }),
  ),
}));

testOrSkip(
  peersMissing,
  "parquet reads the files of pyarrow and DuckDB",
  (test) =>
    inFolder(async (folder) => {
      await peers(folder, "write");
      const names = namesIn(folder).filter((name) => name.endsWith(".parquet"));
      await test.step("exactly, from any row", async () => {
        assertEquals(names.length, 13);
        for (const name of names) {
          for (const skipped of [0, 1, 130, 200, 300]) {
            assertEquals(
              await rowsIn(`${folder}/${name}`, skipped),
              repeated(100).slice(skipped),
              name,
            );
          }
        }
      });
      await test.step("with rare types, and with a bad value", async () => {
        assertEquals(await rowsIn(`${folder}/types.other`), [
          '{"a":18446744073709551615,"b":4294967295,"c":0.1,"d":"00112233-4455-6677-8899-aabbccddeeff","e":{"n":1},"f":{"1":"x"},"g":"2026-01-31T08:00:00.123456789"}',
        ]);
        assertEquals(await rowsIn(`${folder}/int96.other`), [
          '{"at":"2026-01-01T00:00:00.123456000Z"}',
          '{"at":"1969-12-31T23:59:59.999999000Z"}',
        ]);
        assertMatch(
          `${await rowsIn(`${folder}/text.other`)}`,
          /^{"a":"a"},Error: .*"a" is a text that is not UTF-8,{"a":"c"}$/,
        );
      });
      await test.step("and gives the same records in blocks", async () => {
        for (const name of ["pyarrow.flat", "duckdb.flat"]) {
          const bytes = Deno.readFileSync(`${folder}/${name}`);
          assert(await parquetRowsInBlocks(bytes, name) > 1_000, name);
        }
      });
      await test.step("but refuses the LZ4 of Hadoop by name", async () => {
        const bytes = Buffer.from(
          Deno.readFileSync(`${folder}/duckdb_lz4_raw.parquet`),
        );
        // The codec follows the path of a column.
        bytes[bytes.lastIndexOf("\x02id\x15\x0e") + 4] = 2 * 5;
        assertMatch(
          `${(await binaryRowsOf("parquet", bytes)).flat()}`,
          /codecs .*found "lz4". It has 300 unread rows$/,
        );
      });
      await test.step("and goes on after a damaged row group", async () => {
        const bytes = Deno.readFileSync(`${folder}/none.parquet`);
        bytes[Buffer.from(bytes).indexOf("é")]! ^= 1;
        const [fault, ...rest] = (await binaryRowsOf("parquet", bytes)).flat();
        assertMatch(
          `${fault}`,
          /row group 1 .*"note" .*wrong checksum. It has 130 unread rows/,
        );
        assertEquals(rest, repeated(100).slice(130));
      });
      await test.step("and gives an error or all rows after random damage", async () => {
        const files = names.map((name) =>
          Deno.readFileSync(`${folder}/${name}`)
        );
        const seeds = Deno.args.includes("long") ? 5_000 : 200;
        for (const seed of testSeeds(seeds)) {
          const random = seededRandom(seed),
            bytes = files[seed % files.length]!.slice();
          for (let n = 0; n < 3; n++) {
            bytes[random() * bytes.length | 0] = random() * 256;
          }
          const found = (await binaryRowsOf("parquet", bytes)).flat();
          const texts = found.filter((row) => typeof row === "string");
          for (const text of texts) JSON.parse(text);
          assert(
            texts.length < found.length || found.length === 300,
            `SEED ${seed}`,
          );
        }
      });
    }),
);

testOrSkip(
  peersMissing,
  "pyarrow and DuckDB read what the sink writes with a schema",
  () =>
    inFolder(async (folder) => {
      for (const compression of ["gzip", "snappy", "zstd"]) {
        const own = `${folder}/${compression}`;
        await using sink = await sinkIn(own, {
          compression,
          value_schema: { text: schema },
        });
        const results = await sink.write([
          '{"items":[{"tags":{"a":1,"a":2}}]}',
          '{"more":1}',
          '{"price":0.001}',
          ...repeated(50),
        ]);
        assertMatch(
          results.join(),
          /^[^,]*"items.0.tags.a" must not occur twice,.*"more" is not in the schema.*"price" .*2 after it, found 0.001(,ok){150}$/,
        );
        Deno.renameSync(
          `${own}/${namesIn(own)[0]}`,
          `${folder}/ours_${compression}.parquet`,
        );
      }
      assertEquals((await peers(folder, "check", "50")).split("\n").length, 3);
    }),
);

testOrSkip(
  peersMissing,
  "pyarrow and DuckDB read a file that the sink has merged",
  () =>
    inFolder(async (folder) => {
      const options = { value_schema: { text: schema } };
      // The size of the files decides the merge, so that no time does.
      await using plain = await sinkIn(`${folder}/plain`, options);
      await plain.write(repeated(10));
      const { size } = Deno.statSync(
        `${folder}/plain/${namesIn(`${folder}/plain`)}`,
      );
      const own = `${folder}/merged`;
      await using sink = await sinkIn(own, {
        ...options,
        merge: { bytes: 5 * size },
      });
      for (let n = 0; n < 5; n++) await sink.write(repeated(10));
      await until(() => /^\w+-\w+-\w+\.parquet$/.test(`${namesIn(own)}`));
      const path = `${folder}/ours_merged.parquet`;
      Deno.renameSync(`${own}/${namesIn(own)}`, path);
      assertEquals(await peers(folder, "check", "50"), "ours_merged.parquet");
      assertEquals(await rowsIn(path, 100), repeated(50).slice(100));
    }),
);

testOrSkip(
  peersMissing,
  "pyarrow and DuckDB read partitions with an inferred schema",
  () =>
    inFolder(async (folder) => {
      await using sink = await sinkIn(`${folder}/out`, {
        partition_by: ["date(json.at)", "land=json.c"],
      });
      const results = await sink.write([
        '{"at":"2026-01-31T23:30:00-01:00","c":"../é x","n":12345678901234567890.5,"z":null}',
        '{"at":"2026-01-31","c":null,"n":1}',
        '{"at":"soon"}',
        `{"c":"${"x".repeat(300)}"}`,
      ]);
      assertMatch(results.join(), /^ok,ok,.*must be a time.*at most 255 bytes/);
      assertEquals(
        await peers(
          folder,
          "query",
          "select date, land, n from 'out/**/*.parquet' order by date",
        ),
        '[["2026-01-31",null,"1.0"],["2026-02-01","../\\u00e9 x","12345678901234567890.5"]]',
      );
      assertEquals(
        JSON.parse(await peers(folder, "arrow", "out"))[1].land,
        "../é x",
      );
    }),
);

testOrSkip(
  minioMissing,
  "s3 stores a repeated batch of Parquet once, and resumes inside a large row group",
  async () => {
    await using minio = await MinioServer.start();
    await minio.ask("PUT", "lake");
    const bucket = { endpoint: minio.url, bucket: "lake", ...minio.keys };
    const lines = Array.from({ length: 200 }, (_, n) => {
      const text = crypto.getRandomValues(new Uint8Array(50_000)).toBase64();
      return `{"n":${n},"text":"${text}${"ab".repeat(n)}","c":"a b"}`;
    });
    const given = {
      ...bucket,
      format: "parquet",
      compression: "snappy",
      partition_by: ["json.c"],
    };
    for (let round = 0; round < 2; round++) {
      await using sink = await openSink(s3Writer, optionsOf(s3Sink, given));
      await sink.write(lines);
    }
    const keys = (await minio.ask("GET", "lake?list-type=2")).match(
      /(?<=<Key>)[^<]*/g,
    );
    assertMatch(`${keys}`, /^c=a%20b\/[\w-]+\.parquet$/);
    const read: string[] = [];
    let cursor: string | undefined;
    for (const count of [130, 70]) {
      const reader = await s3Reader.open(
        optionsOf(s3Source, bucket),
        stageOf(),
      );
      await using reading = new Reading(reader as Reader, cursor);
      const records = await reading.take(count);
      read.push(...records.map(({ payload }) => textOf(payload)));
      cursor = records.at(-1)!.cursor;
    }
    assert(read.join() === lines.join());
  },
);
