/**
 * Goal: no call fails because of a proxy, and its error pages get the status that gRPC maps them to.
 * Method: nginx forwards calls, closes connections after a few calls and at each reload, and answers some
 * calls with a page.
 */
import { assert, assertEquals } from "@std/assert";
import { once } from "node:events";
import { createServer } from "node:http2";
import { DeadLetterClient } from "@conveyor/grpc";
import { TransformClient } from "../../../clients/transform_client.ts";
import { Code, UnansweredError } from "../../../lib/base/errors.ts";
import { Nginx, nginxMissing } from "../../fixtures/net/nginx.ts";
import { testOrSkip } from "../../fixtures/process/test_or_skip.ts";
import { chainOf } from "../../fixtures/routers/chains.ts";
import { numbers, RouterSetup } from "../../fixtures/routers/router_setup.ts";
import {
  recordOf,
  startTransform,
} from "../../fixtures/services/transform_server.ts";

const test = testOrSkip.bind(undefined, nginxMissing());

test("calls that nginx refuses before reading them are retried", async () => {
  await using server = await startTransform();
  await using nginx = await Nginx.start(`
    keepalive_requests 40;
    location / { grpc_pass grpc://${server.address}; }
  `);
  await using client = await TransformClient.connect(nginx.url, "t");
  const record = recordOf(1n, new Uint8Array(20_000).fill(7));
  let left = 800;
  const caller = async (): Promise<void> => {
    while (left-- > 0) {
      if (left % 100 === 0) nginx.reload();
      const { results } = await client.processBatch({ records: [record] });
      // Buffers of this size are freed early. The request must survive the refusal.
      assertEquals(results[0]?.outputRecords[0]?.payload, record.payload);
    }
  };
  await Promise.all(Array.from({ length: 20 }, caller));
});

test("an error page of nginx becomes the status that gRPC maps it to", async () => {
  const codes: readonly (readonly [number, Code])[] = [
    [400, Code.Internal],
    [401, Code.Unauthenticated],
    [403, Code.PermissionDenied],
    [404, Code.Unimplemented],
    [413, Code.Unknown],
    [429, Code.Unavailable],
    [500, Code.Unknown],
    [502, Code.Unavailable],
    [503, Code.Unavailable],
    [504, Code.Unavailable],
  ];
  const rules = codes.map(([status]) =>
    `if ($http_wanted = ${status}) { return ${status} "<html>sorry</html>"; }`
  );
  await using nginx = await Nginx.start(
    `location / { ${rules.join("\n")} return 204; }`,
  );
  await using client = await TransformClient.connect(nginx.url, "t");
  for (const [status, code] of codes) {
    const options = { metadata: { wanted: `${status}` } };
    const error = await client.getCapabilities(options).catch((error) => error);
    assert(error instanceof UnansweredError, String(error));
    assertEquals([error.reason, Code[error.code]], ["proxy", Code[code]]);
    assert(error.message.includes(`${status}`), error.message);
  }
});

Deno.test("on_unavailable makes dead letters at a proxy's error page", async () => {
  const proxy = createServer().on("stream", (call) => {
    call.on("error", () => {}).respond({ ":status": 500 }, { endStream: true });
  });
  await once(proxy.listen(0, "127.0.0.1"), "listening");
  await using _ = {
    [Symbol.asyncDispose]: () => new Promise((done) => proxy.close(done)),
  };
  await using setup = await RouterSetup.start();
  const url = `http://127.0.0.1:${proxy.address().port}`;
  const retry = { initial_backoff: "5ms", max_backoff: "20ms" };
  const sink = { sink: { url }, on_unavailable: "dead_letter", retry };
  const admin = await setup.admin();
  await admin.apply(chainOf("line", [{ source: "numbers" }, sink]));
  await (await setup.source()).push(numbers(2));
  await using letters = await DeadLetterClient.connect(setup.url);
  const all = await Array.fromAsync(letters.list({ pipelineId: "line" }));
  assertEquals(all.length, 2);
});
