/**
 * Goal: a router stays within its memory limit while senders press on a dead sink, and loses nothing. Method: the
 * router is told of a limit, and gets 1 MB bodies at two pipelines, and pushes. The kernel reports its peak.
 */
import { Buffer } from "node:buffer";
import { gzipSync } from "node:zlib";
import { assert, assertEquals } from "@std/assert";
import { SourceClient } from "../../../clients/mod.ts";
import { freePort } from "../../fixtures/process/free_ports.ts";
import { chainOf, on } from "../../fixtures/routers/chains.ts";
import { HostedRouter } from "../../fixtures/routers/hosted_router.ts";
import { until } from "../../fixtures/time/until.ts";
import { ownPeakOf } from "../../bench/process_usage.ts";

const mib = 2 ** 20, limitMib = 256;
const bodyOf = (name: string) => Buffer.from(name.padEnd(1_000_000));

/** The sender's number chooses between a declared length, chunks and gzip. */
async function post(port: number, n: number): Promise<number> {
  const plain = bodyOf(`post ${n}`);
  const answer = await fetch(`http://127.0.0.1:${port}`, {
    method: "POST",
    ...[
      { body: plain },
      { body: ReadableStream.from([plain]) },
      {
        body: gzipSync(plain, { level: 1 }),
        headers: { "content-encoding": "gzip" },
      },
    ][n % 3],
  });
  await answer.body?.cancel();
  return answer.status;
}

Deno.test("a router with a memory limit refuses senders before a dead sink, and then delivers all that it took", async () => {
  const [sinkPort, metrics] = [freePort(), `127.0.0.1:${freePort()}`];
  const ports = [freePort(), freePort()];
  await using router = await HostedRouter.start({
    http: metrics,
    env: { CONVEYOR_MEMORY_LIMIT_BYTES: `${limitMib * mib}` },
  });
  const sink = { url: `http://127.0.0.1:${sinkPort}`, format: "raw" };
  const sources = [
    ...ports.map((at) => ({
      connector: { http: { listen: `127.0.0.1:${at}` } },
    })),
    { source: "pushed" },
  ];
  for (const [n, source] of sources.entries()) {
    await router.apply(JSON.stringify({
      id: `p${n}`,
      enabled: true,
      stages: [
        { id: "in", ...source },
        { id: "out", connector: { http: sink }, own_keys: true },
      ],
      edges: ["in -> out"],
    }));
  }
  const isOpen = (port: number) =>
    fetch(`http://127.0.0.1:${port}`).then((it) => it.text()).then(
      () => true,
      () => false,
    );
  for (const port of ports) await until(() => isOpen(port));
  const mibUnderWay = async () => {
    const text = await (await fetch(`http://${metrics}/metrics`)).text();
    return Number(/^conveyor_bytes_under_way (\d+)/m.exec(text)![1]) / mib;
  };

  let refused = 0;
  const posts = Array.from({ length: 120 }, async (_, n) => {
    const status = await post(ports[n % 2]!, n);
    if (status === 429) refused++;
    else assertEquals(status, 200);
    return status === 200 ? [`post ${n}`] : [];
  });
  // Each request is refused, or counted.
  await until(async () =>
    Math.round(await mibUnderWay() * mib / 1_000_000) === 120 - refused
  );
  assert(refused >= 80, `${refused} refused`);

  await using clients = new AsyncDisposableStack();
  const pushes = Array.from({ length: 60 }, async (_, n) => {
    const client = clients.use(
      await SourceClient.connect(router.url, "pushed"),
    );
    const [outcome] = await client.push([{
      id: { partition: n, sequenceNumber: 1n },
      payload: bodyOf(`push ${n}`),
    }]);
    assertEquals(outcome!.error, "");
    return [`push ${n}`];
  });
  await until(async () => await mibUnderWay() >= 120 - refused + 8);
  assert(await mibUnderWay() < 64);

  const arrived = new Set<string>();
  await using _sink = Deno.serve(
    { hostname: "127.0.0.1", port: sinkPort, onListen: () => {} },
    async (request) => {
      const body = await request.text();
      assertEquals(body.length, 1_000_000);
      arrived.add(body.trimEnd());
      return new Response();
    },
  );
  const acked = (await Promise.all([...posts, ...pushes])).flat();
  assertEquals(arrived, new Set(acked));
  assertEquals(await post(ports[0]!, 120), 200);
  await until(async () => await mibUnderWay() === 0);

  const said = router.process.lines.filter((it) => /memory limit/.test(it));
  assertEquals(said.length, 1);
  const peakMib = ownPeakOf(router.process.pid) / mib;
  assert(peakMib < limitMib, `${peakMib} MiB`);
});

Deno.test("a memory limit lowers the default of a function's memory_mib, but not its own value", async () => {
  await using router = await HostedRouter.start({
    env: { CONVEYOR_MEMORY_LIMIT_BYTES: `${limitMib * mib}` },
  });
  const code = `export default (record) => {
    globalThis.table = Array.from({ length: 10 }, () => Array(1.25e6).fill(0.5));
    return record;
  }`;
  for (
    const [id, own] of [["usual", {}], ["own", { memory_mib: 200 }]] as const
  ) {
    await router.apply(JSON.stringify({
      id,
      enabled: true,
      stages: [
        { id: "in", source: id },
        { id: "fill", function: { code, ...own } },
        { id: "out", connector: { stdout: {} } },
      ],
      edges: ["in -> fill -> out"],
    }));
    await using client = await SourceClient.connect(router.url, id);
    const payload = Buffer.from(`passed ${id}`);
    await client.push([{ id: { sequenceNumber: 1n }, payload }]);
  }
  await router.process.line("64 MiB that the router's memory limit leaves");
  await until(() => router.process.stdout === "passed own\n");
});

for (
  const [way, memoryMib, args] of [
    ["a limit of 512 MiB", 512, []],
    ["--buffer-total-bytes", 256, ["--buffer-total-bytes", `${24 * mib}`]],
  ] as const
) {
  Deno.test(`a record of 10 MiB arrives with ${way}`, async () => {
    const env = { CONVEYOR_MEMORY_LIMIT_BYTES: `${memoryMib * mib}` };
    await using router = await HostedRouter.start({ env, args });
    const path = `${router.folder}/scans.jsonl`;
    await router.apply(
      chainOf("scans", [{ source: "scans" }, on("file", { path })]),
    );
    await using client = await SourceClient.connect(router.url, "scans");
    await client.push([{ payload: Buffer.from(`"${"a".repeat(10 * mib)}"`) }]);
    assertEquals(Deno.statSync(path).size, 10 * mib + 3);
  });
}
