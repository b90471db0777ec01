/**
 * Failing connections. No leak checks in this file: grpc-js may still be dialling an address that it
 * could not reach. The timer does not keep the process alive.
 */
import { fileURLToPath } from "node:url";
import { assert, assertEquals, assertRejects } from "@std/assert";
import { TransformClient } from "../../../../clients/transform_client.ts";
import { Code, ConveyorError } from "../../../../lib/base/errors.ts";
import type { ConnectOptions } from "../../../../lib/core/net/channel_options.ts";
import { rejection } from "../../../fixtures/assertions/rejection.ts";
import { ipv6Missing } from "../../../fixtures/net/ipv6.ts";
import { testOrSkip } from "../../../fixtures/process/test_or_skip.ts";
import {
  identityHandlers,
  recordOf,
  startTransform,
} from "../../../fixtures/services/transform_server.ts";
import { unixSocketsMissing } from "../../../fixtures/process/system_lacks.ts";
import { inFolder } from "../../../fixtures/process/in_folder.ts";

const unchecked = { sanitizeOps: false, sanitizeResources: false };

const tlsFolder = new URL("../../../fixtures/net/tls/", import.meta.url);
const pem = (name: string): string =>
  Deno.readTextFileSync(new URL(name, tlsFolder));
const serverTls = { cert: pem("server.pem"), key: pem("server.key") };

async function idAt(url: string, options?: ConnectOptions): Promise<string> {
  await using client = await TransformClient.connect(url, "t", options);
  return (await client.getCapabilities()).transformId;
}

testOrSkip(ipv6Missing, "connect() reaches an IPv6 literal", async () => {
  await using server = await startTransform(identityHandlers(), "[::1]:0");
  assertEquals(await idAt(server.url), "identity");
}, unchecked);

Deno.test("connect() reaches a name", unchecked, async () => {
  await using server = await startTransform(identityHandlers(), "localhost:0");
  assertEquals(await idAt(server.url), "identity");
});

testOrSkip(
  unixSocketsMissing,
  "connect() reaches a Unix socket",
  () =>
    inFolder(async (folder) => {
      const address = `unix:${folder}/s.sock`;
      await using server = await startTransform(identityHandlers(), address);
      assertEquals(await idAt(server.url), "identity");
    }),
  unchecked,
);

Deno.test(
  "connect() fails in time with the reason if nothing listens",
  unchecked,
  async () => {
    const error = await rejection(
      TransformClient.connect("http://127.0.0.1:1", "t", {
        connectTimeoutMs: 300,
      }),
      Code.Unavailable,
    );
    assert(
      error.message.includes(
        '"http://127.0.0.1:1": no connection within 300 ms',
      ),
      error.message,
    );
    assert(error.message.includes("ECONNREFUSED"), error.message);
  },
);

Deno.test(
  "connect() uses TLS with a server whose certificate authority is given",
  unchecked,
  async () => {
    await using server = await startTransform(
      identityHandlers(),
      "127.0.0.1:0",
      {
        tls: serverTls,
      },
    );
    const caFile = fileURLToPath(new URL("ca.pem", tlsFolder));
    const serverName = "conveyor.test";
    assertEquals(
      await idAt(server.url, { tls: { ca: pem("ca.pem"), serverName } }),
      "identity",
    );
    assertEquals(
      await idAt(server.url, { tls: { caFile, serverName } }),
      "identity",
    );
    const strange = TransformClient.connect(server.url, "t", {
      tls: { serverName },
      connectTimeoutMs: 500,
    });
    const { problem } = await rejection(strange, Code.Unavailable);
    assertEquals(problem?.kind, "certificate");
  },
);

for (const host of ["127.0.0.1", "[::1]"]) {
  testOrSkip(
    host === "[::1]" ? ipv6Missing : undefined,
    `connect() uses TLS with the address ${host}, which is in the certificate`,
    async () => {
      const cert = pem("address.pem");
      const address = `${host}:0`;
      await using server = await startTransform(identityHandlers(), address, {
        tls: { cert, key: pem("address.key") },
      });
      assertEquals(await idAt(server.url, { tls: { ca: cert } }), "identity");
      const other = idAt(server.url, {
        tls: { ca: cert, serverName: "127.0.0.9" },
        connectTimeoutMs: 300,
      });
      const { message, problem } = await rejection(other, Code.Unavailable);
      assertEquals(problem?.kind, "certificate");
      assert(message.includes("127.0.0.9 is not in the cert"), message);
    },
    unchecked,
  );
}

Deno.test(
  "connect() sends its certificate to a server that requires one",
  unchecked,
  async () => {
    const tls = { ...serverTls, clientCa: pem("ca.pem") };
    await using server = await startTransform(
      identityHandlers(),
      "127.0.0.1:0",
      {
        tls,
      },
    );
    const known = { ca: pem("ca.pem"), serverName: "conveyor.test" };
    const own = { cert: pem("client.pem"), key: pem("client.key") };
    assertEquals(
      await idAt(server.url, { tls: { ...known, ...own } }),
      "identity",
    );
    const nameless = idAt(server.url, {
      tls: known,
      connectTimeoutMs: 500,
      timeoutMs: 500,
    });
    await assertRejects(() => nameless, ConveyorError);
  },
);

Deno.test(
  "unary() survives 100 restarts of the server",
  unchecked,
  async () => {
    let server = await startTransform();
    const { address } = server;
    await using client = await TransformClient.connect(server.url, "t", {
      reconnectBackoffMs: 10,
    });
    const retry = { maxAttempts: 50, initialBackoffMs: 20, maxBackoffMs: 100 };
    for (let restart = 0; restart < 100; restart++) {
      const during = client.processBatch({ records: [recordOf(1n)] }).then(
        () => "answered",
        (error) => {
          assert(error instanceof ConveyorError, String(error));
          return Code[error.code];
        },
      );
      await server[Symbol.asyncDispose]();
      const outcome = await during;
      assert(
        ["answered", "Unavailable", "Canceled"].includes(outcome),
        outcome,
      );
      server = await startTransform(identityHandlers(), address);
      const after = await client.processBatch(
        { records: [recordOf(1n)] },
        {},
        { retry },
      );
      assertEquals(after.results.length, 1);
    }
    await server[Symbol.asyncDispose]();
  },
);
