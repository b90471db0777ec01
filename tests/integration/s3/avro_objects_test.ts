/** Avro files in a bucket of MinIO. */
import { assertEquals } from "@std/assert";
import { s3Sink, s3Source } from "../../../lib/connectors/s3/definition.ts";
import { driver as s3Writer } from "../../../lib/connectors/s3/sink.ts";
import { driver as s3Reader } from "../../../lib/connectors/s3/source.ts";
import { openSink, optionsOf } from "../../fixtures/drivers/direct_stage.ts";
import { openReader } from "../../fixtures/drivers/open_reader.ts";
import { testOrSkip } from "../../fixtures/process/test_or_skip.ts";
import { assertRoundTrip, avro, rows } from "../formats/avro_round_trip.ts";
import { minioMissing, MinioServer } from "../../fixtures/servers/minio.ts";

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
