/** Uploads of the `s3` sink against a mock, and its options of encryption. */
import { assertEquals, assertMatch } from "@std/assert";
import { Code } from "../../../lib/base/errors.ts";
import { s3Sink } from "../../../lib/connectors/s3/definition.ts";
import { uploadPartBytesMin } from "../../../lib/connectors/s3/limits.ts";
import { driver as sinkDriver } from "../../../lib/connectors/s3/sink.ts";
import { Faults } from "../../../lib/core/topology/faults.ts";
import { rejection } from "../../fixtures/assertions/rejection.ts";
import { openSink, optionsOf } from "../../fixtures/drivers/direct_stage.ts";

const sinkOf = (given: object) =>
  openSink(sinkDriver, optionsOf(s3Sink, given));

const customer_key = btoa("c".repeat(32));

Deno.test("s3 sink takes no error with status 200 for a finished upload", async () => {
  const aborted: string[] = [];
  await using server = Deno.serve(
    { hostname: "127.0.0.1", port: 0, onListen: () => {} },
    async (request) => {
      const { method, url } = request, { search } = new URL(url);
      await request.bytes();
      if (method === "HEAD") return new Response(null, { status: 404 });
      if (method === "DELETE") aborted.push(search);
      return new Response(
        search === "?uploads="
          ? "<UploadId>7</UploadId>"
          : " <Error><Code>InternalError</Code></Error>",
      );
    },
  );
  await using sink = await sinkOf({
    endpoint: `http://127.0.0.1:${server.addr.port}`,
    bucket: "shop",
    access_key_id: "a",
    secret_access_key: "b",
    part_bytes: uploadPartBytesMin,
  });
  const written = sink.write([`"${"x".repeat(uploadPartBytesMin)}"`]);
  const { message } = await rejection(written, Code.Unavailable);
  assertMatch(message, /InternalError/);
  assertEquals(aborted, ["?uploadId=7"]);
});

Deno.test("s3 refuses options of encryption that cannot work, and shows no key", () => {
  const keys = { access_key_id: "a", secret_access_key: "b" };
  for (
    const [given, rule] of [
      [{ customer_key: "short" }, /^must be 32 bytes.*32"$/],
      [{ customer_key, endpoint: "http://127.0.0.1:1" }, /https/],
      [{ customer_key, encryption: "s3" }, /either/],
      [{ kms_key_id: "a" }, /needs "encryption: kms"/],
    ] as const
  ) {
    const faults = new Faults();
    s3Sink.options.read({ bucket: "shop", ...keys, ...given }, "s3", faults);
    assertMatch(faults.list()[0]!.description, rule);
  }
});
