/**
 * Goal: dead letters outlive the router that stored them, or their loss is reported. Method: routers as
 * processes, which are replaced, killed in the middle of a move, and robbed of their files.
 */
import { assert, assertEquals, assertMatch } from "@std/assert";
import { ClusterClient, DeadLetterClient, SourceClient } from "@conveyor/grpc";
import { assertSays, ctl } from "../../fixtures/process/ctl.ts";
import {
  RouterCluster,
  type RouterNode,
} from "../../fixtures/routers/router_cluster.ts";
import { until } from "../../fixtures/time/until.ts";

/** With `isBroken`, no edge takes a record, so each becomes a dead letter. */
function pipeline(folder: string, isBroken: boolean, deadLetter = {}): string {
  return JSON.stringify({
    id: "p",
    enabled: true,
    unrouted: "dead_letter",
    dead_letter: deadLetter,
    stages: [
      { id: "in", source: "people" },
      { id: "out", connector: { file: { path: `${folder}/out.jsonl` } } },
    ],
    edges: [{
      from_stage: "in",
      to_stage: "out",
      ...isBroken && { condition: { record_type: "none" } },
    }],
  });
}

function at(node: RouterNode, ...args: string[]) {
  return ctl([...args, "--router", node.url]);
}

async function json(node: RouterNode, ...args: string[]) {
  const { code, stdout, stderr } = await at(node, ...args, "-o", "json");
  assertEquals([code, stderr], [0, ""]);
  return JSON.parse(stdout);
}

/** Pushes records to this router, and returns their payloads. The first is too large for one stored value. */
async function push(
  { folder }: RouterCluster,
  node: RouterNode,
  count: number,
): Promise<string[]> {
  const lines = Array.from(
    { length: count },
    (_, n) =>
      JSON.stringify({ node: node.id, n, text: "x".repeat(n ? 0 : 100_000) }),
  );
  const file = `${folder}/in${node.id}.jsonl`;
  await Deno.writeTextFile(file, lines.join("\n"));
  const { code, stderr } = await at(node, "push", "people", "-f", file);
  assertEquals(code, 0, stderr);
  return lines;
}

async function linesOf(path: string): Promise<string[]> {
  return (await Deno.readTextFile(path)).trimEnd().split("\n");
}

/** Waits until the cluster knows the number of each member, and can reach it. */
async function reported(asked: RouterNode, counts: number[]): Promise<void> {
  await using letters = await DeadLetterClient.connect(asked.url);
  await until(async () => {
    const holders = await letters.holders();
    const stats = holders.map(({ nodeId }) => letters.stats({ nodeId }));
    return await Promise.all(stats).then(() => true, () => false) &&
      `${holders.map(({ count }) => count ?? 0)}` === `${counts}`;
  });
}

async function reachable(asked: RouterNode, { id }: RouterNode): Promise<void> {
  await using letters = await DeadLetterClient.connect(asked.url);
  const nodeId = BigInt(id);
  await until(() => letters.stats({ nodeId }).then(() => true, () => false));
}

Deno.test("no dead letter is lost when each of three routers is replaced in turn, with kills during the moves", async () => {
  await using cluster = await RouterCluster.start(3);
  const { folder } = cluster, first = [...cluster.nodes];
  await cluster.apply(pipeline(folder, true));
  const sent =
    (await Promise.all(first.map((each) => push(cluster, each, 2_000))))
      .flat();
  await reported(first[0]!, [2_000, 2_000, 2_000]);
  const listed = await json(first[1]!, "letters", "list", "--limit", "9000");
  const ids = listed.map((each: { dead_letter_id: string }) =>
    each.dead_letter_id
  );
  assertEquals([ids.length, ids], [6_000, ids.toSorted()]);
  const far = ids.find((id: string) => id.endsWith("-3"));
  assertEquals((await json(first[0]!, "letters", "get", far)).node_id, "3");

  for (const old of first) {
    const next = cluster.newcomer(old.id + 3);
    next.start();
    await next.ready();
    await reachable(old, next);
    if (old.id < 3) {
      // The first move loses its sender, and the second its receiver.
      const victim = old.id === 1 ? old : next;
      await using letters = await DeadLetterClient.connect(old.url);
      for await (const { nodeId } of letters.move(BigInt(old.id))) {
        assertEquals(nodeId, BigInt(next.id));
        await victim.kill();
        break;
      }
      victim.start();
      await victim.ready();
      await reachable(old, next);
      await reachable(next, old);
    }
    await using members = await ClusterClient.connect(cluster.urls);
    await until(() =>
      members.promoteLearner(BigInt(next.id)).then(() => true, () => false)
    );
    if (old.id === 1) await members.removeNode(1n);
    else {
      const { code, stdout, stderr } = await cluster.ctl(
        "nodes",
        "remove",
        `${old.id}`,
      );
      assertEquals([code, stderr], [0, ""]);
      if (old.id === 3) {
        assertEquals(
          stdout,
          "2000 dead letters moved to node 6\nnode 3 removed\n",
        );
      }
    }
    await old.kill();
    await Deno.remove(`${folder}/${old.id}`, { recursive: true });
    cluster.nodes.splice(cluster.nodes.indexOf(old), 1);
  }

  const asked = cluster.nodes[0]!;
  await reported(asked, [2_000, 2_000, 2_000]);
  assertEquals(await json(asked, "gaps"), []);
  const [{ count }, ...others] = await json(asked, "letters");
  assertEquals([count, others], ["6000", []]);
  await cluster.apply(pipeline(folder, false));
  // A router may get the new version a moment after `apply` has returned.
  await until(async () =>
    (await at(asked, "letters", "replay", "--all")).code === 0
  );
  assertEquals((await linesOf(`${folder}/out.jsonl`)).sort(), sent.sort());
  assertEquals(await json(asked, "letters"), []);
});

