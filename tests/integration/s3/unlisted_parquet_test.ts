/** A Parquet sink that may not look at the files of its folder. */
import { assertEquals, assertMatch } from "@std/assert";
import { s3Sink } from "../../../lib/connectors/s3/definition.ts";
import { driver as s3Driver } from "../../../lib/connectors/s3/sink.ts";
import {
  openSink,
  optionsOf,
  stageOf,
} from "../../fixtures/drivers/direct_stage.ts";
import { binaryRowsOf } from "../../fixtures/formats/binary_rows.ts";

Deno.test("s3 writes Parquet without the right to list, and says what is missing", async () => {
  const stored: Uint8Array[] = [], stage = stageOf();
  await using server = Deno.serve(
    { hostname: "127.0.0.1", port: 0, onListen() {} },
    async (request) => {
      if (request.method !== "PUT") {
        return new Response("<Code>AccessDenied</Code>", { status: 403 });
      }
      stored.push(await request.bytes());
      return new Response();
    },
  );
  const options = optionsOf(s3Sink, {
    endpoint: `http://127.0.0.1:${server.addr.port}`,
    bucket: "lake",
    access_key_id: "a",
    secret_access_key: "b",
    format: "parquet",
  });
  await using sink = await openSink(s3Driver, options, stage);
  assertEquals(await sink.write(['{"at":"2026-01-31 08:00"}']), ["ok"]);
  await sink.finish();
  assertEquals((await binaryRowsOf("parquet", stored[0]!)).flat(), [
    '{"at":"2026-01-31 08:00"}',
  ]);
  assertMatch(`${stage.logged}`, /^Sink cannot list.*s3:ListBucket[^S]*$/s);
});
