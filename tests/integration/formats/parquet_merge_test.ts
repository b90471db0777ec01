/** The option `merge` with real stores: the files that it makes, and what it does after a crash. */
import { assert, assertEquals, assertMatch } from "@std/assert";
import { fileSink } from "../../../lib/connectors/file/definition.ts";
import { driver } from "../../../lib/connectors/file/sink.ts";
import { Bucket } from "../../../lib/connectors/s3/bucket.ts";
import { s3Sink } from "../../../lib/connectors/s3/definition.ts";
import { uploadPartBytesMin } from "../../../lib/connectors/s3/limits.ts";
import { objectStore } from "../../../lib/connectors/s3/object_store.ts";
import { driver as s3Driver } from "../../../lib/connectors/s3/sink.ts";
import { digest } from "../../../lib/connectors/shared/contract/digest.ts";
import { FileMerger } from "../../../lib/connectors/shared/files/file_merger.ts";
import { FileChanged } from "../../../lib/connectors/shared/files/folder_store.ts";
import { AwsCredentials } from "../../../lib/connectors/shared/login/aws_credentials.ts";
import { parquetGroupBytes } from "../../../lib/connectors/shared/formats/parquet/file_joiner.ts";
import {
  bytesOf,
  openSink,
  optionsOf,
  stageOf,
  textOf,
} from "../../fixtures/drivers/direct_stage.ts";
import { binaryRowsOf } from "../../fixtures/formats/binary_rows.ts";
import { parquetOf } from "../../fixtures/formats/parquet_bytes.ts";
import { inFolder } from "../../fixtures/process/in_folder.ts";
import { testOrSkip } from "../../fixtures/process/test_or_skip.ts";
import { ManualTime } from "../../fixtures/time/manual_time.ts";
import { minioMissing, MinioServer } from "../../fixtures/servers/minio.ts";
import { peers, peersMissing } from "../../fixtures/servers/parquet_peers.ts";
import { namesIn } from "./parquet_files.ts";

/** A text whose page has at least about this size. */
function noise(bytes: number): string {
  const part = () => crypto.getRandomValues(new Uint8Array(1 << 16)).toBase64();
  return Array.from({ length: bytes >> 16 }, part).join("");
}

testOrSkip(
  peersMissing,
  "a merged file has large row groups, whose statistics cover all their rows",
  () =>
    inFolder(async (folder) => {
      const options = { folder, format: "parquet", merge: {} };
      const value_schema = {
        text: JSON.stringify({
          type: "record",
          name: "Row",
          fields: [
            { name: "n", type: ["null", "long"] },
            { name: "text", type: ["null", "string"] },
          ],
        }),
      };
      await using sink = await openSink(
        driver,
        optionsOf(fileSink, { ...options, value_schema }),
      );
      const text = noise(0.6 * parquetGroupBytes);
      const numbers = [null, 5, -(2 ** 40), 2 ** 40, null, 7, 8, -1];
      for (const [at, n] of numbers.entries()) {
        await sink.write([
          JSON.stringify({ n, ...(at === 4 || at === 5) && { text } }),
        ]);
      }
      await sink.finish();
      assertEquals(namesIn(folder).length, 1);
      const name = namesIn(folder)[0]!;
      assertEquals(JSON.parse(await peers(folder, "groups", name)), [
        [6, -(2 ** 40), 2 ** 40, 2],
        [2, -1, 8, 0],
      ]);
      assertEquals(
        JSON.parse(await peers(folder, "query", `select n from '${name}'`)),
        numbers.map((n) => [n]),
      );
    }),
);