Deno.test("a router that is gone is named with its dead letters, and the loss of both copies is a gap", async () => {
  await using cluster = await RouterCluster.start(3);
  const [one, two, three] = cluster.nodes as [
    RouterNode,
    RouterNode,
    RouterNode,
  ];
  await cluster.apply(pipeline(cluster.folder, true));
  assertEquals((await at(one, "backup", "create", "early")).code, 0);
  await Promise.all(cluster.nodes.map((each) => push(cluster, each, each.id)));
  await reported(one, [1, 2, 3]);

  // Router 3 has the spares of router 2.
  await Promise.all([two.kill(), three.kill()]);
  for (const name of ["letters.kv", "letters.kv-wal", "letters.mark"]) {
    await Deno.remove(`${cluster.folder}/2/${name}`);
  }
  two.start();
  await two.ready();
  await until(async () =>
    (await at(one, "backup", "restore", "early")).code === 0
  );
  assertEquals(await json(one, "gaps"), []);

  const seen = await at(two, "letters");
  assertEquals(seen.code, 69);
  assertMatch(seen.stdout, /p +in +\w+ +1\n/);
  assertMatch(
    seen.stderr,
    /^Cannot reach the dead letters of router 3 \(3 at its last report\)/,
  );
  await until(async () => (await at(one, "nodes", "transfer", "1")).code === 0);
  const refused = await at(one, "nodes", "remove", "3");
  assertEquals(refused.code, 78);
  assertMatch(refused.stderr, /^Cannot move 2 dead letters away from node 3/);
  const [, advice] = /"conveyor (.+)"/.exec(refused.stderr)!;
  assertEquals(
    (await at(one, ...advice!.split(" "))).stdout,
    "node 3 removed\n",
  );
  const gaps = await json(two, "gaps");
  assertEquals(gaps.map(({ what }: { what: string }) => what), [
    "Router 2 has lost the file with 2 dead letters",
  ]);
  assert(
    (await at(two, "status")).stdout.includes("file with 2 dead letters"),
  );
  assertEquals((await at(two, "gaps", "accept", "p")).code, 0);
  assertEquals(await json(one, "gaps"), []);
  await reported(one, [4, 0]);
  assertSays(
    await at(two, "letters", "discard", "--all", "--yes"),
    "4 dead letters discarded\n",
  );
});

Deno.test("a repeated move stores the dead letters once that a kill has left on both routers, and an older store loses none", async () => {
  await using cluster = await RouterCluster.start(2);
  const [one, two] = cluster.nodes as [RouterNode, RouterNode];
  const { folder } = cluster;
  await cluster.apply(pipeline(folder, true));
  await push(cluster, one, 3);
  const restartWith = async (from: string, to: string): Promise<void> => {
    assertEquals(await one.stop(), 0);
    for (const name of ["letters.kv", "letters.mark"]) {
      await Deno.copyFile(`${from}/${name}`, `${to}/${name}`);
    }
    one.start();
    await one.ready();
  };
  const move = async (): Promise<void> => {
    await using letters = await DeadLetterClient.connect(one.url);
    const moved = await Array.fromAsync(letters.move(1n));
    assertEquals(moved, [{ nodeId: 2n, count: 3n }]);
    await reported(two, [0, 3]);
  };
  // As if router 1 had been killed before it deleted its copies.
  await using here = await DeadLetterClient.connect(one.url);
  await using there = await DeadLetterClient.connect(two.url);
  await there.keep(await Array.fromAsync(here.list()));
  await reported(one, [3, 3]);
  await move();
  assertEquals(await json(one, "gaps"), []);

  await restartWith(`${folder}/1`, folder);
  await push(cluster, one, 2);
  await restartWith(folder, `${folder}/1`);
  await reported(one, [0, 5]);
  assertEquals(await json(one, "gaps"), []);
});

