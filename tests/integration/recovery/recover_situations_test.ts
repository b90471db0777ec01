/**
 * Goal: `recover` refuses a cluster that works, and otherwise leaves one history. Routers that meet
 * another history say so. Method: routers as processes, whose directories are removed, kept or copied.
 */
import { assert, assertEquals, assertStringIncludes } from "@std/assert";
import { ClusterClient } from "@conveyor/grpc";
import { LoopbackApi } from "../../fixtures/mocks/loopback_api.ts";
import { freePorts } from "../../fixtures/process/free_ports.ts";
import { ServerProcess } from "../../fixtures/process/server_process.ts";
import {
  ask,
  assertKnows,
  assertRecovers,
  assertRefused,
  assertShutOut,
  membersAt,
  pipelineNamed,
  recover,
  test,
  threeWithOrders,
} from "../../fixtures/routers/recovery.ts";
import { chainOf, on } from "../../fixtures/routers/chains.ts";
import type { RouterNode } from "../../fixtures/routers/router_cluster.ts";
import { until } from "../../fixtures/time/until.ts";

const alarm = "Met a router with another history";

function wipe({ dataDir }: RouterNode): Promise<void> {
  return Deno.remove(dataDir, { recursive: true });
}

async function alerts(node: RouterNode, command = "nodes"): Promise<boolean> {
  const { stderr } = await ask(node, command);
  return /^Alert: .* another history: .*"conveyor recover"/m.test(stderr);
}

async function metricOf(node: RouterNode): Promise<string | undefined> {
  const answer = await fetch(`${await node.dashboard()}metrics`);
  return /^conveyor_other_history (\d)/m.exec(await answer.text())?.[1];
}

test("recover refuses while a leader or a majority is left, and changes nothing without a yes", async () => {
  await using cluster = await threeWithOrders();
  const [one, two, three] = cluster.nodes;
  await assertRefused(one, "the cluster has a leader");
  await one.stop();
  await assertKnows(two, "orders");
  await assertRefused(one, "the cluster has a leader");
  await two.stop();
  await until(async () => !(await membersAt(three)).join().includes("leader"));
  await assertRefused(one, "nodes 1, 3 are a majority");
  await assertRefused({ dataDir: `${cluster.folder}/none` }, "has no cluster");
  const { code, stdout, stderr } = await recover(three);
  assertStringIncludes(stdout, "so they can repeat");
  assertStringIncludes(stderr, "add --yes");
  assertEquals(code, 64);
  one.start();
  await one.ready();
  assertEquals((await membersAt(three)).length, 3);
});

test("a stopped directory that was behind shuts out two members with a leader, also if they have removed it", async () => {
  await using cluster = await threeWithOrders();
  const [one, two, survivor] = cluster.nodes;
  await survivor.stop();
  await cluster.apply(pipelineNamed("later"), [one.url, two.url]);
  const removal = await ask(one, "nodes", "remove", "3", "--lose-dead-letters");
  assertEquals(removal.code, 0, removal.stderr);
  for (const { process } of [one, two]) process.signal("SIGSTOP");
  assertStringIncludes(await assertRecovers(survivor), "Pipelines: orders\n");
  await assertRefused(survivor, "node 3 is the only member");
  for (const { process } of [one, two]) process.signal("SIGCONT");
  survivor.start();
  for (const old of [one, two]) await assertShutOut(old);
  assertEquals(await membersAt(survivor), ["3 leader"]);
});

test("a running router of --join survives, and a new one joins it as the command advises", async () => {
  await using cluster = await threeWithOrders();
  const voters = [...cluster.nodes], fourth = cluster.newcomer(4);
  fourth.start();
  await fourth.process.line("Node has its vote");
  await Promise.all(voters.map((node) => node.kill()));
  await until(async () => !(await membersAt(fourth)).join().includes("lead"));
  assertStringIncludes(await assertRecovers(fourth), "a new --node-id");
  await cluster.apply(pipelineNamed("after"), [fourth.url]);
  await fourth.process.line("Record stage=after/");
  const fifth = cluster.newcomer(5);
  await fifth.start().line("Node has its vote");
  await assertKnows(fifth, "orders");
  assertEquals(await membersAt(fifth), ["4 leader", "5 follower"]);
});

