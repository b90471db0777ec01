/**
 * Goal: with a dedupe stage on three routers, each key passes once. Method: real processes get each key at the same
 * time, by pushes, webhooks and a file, while they restart one by one. Then one is killed with keys in flight.
 */
import { hash } from "node:crypto";
import { readFileSync } from "node:fs";
import { assert, assertEquals } from "@std/assert";
import { AdminClient, SourceClient } from "@conveyor/grpc";
import { freePorts } from "../../fixtures/process/free_ports.ts";
import { onLoopback } from "../../fixtures/routers/hosted_router.ts";
import { RouterCluster } from "../../fixtures/routers/router_cluster.ts";
import { until } from "../../fixtures/time/until.ts";

const range = (from: number, to: number) =>
  Array.from({ length: to - from }, (_, n) => from + n);
const linesOf = (ids: number[]) => ids.map((id) => `{"id":${id}}\n`).join("");

async function push(url: string, source: string, ids: number[]) {
  await using shop = await SourceClient.connect(url, source);
  await shop.push(ids.map((id) => ({ json: { id } })));
}

async function post(port: number, ids: number[]): Promise<boolean> {
  const request = { method: "POST", body: linesOf(ids) };
  const response = await fetch(`http://127.0.0.1:${port}`, request)
    .catch(() => {});
  await response?.body?.cancel();
  return response?.ok === true;
}

/** True if a file in this data directory has the key of the id. */
function hasKey(dataDir: string, id: number): boolean {
  const digest = hash("sha256", `"json.id"${id}`, "buffer").subarray(0, 16);
  return Array.from(Deno.readDirSync(`${dataDir}/dedupe`))
    .filter(({ name }) => name.endsWith(".keys"))
    .some(({ name }) =>
      readFileSync(`${dataDir}/dedupe/${name}`).includes(digest)
    );
}

Deno.test("each key passes a dedupe stage of three routers once", async (t) => {
  const ports = freePorts(3);
  const options = (id: number) => ({
    deno: onLoopback,
    env: { HOOK: `127.0.0.1:${ports[id - 1]}` },
  });
  await using cluster = await RouterCluster.start(3, options);
  const { folder, nodes } = cluster;
  const idsIn = (name: string): number[] =>
    Deno.readTextFileSync(`${folder}/${name}`).split("\n").slice(0, -1)
      .map((line) => JSON.parse(line).id).sort((a, b) => a - b);
  for (const name of ["in.jsonl", "out.jsonl", "slow.jsonl"]) {
    Deno.writeTextFileSync(`${folder}/${name}`, "");
  }
  await cluster.apply(`
    { id: p, enabled: true, edges: [shop -> new -> out, hook -> new, read -> new], stages: [
      { id: shop, source: shop },
      { id: hook, connector: { http: { listen: "\${env:HOOK}", format: jsonl } } },
      { id: read, connector: { file: { path: ${folder}/in.jsonl, follow: true } } },
      { id: new, dedupe: { key: json.id, within: 1h } },
      { id: out, connector: { file: { path: ${folder}/out.jsonl } } }] }`);

  const isOnce = await t.step("through a rolling restart", async () => {
    let serving = nodes, count = 0, isOver = false, round = Promise.resolve();
    // A round has new keys for all routers, one for each router alone, and some of all earlier rounds.
    const send = async () => {
      const old = range(0, count).filter((id) => id % 23 === count % 23);
      const shared = range(count, count += 20);
      Deno.writeTextFileSync(`${folder}/in.jsonl`, linesOf(shared), {
        append: true,
      });
      await Promise.all(serving.flatMap(({ url, id }) => {
        const ids = [...shared, ...old, count++];
        return [
          push(url, "shop", ids),
          until(() => post(ports[id - 1], shared)),
        ];
      }));
    };
    const load = (async () => {
      while (!isOver) await (round = send());
    })();
    const rounds = async () => {
      const before = count;
      await Promise.race([load, until(() => count > before + 50)]);
    };
    try {
      for (const node of nodes) {
        await rounds();
        serving = nodes.filter((each) => each !== node);
        await round;
        assertEquals(await node.stop(), 0);
        await rounds();
        node.start(options(node.id));
        await node.ready();
        serving = nodes;
      }
      await rounds();
    } finally {
      isOver = true;
      await load;
    }
    for (const { url } of nodes) await push(url, "shop", range(0, count));
    assertEquals(idsIn("out.jsonl"), range(0, count));
  });
  // The next steps would wait for ever for their pushes.
  if (!isOnce) return;

  await t.step("and a copy replaces a record that is killed", async () => {
    const pipeline = (sink: string) => `
      { id: slow, enabled: true, edges: [in -> new -> out], stages: [
        { id: in, source: slow },
        { id: new, dedupe: { key: json.id, within: 1h } },
        { id: out, ${sink} }] }`;
    const waitingAt = async (stage: string) => {
      let count = 0;
      for (const { url } of nodes.filter(({ runs }) => runs)) {
        await using admin = await AdminClient.connect(url);
        const { status } = await admin.getPipeline("slow");
        count += Number(status.stageStatuses[stage]?.recordsBuffered ?? 0);
      }
      return count;
    };
    await cluster.apply(pipeline("sink: missing"));
    const lost = new AbortController();
    await using shop = await SourceClient.connect(nodes[0].url, "slow");
    const first = shop.push({ json: { id: 1 } }, { signal: lost.signal })
      .then(() => false, () => true);
    await until(async () => await waitingAt("out") === 1);
    const copies = [1, 2].map((n) => push(nodes[n].url, "slow", [1]));
    await until(async () => await waitingAt("new") === 2);
    // Only this router gets the key -1, and its crash must not take that key along.
    await push(nodes[0].url, "shop", [-1]);
    await until(() => hasKey(`${folder}/${nodes[1].id}`, -1));
    await nodes[0].kill();
    lost.abort();
    assert(await first);
    await until(async () =>
      await waitingAt("out") === 1 && await waitingAt("new") === 1
    );
    await cluster.apply(
      pipeline(`connector: { file: { path: ${folder}/slow.jsonl } }`),
      cluster.urls.slice(1),
    );
    await Promise.all(copies);
    assertEquals(idsIn("slow.jsonl"), [1]);
  });

  await t.step("and the keys of the killed router stay", async () => {
    for (const { url } of nodes.slice(1)) await push(url, "shop", [-1, -2]);
    assertEquals(idsIn("out.jsonl").filter((id) => id < 0), [-2, -1]);
  });

  await t.step("and the last router goes on without a majority", async () => {
    await using shop = await SourceClient.connect(nodes[2].url, "slow");
    await shop.push({ json: { id: 1 } });
    await nodes[1].kill();
    await shop.push([1, 2].map((id) => ({ json: { id } })));
    assertEquals(idsIn("slow.jsonl"), [1, 2]);
  });
});