testOrSkip(
  minioMissing,
  "s3 gives its earlier objects the new columns, and leaves those of other sinks",
  async () => {
    await using minio = await MinioServer.start();
    await minio.ask("PUT", "lake");
    const bucket = { endpoint: minio.url, bucket: "lake", ...minio.keys };
    const options = (prefix: string) =>
      optionsOf(s3Sink, {
        ...bucket,
        prefix,
        format: "parquet",
        part_bytes: uploadPartBytesMin,
      });
    const night = async (prefix: string, row: string) => {
      await using sink = await openSink(s3Driver, options(prefix));
      assertEquals(await sink.write([row]), ["ok"]);
      await sink.finish();
    };
    const { signal } = new AbortController();
    using client = new Bucket(
      options(""),
      new AwsCredentials(options(""), stageOf()),
    );
    const store = objectStore(client, options(""));
    const large = noise(1.5 * uploadPartBytesMin);
    const listed = async () =>
      (await Array.fromAsync(store.list(1, signal))).flat();
    const rows = async () => {
      const files = await listed();
      const all = await Promise.all(
        files.map(async ({ path }) =>
          await binaryRowsOf("parquet", (await store.read(path))!)
        ),
      );
      return all.flat(2).map((row) =>
        JSON.stringify(
          JSON.parse(`${row}`, (_, it) => it === large ? "large" : it),
        )
      ).sort();
    };
    const first = `{"a":1,"text":"${large}"}`;
    await night("{{date}}/orders2", '{"other":1}');
    await night("{{date}}/orders", first);
    await night("{{date}}/orders", '{"a":2}');
    await night("{{date}}/orders", '{"a":0.5,"b":true}');
    // The sink still knows the batch in a rewritten object.
    await night("{{date}}/orders", first);
    assertEquals(await rows(), [
      '{"a":0.5,"text":null,"b":true}',
      '{"a":1,"text":"large","b":null}',
      '{"a":2,"text":null,"b":null}',
      '{"other":1}',
    ]);

    const [file] = await listed();
    async function* chunks() {
      await store.remove([file!.path]);
      yield bytesOf("new");
    }
    assert(
      await store.replace(file!, chunks(), signal).catch((it) => it) instanceof
        FileChanged,
    );
    assertEquals((await rows()).length, 3);

    // Each value of a placeholder is a table, and a time is no name of another table.
    await store.remove((await listed()).map(({ path }) => path));
    await night("clicks/", '{"click":1}');
    await night("{{date}}/", '{"day":1}');
    {
      const prefix = "{{json.t}}-{{year(json.at)}}/";
      const own = { ...bucket, prefix, format: "parquet", merge: {} };
      await using sink = await openSink(s3Driver, optionsOf(s3Sink, own));
      const [a, b] = ['"t":"a","at":"2025-01-01"', '"t":"b","at":"2025-01-01"'];
      await sink.write([`{${a},"id":1}`, `{${b},"id":"x"}`]);
      await sink.write([`{${a},"id":2}`, `{${b},"id":"y"}`]);
      await sink.write(['{"t":"a","at":"2026-01-01","new":true}']);
      await sink.finish();
    }
    assertEquals(await rows(), [
      '{"click":1}',
      '{"day":1}',
      '{"t":"a","at":"2025-01-01","id":1,"new":null}',
      '{"t":"a","at":"2025-01-01","id":2,"new":null}',
      '{"t":"a","at":"2026-01-01","id":null,"new":true}',
      '{"t":"b","at":"2025-01-01","id":"x"}',
      '{"t":"b","at":"2025-01-01","id":"y"}',
    ]);
    assertEquals((await listed()).length, 5);
  },
);

