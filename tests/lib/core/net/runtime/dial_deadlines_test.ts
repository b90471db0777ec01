/** No leak checks: grpc-js may still be dialling an address that is gone. */
import { assertEquals } from "@std/assert";
import { installDialDeadlines } from "../../../../../lib/core/net/runtime/dial_deadlines.ts";
import { NameServer } from "../../../../fixtures/net/name_server.ts";
import { until } from "../../../../fixtures/time/until.ts";

// Set before grpc.ts installs the default.
installDialDeadlines(300);
const { Channel } = await import("../../../../../lib/core/net/channel.ts");
const { identityHandlers, startTransform, transformService } = await import(
  "../../../../fixtures/services/transform_server.ts"
);
const { getCapabilities } = transformService.methods;
const retry = { maxAttempts: 1_000, initialBackoffMs: 20, maxBackoffMs: 100 };
const python = "/usr/bin/python3";

/** Fills the queue of a listening port, so that the kernel accepts no further connection. */
const silentPort = `
import socket, sys
full = socket.socket()
full.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, 1)
full.bind(("127.0.0.1", int(sys.argv[1])))
full.listen(0)
waiting = [socket.socket() for _ in range(3)]
for each in waiting:
    each.setblocking(False)
    each.connect_ex(full.getsockname())
print("full", flush=True)
sys.stdin.read()
`;

async function silenced(port: string): Promise<AsyncDisposable> {
  const child = new Deno.Command(python, {
    args: ["-c", silentPort, port],
    stdin: "piped",
    stdout: "piped",
  }).spawn();
  const reader = child.stdout.getReader();
  await reader.read();
  return {
    [Symbol.asyncDispose]: async () => {
      await child.stdin.close();
      await reader.cancel();
      await child.status;
    },
  };
}

async function hasPython(): Promise<boolean> {
  return await Deno.stat(python).then(() => true, () => false);
}

for (const old of ["refuses", "is silent"]) {
  const missing = old === "is silent" && !await hasPython();
  Deno.test({
    name: `a service is found at its new address while the old one ${old}` +
      (missing ? ` (skipped: ${python} is missing)` : ""),
    ignore: missing,
    sanitizeOps: false,
    sanitizeResources: false,
    fn: async () => {
      using names = new NameServer("127.0.0.1");
      const first = await startTransform();
      const { port } = new URL(first.url);
      const channel = await Channel.connect(`http://service.test:${port}`);
      await channel.unary(getCapabilities, {});
      await first[Symbol.asyncDispose]();
      await using _old = old === "refuses" ? undefined : await silenced(port);
      await using _new = await startTransform(
        identityHandlers(),
        `127.0.0.2:${port}`,
      );
      const answered = channel.unary(
        getCapabilities,
        {},
        { retry, timeoutMs: 15_000 },
      );
      // DNS still returns the old address when the channel asks again.
      await until(() => names.lookups > 1);
      names.address = "127.0.0.2";
      assertEquals((await answered).message.transformId, "identity");
      await channel.close();
    },
  });
}
