/** How the `s3` sink uploads the partitions of a batch, against a mock. */
import { assertEquals } from "@std/assert";
import { s3Sink } from "../../../lib/connectors/s3/definition.ts";
import { driver as sinkDriver } from "../../../lib/connectors/s3/sink.ts";
import {
  bytesOf,
  openSink,
  optionsOf,
} from "../../fixtures/drivers/direct_stage.ts";

Deno.test("s3 sink reports the folders that it has stored before a failure", async () => {
  await using server = Deno.serve(
    { hostname: "127.0.0.1", port: 0, onListen: () => {} },
    ({ url }) =>
      new Response(null, { status: url.includes("/00/") ? 200 : 503 }),
  );
  await using sink = await openSink(
    sinkDriver,
    optionsOf(s3Sink, {
      endpoint: `http://127.0.0.1:${server.addr.port}`,
      bucket: "shop",
      access_key_id: "a",
      secret_access_key: "b",
      prefix: "{{hour}}/",
    }),
  );
  const results = await sink.write(
    [0n, 3_600n, 1n].map((seconds) => ({
      payload: bytesOf("1"),
      eventTime: { seconds, nanos: 0 },
    })),
  );
  assertEquals(results, ["ok", "not tried", "ok"]);
});

Deno.test("s3 sink uploads the partitions of a batch at the same time, but not after a failed look", async () => {
  const puts: string[] = [], both = Promise.withResolvers<void>();
  await using server = Deno.serve(
    { hostname: "127.0.0.1", port: 0, onListen: () => {} },
    async (request) => {
      const [, folder] = /n(?:=|%3D)(\d)/.exec(request.url)!;
      await request.bytes();
      if (request.method === "HEAD") {
        return new Response(null, { status: folder === "3" ? 500 : 404 });
      }
      if (puts.push(folder!) === 2) both.resolve();
      await both.promise;
      return new Response(null);
    },
  );
  await using sink = await openSink(
    sinkDriver,
    optionsOf(s3Sink, {
      endpoint: `http://127.0.0.1:${server.addr.port}`,
      bucket: "shop",
      access_key_id: "a",
      secret_access_key: "b",
      partition_by: ["json.n"],
    }),
  );
  const results = await sink.write(['{"n":1}', '{"n":2}', '{"n":3}']);
  assertEquals([results, puts.sort()], [["ok", "ok", "not tried"], ["1", "2"]]);
});