testOrSkip(minioMissing, "merge with MinIO", async ({ step }) => {
  await using minio = await MinioServer.start();
  /** Returns the status that replaces the answer of the server. */
  type Fault = (method: string, target: string) => number | false;
  const healthy: Fault = () => false;
  const keysIn = async (bucket: string): Promise<string[]> =>
    (await minio.ask("GET", `${bucket}?list-type=2`))
      .match(/(?<=<Key>)[^<]*/g) ?? [];

  /** One run of a sink that writes these rows as two files. It has no time for a second attempt. */
  async function run(name: string, fault: Fault, rows: readonly string[] = []) {
    const options = optionsOf(s3Sink, {
      endpoint: minio.url,
      bucket: name,
      ...minio.keys,
      part_bytes: uploadPartBytesMin,
    });
    const stage = stageOf();
    using bucket = new Bucket(options, new AwsCredentials(options, stage));
    const send = bucket.send.bind(bucket), ask = bucket.ask.bind(bucket);
    const faulty = (method = "GET", target: string) => {
      const status = fault(method, target);
      const body = new Uint8Array(0), headers = new Headers();
      return status &&
        Promise.resolve({
          origin: "",
          ok: status < 300,
          status,
          headers,
          body,
        });
    };
    bucket.send = (key, request, query = {}) =>
      faulty(request.method, `${key}?${Object.keys(query)}`) ||
      send(key, request, query);
    bucket.ask = (query, request) =>
      faulty(request.method, `?${Object.keys(query)}`) || ask(query, request);
    const store = objectStore(bucket, options), files = [];
    for (const [n, row] of rows.entries()) {
      files.push(await parquetOf([row]));
      await store.write(
        `${n}.parquet`,
        [files[n]!],
        new AbortController().signal,
      );
    }
    const merge = { bytes: 1e9, after: 1_000 };
    const merger = new FileMerger(store, merge, stage, new ManualTime());
    for (const [n, file] of files.entries()) {
      merger.add(`${n}.parquet`, file, "");
    }
    await merger.close();
    const uploads = await ask(
      {
        uploads: "",
        prefix: `0-${digest(["0.parquet", "1.parquet"]).slice(0, 16)}.parquet`,
      },
      {},
    );
    return {
      log: stage.logged.join(),
      uploads: textOf(uploads.body).split("<Upload>").length - 1,
    };
  }
  const isMerged = async (name: string) =>
    assertMatch(`${await keysIn(name)}`, /^0-\w+\.parquet$/);

  await step("joins no objects whose names have different dates", async () => {
    await minio.ask("PUT", "dated");
    await using sink = await openSink(
      s3Driver,
      optionsOf(s3Sink, {
        endpoint: minio.url,
        bucket: "dated",
        ...minio.keys,
        prefix: "logs/{{date}}_",
        format: "parquet",
        merge: {},
      }),
    );
    for (const n of [1, 2]) {
      const payload = bytesOf(`{"n":${n}}`);
      await sink.write([0n, 90_000n].map((seconds) => (
        { payload, eventTime: { seconds, nanos: 0 } }
      )));
    }
    await sink.finish();
    assertEquals(
      (await keysIn("dated")).map((key) => key.split("_")[0]),
      ["logs/1970-01-01", "logs/1970-01-02"],
    );
  });

  await step("takes no refusal for a missing object", async () => {
    await minio.ask("PUT", "refused");
    let deletes = 0;
    await run(
      "refused",
      (_, target) => target === "?delete" && ++deletes > 2 && 500,
      ['{"a":1}', '{"a":2}'],
    );
    const doubled = await keysIn("refused");
    assertEquals(doubled.length, 4);
    for (const status of [200, 400, 403, 404, 500]) {
      for (const start of [".merge-", "0-"]) {
        const { log } = await run(
          "refused",
          (_, target) => target.startsWith(start) && status,
        );
        assertMatch(log, new RegExp(`Cannot read.*answered ${status}`, "s"));
        assertEquals(await keysIn("refused"), doubled);
      }
    }
    assertEquals((await run("refused", healthy)).log, "");
    await isMerged("refused");
  });

  await step("works if a missing object has status 403", async () => {
    await minio.ask("PUT", "hidden");
    const { log } = await run(
      "hidden",
      (method, target) =>
        (method === "HEAD" || method === "GET" && target[0] === ".") && 403,
      ['{"a":1}', '{"a":2}'],
    );
    assertEquals(log, "");
    await isMerged("hidden");
  });

  await step("aborts the upload of a crashed run", async () => {
    await minio.ask("PUT", "parts");
    const row = `{"text":"${noise(0.6 * uploadPartBytesMin)}"}`;
    let isDead = false;
    const crashed = await run(
      "parts",
      (_, target) => (isDead ||= target.endsWith("?uploadId")) && 503,
      [row, row],
    );
    assert(isDead);
    assertEquals(crashed.uploads, 1);
    assertEquals(await run("parts", healthy), { log: "", uploads: 0 });
    assertEquals(await keysIn("parts"), ["0.parquet", "1.parquet"]);
  });
});