test("the survivor keeps its dead letters and adopts its spares, and the other dead letters become a gap", async () => {
  await using api = new LoopbackApi(() => new Response("", { status: 422 }));
  await using cluster = await threeWithOrders();
  const [one, two, survivor] = cluster.nodes,
    file = `${cluster.folder}/in.jsonl`;
  const sink = on("http", { url: api.url, dead_letter_statuses: [422] });
  await cluster.apply(chainOf("refused", [{ source: "in" }, sink]));
  await Deno.writeTextFile(file, '{"n":1}\n');
  for (const node of cluster.nodes) await ask(node, "push", "in", "-f", file);
  await one.stop();
  await assertKnows(survivor, "refused");
  await Promise.all([two.kill(), survivor.kill()]);
  await assertRecovers(survivor);
  await cluster.restart([survivor], {});
  const lost = "Router 1 was removed with 1 dead letter";
  await until(async () => (await ask(survivor, "gaps")).stdout.includes(lost));
  await survivor.process.line("Dead letters adopted node=2");
  const { stdout } = await ask(survivor, "letters", "list", "-o", "json");
  assertEquals(JSON.parse(stdout).length, 2);
});

test("empty routers that found the same cluster again raise an alert on both sides, and its advice ends it", async () => {
  await using cluster = await threeWithOrders("--http-addr", "127.0.0.1:0");
  const [one, two, survivor] = cluster.nodes, empty = [one, two];
  assertEquals([await metricOf(one), await alerts(one)], ["0", false]);
  survivor.process.signal("SIGSTOP");
  for (const node of empty) await node.kill().then(() => wipe(node));
  await cluster.restart(empty, {});
  survivor.process.signal("SIGCONT");
  for (const node of [one, two, survivor]) {
    await node.process.line(alarm);
    assertEquals(await metricOf(node), "1");
    assert(await alerts(node));
    assert(await alerts(node, "status"));
  }
  assertEquals(one.process.lines.filter((it) => it.includes(alarm)).length, 1);
  assertStringIncludes(await assertRecovers(survivor), "with another history");
  for (const node of empty) await assertShutOut(node);
  const fourth = cluster.newcomer(4);
  await fourth.start().line("grpc=");
  await assertKnows(fourth, "orders");
  await until(async () => await metricOf(survivor) === "0");
  assert(!await alerts(survivor));
});

test("two separate recoveries raise an alert on both sides", async () => {
  await using cluster = await threeWithOrders();
  const [one, two, three] = cluster.nodes;
  await Promise.all(cluster.nodes.map((node) => node.kill()));
  for (const node of [one, two]) await assertRecovers(node);
  await cluster.restart([one, two], {});
  for (const node of [one, two]) await until(() => alerts(node));
  await assertRefused(three, "was recovered already");
});

test("another cluster at a member's address raises an alert on both sides, and a replaced member raises none", async () => {
  await using cluster = await threeWithOrders();
  const [one, two, three] = cluster.nodes;
  await three.kill();
  const atThree = (dir: string, ...flags: string[]) =>
    new ServerProcess([
      ...["--listen-addr", `127.0.0.1:${freePorts(1)[0]}`],
      ...["--raft-addr", three.raft, "--http-addr", "off"],
      ...["--data-dir", `${cluster.folder}/${dir}`, ...flags],
    ]);
  {
    // As after an outdated answer of DNS, it is dialled under a name that is not its own.
    const name = three.raft.replace("127.0.0.1", "localhost");
    await using stranger = atThree("stale", "--advertise-addr", name);
    await one.process.line("it belongs to cluster");
    assert(!stranger.lines.join().includes(alarm));
  }
  {
    const join = ["--join", one.url.replace("http://", "")];
    await using next = atThree("next", "--node-id", "4", ...join);
    await one.process.line("node 4 answers at its address");
    await next.url();
    await using members = await ClusterClient.connect([one.url, two.url]);
    await members.removeNode(4n);
    assert(![...next.lines, ...one.process.lines].join().includes(alarm));
  }
  await using other = atThree("other", "--advertise-addr", three.raft);
  await other.line(alarm);
  await until(() => alerts(one));
});
