/**
 * Goal: no call fails because of a proxy, and its error pages get the status that gRPC maps them to.
 * Method: nginx forwards calls, closes connections after a few calls and at each reload, and answers some
 * calls with a page.
 */
import { assert, assertEquals } from "@std/assert";
import { TransformClient } from "../../clients/transform_client.ts";
import { Code, UnansweredError } from "../../lib/base/errors.ts";
import { Nginx, nginxMissing } from "../fixtures/net/nginx.ts";
import { testOrSkip } from "../fixtures/process/test_or_skip.ts";
import {
  recordOf,
  startTransform,
} from "../fixtures/services/transform_server.ts";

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
