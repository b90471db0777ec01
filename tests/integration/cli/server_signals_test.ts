/**
 * Goal: `server.ts` stops gracefully, and continues after a restart. Method: the real process and real
 * signals. No leak checks: grpc-js may still be dialling a server that is gone.
 */
import { assert, assertEquals, assertRejects } from "@std/assert";
import { AdminClient, SourceClient } from "@conveyor/grpc";
import { serveSink } from "@conveyor/grpc/connector";
import { connectTimeoutMs } from "../../../lib/core/net/limits.ts";
import { freePorts } from "../../fixtures/process/free_ports.ts";
import { inFolder } from "../../fixtures/process/in_folder.ts";
import { ServerProcess } from "../../fixtures/process/server_process.ts";
import { line, numbers } from "../../fixtures/routers/router_setup.ts";
import { registered } from "../../fixtures/services/registered.ts";

const loopback = ["--listen-addr", "127.0.0.1:0", "--http-addr", "off"];

function test(name: string, fn: (folder: string) => Promise<void>): void {
  Deno.test({
    name,
    sanitizeOps: false,
    sanitizeResources: false,
    fn: () => inFolder(fn),
  });
}

/** Serves the sink "store", and registers it with a router. */
function storeOf(router: string, write: () => Promise<void>) {
  return serveSink(write, registered(router, "store"));
}

test("server.ts settles records in flight at SIGTERM, and resumes after them when it restarts", async (folder) => {
  const args = [...loopback, "--data-dir", `${folder}/data`];
  await using first = new ServerProcess(args);
  const url = await first.url();
  const written: number[] = [];
  const entered = Promise.withResolvers<void>();
  const leave = Promise.withResolvers<void>();
  await using _sink = await storeOf(url, async () => {
    entered.resolve();
    await leave.promise;
    written.push(1);
  });
  {
    await using admin = await AdminClient.connect(url);
    await admin.createPipeline(line("store"));
    await using source = await SourceClient.connect(url, "numbers");
    const pushed = source.push(numbers(1));
    await entered.promise;
    first.signal("SIGTERM");
    await first.line("draining");
    leave.resolve();
    assertEquals((await pushed).length, 1);
  }
  assertEquals(await first.ended(), 0);
  assertEquals(written, [1]);
  await using second = new ServerProcess(args);
  await using admin = await AdminClient.connect(await second.url());
  assertEquals((await admin.listPipelines()).map(({ id }) => id), ["line"]);
  await using source = await SourceClient.connect(
    await second.url(),
    "numbers",
  );
  assertEquals(await source.resumePositions(), new Map([[0, 2n]]));
});

test("records pushed while server.ts drains are accepted after its restart", async (folder) => {
  const [port] = freePorts(1);
  const args = [
    ...["--listen-addr", `127.0.0.1:${port}`, "--http-addr", "off"],
    ...["--data-dir", `${folder}/data`],
  ];
  await using first = new ServerProcess(args);
  const url = await first.url();
  const entered = Promise.withResolvers<void>();
  const leave = Promise.withResolvers<void>();
  await using _sink = await storeOf(url, async () => {
    entered.resolve();
    await leave.promise;
  });
  await using admin = await AdminClient.connect(url);
  await admin.createPipeline(line("store"));
  await using source = await SourceClient.connect(url, "numbers");
  const before = source.push(numbers(1));
  await entered.promise;
  first.signal("SIGTERM");
  await first.line("draining");
  const meanwhile = source.push(numbers(1_000, 2));
  leave.resolve();
  assertEquals(await first.ended(), 0);
  await using second = new ServerProcess(args);
  await second.url();
  const outcomes = [...await before, ...await meanwhile];
  assertEquals(outcomes.filter(({ error }) => error !== ""), []);
});

test("server.ts stops at once at a second signal", async (folder) => {
  await using server = new ServerProcess([
    ...loopback,
    "--data-dir",
    folder,
  ]);
  const url = await server.url();
  const entered = Promise.withResolvers<void>();
  const leave = Promise.withResolvers<void>();
  await using _sink = await storeOf(url, () => {
    entered.resolve();
    return leave.promise;
  });
  await using admin = await AdminClient.connect(url);
  await admin.createPipeline(line("store"));
  const source = await SourceClient.connect(url, "numbers");
  const pushed = source.push(numbers(1)).catch(() => "lost");
  await entered.promise;
  server.signal("SIGINT");
  await server.line("draining");
  server.signal("SIGINT");
  assertEquals(await server.ended(), 130);
  await source.close();
  assertEquals(await pushed, "lost");
  leave.resolve();
});

test("server.ts stops without an error at SIGINT while it waits for its cluster", async (folder) => {
  const [port, other] = freePorts(2);
  await using server = new ServerProcess([
    ...loopback,
    ...["--peers", `1=127.0.0.1:${port},2=127.0.0.1:${other}`],
    ...["--raft-addr", `127.0.0.1:${port}`, "--data-dir", folder],
  ]);
  await server.line("Lost peer");
  server.signal("SIGINT");
  assertEquals(await server.ended(), 0);
  await assertRejects(() => server.line("Cannot wait"));
});

test("server.ts stops at once at SIGTERM while it dials the routers that it joins", async (folder) => {
  using silent = Deno.listen({ hostname: "127.0.0.1", port: 0 });
  const [port] = freePorts(1);
  await using server = new ServerProcess([
    ...loopback,
    ...["--node-id", "2", "--join", `127.0.0.1:${silent.addr.port}`],
    ...["--advertise-addr", `127.0.0.1:${port}`],
    ...["--raft-addr", `127.0.0.1:${port}`, "--data-dir", folder],
  ]);
  using _dialled = await silent.accept();
  const startMs = performance.now();
  server.signal("SIGTERM");
  assertEquals(await server.ended(), 0);
  assert(performance.now() - startMs < connectTimeoutMs / 2);
});
