// deno-lint-ignore-file no-console -- it reports on the console
/**
 * `deno task bench turns`: the longest turn of the main thread in each of three routers, during Raft snapshots,
 * scrapes and backups. It fails if a turn takes more than 50 ms of CPU time. Wall time needs an idle machine.
 */
import { v8Flags } from "../../lib/cli/process/v8_flags.ts";
import { assert } from "@std/assert";
import { CheckpointClient } from "../../clients/checkpoint_client.ts";
import { pause } from "../../lib/base/pause.ts";
import { requestsKeptMax } from "../../lib/core/cluster/consensus/request_table.ts";
import { chainOf, on } from "../fixtures/routers/chains.ts";
import { Pods } from "../fixtures/routers/pods.ts";
import type { RouterNode } from "../fixtures/routers/router_cluster.ts";
import { until } from "../fixtures/time/until.ts";
import type { Span, SpanKind } from "./turns/probe.ts";

const cpuMsMax = 50, pipelines = 50, writers = 512, rounds = 3;

await using pods = new Pods(3);
for (const pod of pods.all) {
  pod.start({
    deno: ["-A", `--preload=${import.meta.resolve("./turns/probe.ts")}`],
    env: { DENO_V8_FLAGS: v8Flags() },
    // The probe cannot reach the store of a bundle.
    script: "server.ts",
  });
}
for (const pod of pods.all) await pod.ready();
const texts = Array.from({ length: pipelines }, (_, n) =>
  chainOf(`p${n}`, [
    on("generate", { rate: 1 }),
    on("file", { path: `${pods.folder}/p${n}.jsonl` }),
  ]));
await pods.apply(1, texts.join("\n---\n"));
await using client = await CheckpointClient.connect((await leader()).url);

async function leader(): Promise<RouterNode> {
  const nodes = await pods.nodes(1);
  const { address } = nodes.find(({ role }) => /leader/i.test(role))!;
  return pods.all.find(({ raft }) => address.endsWith(raft))!;
}

function spans({ process }: RouterNode, kind: SpanKind): Span[] {
  return process.lines.filter((line) => line.startsWith(`${kind} {`))
    .map((line) => JSON.parse(line.slice(kind.length)));
}

/** Prints the longest turn of each router during its `windows`. */
async function show(
  what: string,
  windows: (pod: RouterNode) => readonly Span[],
): Promise<void> {
  await pause(1_000);
  const lead = await leader();
  const cells = [lead, ...pods.all.filter((pod) => pod !== lead)].map((pod) => {
    const during = windows(pod);
    const turns = spans(pod, "Turn").filter((turn) =>
      during.some((it) => turn.toMs >= it.fromMs && turn.fromMs <= it.toMs)
    );
    const wallMs = Math.max(0, ...turns.map((it) => it.toMs - it.fromMs));
    const cpuMs = Math.max(0, ...turns.map((it) => it.cpuMs!));
    if (cpuMs > cpuMsMax) Deno.exitCode = 1;
    return `${cpuMs.toFixed(0)}; ${wallMs}`;
  });
  printRow(what, cells);
}

function printRow(what: string, cells: readonly string[]): void {
  console.log(what.padEnd(24) + cells.map((it) => it.padStart(12)).join(""));
}

async function measure(
  what: string,
  work: (pod: RouterNode, round: number) => Promise<unknown>,
): Promise<void> {
  const fromMs = Date.now();
  for (let round = 0; round < rounds; round++) {
    for (const pod of pods.all) await work(pod, round);
  }
  const toMs = Date.now();
  await show(what, () => [{ fromMs, toMs }]);
}

/** Waits for more snapshots. Each checkpoint replaces the last one, so the log grows and the state does not. */
async function growLog(at: readonly RouterNode[], more: number): Promise<void> {
  const saved = (): number =>
    Math.min(...at.map((pod) => spans(pod, "Snapshot").length));
  const data = new Uint8Array(240_000);
  for (const wanted = saved() + more; saved() < wanted; await pause(20)) {
    await client.saveCheckpoint({ serviceId: "filler", data });
  }
}

// Fills the table of answers, as hours of commits do.
await Promise.all(Array.from({ length: writers }, async (_, partition) => {
  for (let offset = 0n; offset < requestsKeptMax / writers; offset++) {
    await client.commitOffset("filler", partition, offset);
  }
}));
await pause(3_000);

printRow("longest turn: CPU; wall", ["leader", "follower", "follower"]);
await measure("only records", () => pause(1_000));
await growLog(pods.all, 2);
// The deletion of the old log follows each snapshot.
await show(
  "Raft snapshot",
  (pod) =>
    spans(pod, "Snapshot").map((it) => ({ ...it, toMs: it.toMs + 1_000 })),
);
await measure("scrape", async (pod) => {
  const answer = await fetch(`${await pod.dashboard()}metrics`);
  assert(answer.ok, await answer.text());
  await pause(200);
});
await measure("backup and download", async ({ id }, round) => {
  const name = `backup-${id}-${round}`;
  await pods.ctl(id, "backup", "create", name);
  await pods.ctl(id, "backup", "download", name, `${pods.folder}/${name}`);
});
// A follower that misses two snapshots needs the leader's.
const lead = await leader(), late = pods.all.findLast((pod) => pod !== lead)!;
const restored = spans(late, "Restore").length;
late.process.signal("SIGSTOP");
await growLog([lead], 2).finally(() => late.process.signal("SIGCONT"));
await until(() => spans(late, "Restore").length > restored);
await show("snapshot to a follower", () => spans(late, "Restore").slice(-1));
for (let n = 0; n < pipelines; n++) {
  assert(Deno.statSync(`${pods.folder}/p${n}.jsonl`).size > 0, `p${n} is idle`);
}
console.log(`load average ${Deno.loadavg()[0]!.toFixed(1)}`);
