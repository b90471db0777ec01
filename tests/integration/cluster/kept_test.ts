/**
 * Goal: what only one router has survives a scale-down and a new node id, or its loss is reported. Method: three
 * founders and further routers as processes. Each has a working folder of its own, which stands for its machine.
 */
import { assert, assertEquals, assertMatch } from "@std/assert";
import { AdminClient, DeadLetterClient, SourceClient } from "@conveyor/grpc";
import { UnroutedPolicy } from "../../../proto/messages/router.ts";
import { ctl } from "../../fixtures/process/ctl.ts";
import { freePorts } from "../../fixtures/process/free_ports.ts";
import { ServerProcess } from "../../fixtures/process/server_process.ts";
import { by } from "../../fixtures/routers/machines.ts";
import { until } from "../../fixtures/time/until.ts";

class Pods implements AsyncDisposable {
  readonly root = Deno.makeTempDirSync();
  readonly #ports = freePorts(10);
  readonly #running = new Map<number, ServerProcess>();
  #pushes = 0;

  #address(pod: number, isRaft = false): string {
    return `127.0.0.1:${this.#ports[2 * pod - (isRaft ? 1 : 2)]}`;
  }

  url(pod: number): string {
    return `http://${this.#address(pod)}`;
  }

  /** Resolves when the pods serve. */
  async start(...pods: number[]): Promise<void> {
    for (const pod of pods) {
      const cwd = `${this.root}/${pod}`;
      Deno.mkdirSync(cwd, { recursive: true });
      const flags = [
        ["--founders", [1, 2, 3].map((it) => this.#address(it, true)).join()],
        ["--raft-addr", this.#address(pod, true)],
        ["--listen-addr", this.#address(pod), "--http-addr", "off"],
        ["--remove-after-ms", "5000", "--drain-timeout-ms", "60000"],
        ["--require-stages"],
      ];
      this.#running.set(pod, new ServerProcess(flags.flat(), { cwd }));
    }
    for (const pod of pods) await this.#running.get(pod)!.url();
  }

  async logs(pod: number, text: string): Promise<void> {
    await this.#running.get(pod)!.line(text);
  }

  /** Resolves with its log. */
  async stop(pod: number, signal: Deno.Signal): Promise<string> {
    const process = this.#running.get(pod)!;
    this.#running.delete(pod);
    process.signal(signal);
    await process.ended();
    return process.lines.join("\n");
  }

  async say(...words: string[]): Promise<string> {
    const { stdout, stderr } = await ctl([...words, "--router", this.url(1)]);
    return stdout + stderr;
  }

  /** The dead letters of each member, as the cluster knows them: "ID:COUNT". */
  async holders(pod = 1): Promise<string> {
    await using letters = await DeadLetterClient.connect(this.url(pod));
    return (await letters.holders())
      .map(({ nodeId, count = 0n }) => `${nodeId}:${count}`).join(" ");
  }

  /** Without `takes`, each record becomes a dead letter. Resolves with the warnings. */
  async apply(id: string, out: object, takes = true, pod = 1): Promise<string> {
    await using admin = await AdminClient.connect(this.url(pod));
    const warnings: string[] = [];
    await admin.putPipeline(
      {
        id,
        enabled: true,
        unrouted: UnroutedPolicy.DeadLetter,
        stages: [{ id: "in", source: id }, { id: "out", ...out }],
        edges: [{
          fromStage: "in",
          toStage: "out",
          ...!takes && { condition: { recordType: "none" } },
        }],
      },
      { onWarning: (text) => warnings.push(text) },
    );
    return warnings.join("\n");
  }

  async push(pod: number, id: string, texts: string[]): Promise<void> {
    await using source = await SourceClient.connect(this.url(pod), id);
    await source.push(texts.map((text) => ({
      id: { partition: pod, sequenceNumber: BigInt(++this.#pushes) },
      payload: new TextEncoder().encode(text),
    })));
  }

  lines(path: string): string[] {
    return Deno.readTextFileSync(`${this.root}/${path}`).trimEnd().split("\n");
  }

  async [Symbol.asyncDispose](): Promise<void> {
    for (const pod of this.#running.keys()) await this.stop(pod, "SIGKILL");
    await Deno.remove(this.root, { recursive: true });
  }
}

async function scaleDown(pods: Pods): Promise<void> {
  const out = by("file", { path: `${pods.root}/out.jsonl` });
  const texts = (name: string, length: number) =>
    Array.from({ length }, (_, n) => `"${name}${n}"`);
  await pods.apply("p", out, false);
  await pods.push(4, "p", texts("a", 510));
  await pods.push(5, "p", texts("b", 20));
  const logs = await Promise.all([4, 5].map((n) => pods.stop(n, "SIGTERM")));
  for (const log of logs) assertMatch(log, /Dead letters handed over/);
  await until(async () => !/^[45] /m.test(await pods.say("nodes")));

  // Pod 4 returns with its directory, and is killed right after an ack. Pod 5 has nothing.
  await pods.start(4);
  await pods.start(5);
  await pods.push(4, "p", texts("c", 1));
  await pods.stop(4, "SIGKILL");
  await pods.stop(5, "SIGKILL");
  assertMatch(await pods.holders(), / 6:1/);
  await until(async () => !/^[67] /m.test(await pods.say("nodes")));
  await pods.start(4);
  await until(async () => (await pods.holders()).endsWith(" 8:0"));
  assertEquals(await pods.say("gaps", "-o", "json"), "[]\n");
  await pods.apply("p", out);
  await until(async () => {
    await pods.say("letters", "replay", "--all");
    return !/:[1-9]/.test(await pods.holders()) &&
      pods.lines("out.jsonl").length > 530;
  });
  assertEquals(
    pods.lines("out.jsonl").sort(),
    [...texts("a", 510), ...texts("b", 20), ...texts("c", 1)].sort(),
  );
}

async function lostVolume(pods: Pods): Promise<void> {
  const named = by("file", { path: "named.jsonl" }, [2]);
  const local = (path: string) => by("file", { path });
  assertMatch(
    await pods.apply("voter", local("voter.jsonl"), true, 4),
    /runs only on router [123]\./,
  );
  await pods.say("delete", "voter", "--force");
  await pods.apply("named", named);
  await pods.apply("idle", by("file", { path: "idle.jsonl" }, [2]));
  await pods.apply("placed", local("placed.jsonl"), true, 2);
  Deno.writeTextFileSync(`${pods.root}/2/key`, "key");
  const headers = { key: `\${file:${pods.root}/2/key}` };
  await pods.apply("keyed", by("http", { url: pods.url(2), headers }, [2]));
  for (const id of ["named", "placed"]) await pods.push(4, id, ["1"]);
  await pods.stop(2, "SIGKILL");
  await Deno.remove(`${pods.root}/2`, { recursive: true });
  await pods.start(2);
  await pods.logs(2, "Router is not ready reason=cannot run stage");

  await pods.push(4, "named", ["2"]);
  assertEquals(await pods.apply("named", named), "");
  await pods.push(1, "named", ["3"]);
  assertEquals(pods.lines("2/named.jsonl"), ["2", "3"]);
  const gaps = JSON.parse(await pods.say("gaps", "-o", "json"));
  assertEquals(
    gaps.map((gap: Record<string, string>) => [gap.pipeline_id, gap.what])
      .sort(),
    ["named", "placed"].map((id) => [
      id,
      'Router 2 was removed with the files that it wrote into "."',
    ]),
  );
  await Promise.all([1, 3, 4].map((pod) => pods.push(pod, "placed", ["2"])));
  assertEquals(pods.lines("2/placed.jsonl"), ["2", "2", "2"]);
  // Router 8 has no vote.
  await pods.apply("placed", by("file", { path: "placed.jsonl" }, [8]));
  await pods.push(2, "placed", ["3"]);
  assertEquals(pods.lines("4/placed.jsonl"), ["3"]);
}

async function nobodyStays(pods: Pods): Promise<void> {
  await pods.apply("q", by("log", {}), false);
  await pods.push(4, "q", ["1"]);
  await pods.stop(2, "SIGKILL");
  await Promise.all([1, 3].map((pod) => pods.stop(pod, "SIGKILL")));
  const log = await pods.stop(4, "SIGTERM");
  assertMatch(log, /Stopping with dead letters.*letters=1/);
  await pods.start(1, 3);
  assert((await pods.holders()).includes(" 8:1"));
}

Deno.test("what only one router has is handed over, kept, or reported", async (t) => {
  await using pods = new Pods();
  await pods.start(1, 2, 3);
  await pods.start(4);
  await pods.start(5);
  await t.step(
    "dead letters outlive a scale-down, a kill and a new node id",
    () => scaleDown(pods),
  ) && await t.step(
    "stages pass to the router that replaces theirs, and lost files are a gap",
    () => lostVolume(pods),
  ) && await t.step(
    "a router that finds nobody for its dead letters keeps them, and says so",
    () => nobodyStays(pods),
  );
});
