/** Avro files in a folder and in a bucket, with the drivers of `file` and `s3`. */
import { assertEquals, assertMatch } from "@std/assert";
import { unreadableType } from "../../../lib/base/unreadable_type.ts";
import {
  fileSink,
  fileSource,
} from "../../../lib/connector/builtin/file/definition.ts";
import { driver as fileWriter } from "../../../lib/connector/builtin/file/sink.ts";
import { driver as fileReader } from "../../../lib/connector/builtin/file/source.ts";
import {
  s3Sink,
  s3Source,
} from "../../../lib/connector/builtin/s3/definition.ts";
import { driver as s3Writer } from "../../../lib/connector/builtin/s3/sink.ts";
import { driver as s3Reader } from "../../../lib/connector/builtin/s3/source.ts";
import type { Reader } from "../../../lib/connector/contract.ts";
import {
  type DirectSink,
  openSink,
  optionsOf,
  Reading,
} from "../../fixtures/drivers/direct_stage.ts";
import {
  numbers,
  openReader,
  payloadsOf,
  readAfter,
} from "../../fixtures/drivers/open_reader.ts";
import { schemaSamples } from "../../fixtures/formats/schema_samples.ts";
import { inFolder } from "../../fixtures/process/in_folder.ts";
import { testOrSkip } from "../../fixtures/process/test_or_skip.ts";
import { minioMissing, MinioServer } from "../servers/minio.ts";

const { choice, payloads } = schemaSamples.avro;
const avro = { format: "avro", value_schema: choice };
const rows = numbers(9_000).map((n) => payloads[1]!.replace(/-\d+/, n));

async function assertRoundTrip(
  sink: DirectSink,
  reader: Reader,
): Promise<void> {
  const results = await sink.write([...rows, '{"id":1}']);
  assertMatch(results.pop()!, /Avro schema: the field "money" is missing/);
  assertEquals(new Set(results), new Set(["ok"]));
  const all = await readAfter(reader, undefined, rows.length);
  assertEquals(payloadsOf(all).join(), rows.join());
  assertEquals(
    new Set(all.map(({ id }) => `${id!.idempotencyKey}`)).size,
    rows.length,
  );
  for (const at of [0, 8_500]) {
    const rest = await readAfter(reader, all[at], 2);
    assertEquals(
      rest.map(({ id, payload, metadata }) => [id, payload, metadata]),
      all.slice(at + 1, at + 3).map((
        { id, payload, metadata },
      ) => [id, payload, metadata]),
    );
  }
}

/** A file of the type `int`, with one row in each block. */
function fileOf(marker: string, ...values: number[]): Uint8Array {
  const sync = marker.repeat(16);
  const blocks = values.map((n) =>
    `\x02\x02${String.fromCharCode(2 * n)}${sync}`
  );
  return new TextEncoder().encode(
    `Obj\x01\x02\x16avro.schema\x0a"int"\0${sync}${blocks.join("")}`,
  );
}

Deno.test("file writes Avro files, and resumes inside them", () =>
  inFolder(async (folder) => {
    await using sink = await openSink(
      fileWriter,
      optionsOf(fileSink, { folder, ...avro }),
    );
    await using reader = await openReader(
      fileReader,
      optionsOf(fileSource, { path: `${folder}/*.avro` }),
    );
    await assertRoundTrip(sink, reader);
  }));

Deno.test("file follows an Avro file that is being written, and reads it again if it is overwritten", () =>
  inFolder(async (folder) => {
    const path = `${folder}/a.avro`, file = fileOf("a", 1, 2, 3);
    Deno.writeFileSync(path, file.subarray(0, 2));
    await using reader = await openReader(
      fileReader,
      optionsOf(fileSource, { path, follow: true }),
    );
    await using reading = new Reading(reader);
    await reading.next();
    Deno.writeFileSync(path, file.subarray(2, -5), { append: true });
    assertEquals(payloadsOf(await reading.take(2)), ["1", "2"]);
    Deno.writeFileSync(path, file.subarray(-5), { append: true });
    assertEquals(payloadsOf(await reading.take(1)), ["3"]);
    Deno.writeFileSync(`${folder}/new`, fileOf("b", 4, 5, 6, 7));
    Deno.copyFileSync(`${folder}/new`, path);
    assertEquals(payloadsOf(await reading.take(4)), ["4", "5", "6", "7"]);
    assertEquals(reading.gaps, []);
  }));

Deno.test("file reports the end of a cut Avro file once", () =>
  inFolder(async (folder) => {
    Deno.writeFileSync(`${folder}/a`, fileOf("a", 1, 2).subarray(0, -1));
    const options = optionsOf(fileSource, {
      path: `${folder}/*`,
      last_line_after: "0s",
    });
    await using reader = await openReader(fileReader, options);
    const [first, cut] = await readAfter(reader, undefined, 2);
    assertEquals(payloadsOf([first!]), ["1"]);
    assertEquals(cut!.recordType, unreadableType);
    assertMatch(cut!.metadata!.error!, /ends inside the Avro block at byte 59/);
    Deno.writeFileSync(`${folder}/b`, fileOf("b", 3));
    assertEquals(payloadsOf(await readAfter(reader, cut, 1)), ["3"]);
  }));

testOrSkip(
  minioMissing,
  "s3 writes Avro objects once, and resumes inside them",
  async () => {
    await using minio = await MinioServer.start();
    await minio.ask("PUT", "lake");
    const bucket = { ...minio.keys, endpoint: minio.url, bucket: "lake" };
    await using sink = await openSink(
      s3Writer,
      optionsOf(s3Sink, { ...bucket, ...avro }),
    );
    await using reader = await openReader(
      s3Reader,
      optionsOf(s3Source, bucket),
    );
    await assertRoundTrip(sink, reader);
    await sink.write(rows);
    assertEquals(
      (await minio.ask("GET", "lake?list-type=2")).match(/\.avro</g)?.length,
      1,
    );
  },
);
