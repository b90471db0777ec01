/** Under a memory limit, the memory of a handshake is free as soon as its connection has closed. */
import { assertEquals } from "@std/assert";

const module = (path: string) => JSON.stringify(import.meta.resolve(path));

const script = `
  import { createSecureServer } from ${
    module("../../../lib/core/net/http2/server.ts")
  };
  import { StalledHandshakes } from ${
    module("../../fixtures/net/stalled_handshakes.ts")
  };
  import { until } from ${module("../../fixtures/time/until.ts")};
  import { tlsFile } from ${module("../../http2/tls_file.ts")};
  const server = createSecureServer({
    cert: tlsFile("server.pem"),
    key: tlsFile("server.key"),
    handshakeTimeoutMs: 3_600_000,
    crowd: { connectionsMax: 100, isUrgent: () => false, refused() {} },
  });
  let freed = 0;
  const registry = new FinalizationRegistry(() => freed++);
  server.on("connection", (plain) => registry.register(plain));
  await new Promise((resolve) => server.listen(0, "127.0.0.1", resolve));
  const stalled = await StalledHandshakes.open(server.address().port, 150);
  await until(() => stalled.closed.length >= 20);
  await until(() => (gc(), freed >= 20));
  Deno.exit(0);`;

Deno.test("a port keeps nothing of the stalled handshakes that it has closed", async () => {
  const { code, stderr } = await new Deno.Command(Deno.execPath(), {
    args: ["eval", "--v8-flags=--expose-gc", script],
  }).output();
  assertEquals(code, 0, new TextDecoder().decode(stderr));
});