Deno.test("--scope named keeps a command to the named routers, and a router reports its number when it stops", async () => {
  await using cluster = await RouterCluster.start(3);
  const [one, two, three] = cluster.nodes as [
    RouterNode,
    RouterNode,
    RouterNode,
  ];
  await cluster.apply(pipeline(cluster.folder, true));
  await Promise.all([push(cluster, one, 2), push(cluster, two, 4)]);
  await reported(one, [2, 4, 0]);
  const named = ["--all", "--scope", "named"];
  const replayed = await at(one, "letters", "replay", ...named);
  assertMatch(replayed.stdout, /\n0 settled, 2 kept\n$/);
  const discard = (...args: string[]) =>
    at(one, "letters", "discard", "--yes", ...args);
  assertSays(await discard(...named), "2 dead letters discarded\n");
  assertSays(await discard("--all"), "4 dead letters discarded\n");

  {
    await using source = await SourceClient.connect(three.url, "people");
    await source.push([{ id: { partition: 3, sequenceNumber: 1n } }]);
    assertEquals(await three.stop(), 0);
  }
  assertMatch(
    (await at(one, "nodes", "remove", "3")).stderr,
    /^Node 3 does not answer, so another router adopts/,
  );
  await reported(one, [1, 0]);
  assertSays(
    await at(one, "nodes", "add", "4", "127.0.0.1:1"),
    'node 4 added without a vote; give it one with "nodes promote"\n',
  );
  assertMatch(
    (await at(one, "nodes", "remove", "4")).stderr,
    /^Warning: node 4 does not answer/,
  );
});

Deno.test("a sink connector stores dead letters, and their source waits for it", async () => {
  await using cluster = await RouterCluster.start(1);
  const { folder, nodes: [node] } = cluster;
  const taken: string[] = [];
  let refusals = 0, isUp = false;
  await using server = Deno.serve(
    { hostname: "127.0.0.1", port: 0, onListen() {} },
    async (request) => {
      const body = await request.text();
      if (body === "") return new Response();
      if (isUp) taken.push(body);
      else refusals++;
      return new Response(null, { status: isUp ? 200 : 503 });
    },
  );
  const url = `http://127.0.0.1:${server.addr.port}/`;
  await cluster.apply(pipeline(folder, true, { connector: { http: { url } } }));
  let isAcked = false;
  const pushing = push(cluster, node!, 3).finally(() => isAcked = true);
  await until(() => refusals > 1);
  assertEquals(isAcked, false);
  isUp = true;
  const sent = await pushing;
  const letters = taken.flatMap((body) => body.trim().split("\n")).flatMap((
    line,
  ) => JSON.parse(line));
  assertEquals(
    letters.map((
      { pipeline_id, stage_id, record },
    ) => [pipeline_id, stage_id, record.payload_text]).sort(),
    sent.map((line) => ["p", "in", line]),
  );
  assertEquals(await json(node!, "letters"), []);
});

Deno.test("once writes dead letters to a connector, and replays them from its file", async () => {
  await using stack = new AsyncDisposableStack();
  const folder = await Deno.makeTempDir();
  stack.defer(() => Deno.remove(folder, { recursive: true }));
  const [input, letters, output, file] = [
    "in.jsonl",
    "letters.jsonl",
    "out.jsonl",
    "p.yaml",
  ]
    .map((name) => `${folder}/${name}`) as [string, string, string, string];
  await Deno.writeTextFile(input, '{"n":1}\n{"n":2}\n');
  const once = async (code: string, ...flags: string[]) => {
    await Deno.writeTextFile(
      file,
      JSON.stringify({
        id: "p",
        dead_letter: { connector: { file: { path: letters } } },
        stages: [
          { id: "in", connector: { file: { path: input } } },
          { id: "f", function: `export default (r) => { ${code}; return r; }` },
          { id: "out", connector: { file: { path: output } } },
        ],
        edges: ["in -> f -> out"],
      }),
    );
    return await ctl(["once", file, ...flags]);
  };
  const broken = await once('if (r.json.n === 2) throw new Error("a bug")');
  assertEquals(broken.code, 1);
  assertMatch(broken.stderr, /1 dead letter, written to "file"/);
  assertMatch(
    JSON.parse(await Deno.readTextFile(letters)).error_message,
    /a bug/,
  );
  const mended = await once("", "--replay", letters);
  assertEquals(mended.code, 0, mended.stderr);
  assertEquals(await linesOf(output), ['{"n":1}', '{"n":2}']);
});
