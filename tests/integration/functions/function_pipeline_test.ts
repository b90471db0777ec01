/** Goal: functions, `ctl push`, `ctl tail` and `ctl run` work for an operator. Method: real processes. */
import { assert, assertEquals, assertStringIncludes } from "@std/assert";
import { root, withCommand } from "../../fixtures/manual/manual_blocks.ts";
import { AdminClient, DeadLetterClient, SourceClient } from "@conveyor/grpc";
import { serveSink } from "@conveyor/grpc/connector";
import manifest from "../../../deno.json" with { type: "json" };
import { TailClient } from "../../../clients/tail_client.ts";
import { assertSays, ctl } from "../../fixtures/process/ctl.ts";
import { inFolder } from "../../fixtures/process/in_folder.ts";
import { ServerProcess } from "../../fixtures/process/server_process.ts";
import {
  HostedRouter,
  onLoopback,
} from "../../fixtures/routers/hosted_router.ts";
import { line, numberOf } from "../../fixtures/routers/router_setup.ts";
import { RoutersInProcess } from "../../fixtures/routers/routers_in_process.ts";
import { registered } from "../../fixtures/services/registered.ts";
import { until } from "../../fixtures/time/until.ts";

/** A pipeline that runs each payload as code. */
const evaluating = (timeout: string): string => `
id: p
enabled: true
stages:
  - { id: in, source: in }
  - id: code
    function: { code: "export default (r) => eval(r.text)", timeout: ${timeout}, memory_mib: 64 }
  - { id: out, connector: { log: {} } }
edges: [in -> code -> out]`;

async function push(
  router: HostedRouter,
  lines: readonly string[],
  ...args: string[]
) {
  await Deno.writeTextFile(`${router.folder}/in.txt`, lines.join("\n"));
  return await ctl(["push", "in", "-f", "in.txt", ...args], {
    deno: ["-A", `--preload=${root}tests/fixtures/time/no_stall_notice.ts`],
    cwd: router.folder,
    env: { CONVEYOR_ROUTER: router.url },
  });
}

Deno.test("the example of the manual works as written", async () => {
  const page = await Deno.readTextFile(`${root}docs/tasks/functions.md`);
  const [yaml, script, printed] = Array.from(
    page.matchAll(/```\w+\n(.*?)```/gs),
    ([, text]) => text!,
  );
  await using router = await HostedRouter.start();
  await Deno.writeTextFile(`${router.folder}/orders.yaml`, yaml!);
  const { stdout } = await new Deno.Command("bash", {
    args: ["-ec", script!],
    cwd: router.folder,
    env: { ...withCommand, CONVEYOR_ROUTER: router.url },
  }).output();
  assertEquals(
    new TextDecoder().decode(stdout),
    `${printed}pipeline "orders" created\n2 records settled\n`,
  );
  await router.process.line('payload={"id":1,"total":9}');
});

Deno.test("a long run of bad records becomes dead letters, and the stage goes on", async () => {
  await using router = await HostedRouter.start();
  await router.apply(evaluating("1s"));
  const bad = [
    ...Array(1500).fill("console.log('bad'); throw 1"),
    "for (;;);",
    "for (const a = [];;) a.push([1])",
    "5",
  ];
  assertSays(
    await push(router, ["1, r", ...bad, "2, r"]),
    "1505 records settled\n",
    `The push made 1503 dead letters; "letters list" shows all:
  1500 at "code": 1
  1 at "code": the function ran longer than its timeout of 1000 ms
  1 at "code": the function used more than its memory_mib of 64
  1 at "code": a transform must return a record, records or null, but returned 5
`,
  );
  assertSays(await push(router, ["3, r"]), "1 record settled\n");
  await router.process.line("payload=3, r");
  assertEquals(router.logged, ["1, r", "2, r", "3, r"]);
  await using letters = await DeadLetterClient.connect(router.url);
  assertEquals((await letters.stats()).count, 1503n);
  await router.process.line("Function printed function=p/code text=bad");
  await router.process.line("Function prints too much");
});

Deno.test("a killed function costs no record, and a looping one ends with its killed router", async () => {
  await using router = await HostedRouter.start();
  await router.apply(evaluating("600s"));
  const pidAfter = async (word: string): Promise<number> =>
    Number((await router.process.line(word)).split(word)[1]);
  await push(router, ["({ text: 'first ' + Deno.pid })"]);
  Deno.kill(await pidAfter("payload=first "), "SIGKILL");
  await push(router, ["'next', r"]);
  await router.process.line("payload='next', r");

  await using source = await SourceClient.connect(router.url, "in");
  const payload = new TextEncoder().encode(
    "console.log('loop', Deno.pid); for (;;);",
  );
  source.push([{ payload }]).catch(() => {});
  const pid = await pidAfter("text=loop ");
  router.process.signal("SIGKILL");
  await until(() => {
    try {
      Deno.kill(pid, "SIGCONT");
      // In a container, nothing may collect an ended process.
      return Deno.build.os === "linux" &&
        Deno.readTextFileSync(`/proc/${pid}/stat`).includes(") Z ");
    } catch {
      return true;
    }
  });
});

Deno.test("a new version of a pipeline has new processes for an unchanged function", async () => {
  await using router = await HostedRouter.start();
  const counting =
    "({ text: `call ${globalThis.calls = (globalThis.calls ?? 0) + 1}` })";
  await router.apply(evaluating("5s"));
  await push(router, [counting, counting]);
  await router.apply(`${evaluating("5s")}\ndescription: second`);
  await push(router, [counting]);
  await until(() => router.logged.length === 3);
  assertEquals(router.logged, ["call 1", "call 2", "call 1"]);
});

Deno.test("a router without the permission names the flag, and works with it", async () => {
  const deno = [
    ...onLoopback.filter((flag) => !/^--allow-(run|env)$/.test(flag)),
    `--allow-env=${manifest.permissions.default.env}`,
  ];
  await using without = await HostedRouter.start({ deno });
  const { code, stderr } = await without.tryApply(evaluating("5s"));
  assert(code !== 0);
  await using router = await HostedRouter.start({
    deno: [...deno, /--allow-run=\S+/.exec(stderr)![0]],
  });
  await router.apply(evaluating("5s"));
});

Deno.test("ctl push says what it could not push, and ctl tail prints what passes", async () => {
  await using router = await HostedRouter.start();
  const early = await push(router, ["r"]);
  assertEquals(
    [early.code, early.stdout],
    [78, "0 records settled, 1 rejected\n"],
  );
  assertStringIncludes(early.stderr, "Cannot push line 1: no enabled pipeline");
  await router.apply(`
id: p
enabled: true
stages:
  - { id: in, source: in }
  - { id: made, connector: { generate: { rate: 20 } } }
  - { id: big, function: "export default () => ({ json: [2n ** 64n] })" }
  - { id: out, connector: { log: {} } }
edges: [in -> out, made -> big -> out]`);
  const cut = await push(router, ["1", "", "{", "2"], "--format", "jsonl");
  assertEquals([cut.code, cut.stdout], [64, "1 record settled\n"]);
  assertStringIncludes(cut.stderr, 'Cannot read "in.txt": line 3 is not JSON');
  const { stdout } = await router.ctl("tail", "big", "--json", "--limit", "1");
  assertEquals(JSON.parse(stdout).source_id, "p/made");
  assertStringIncludes(stdout, '"json":[18446744073709551616]');
  assertStringIncludes(
    (await router.ctl("tail", "p/bog")).stderr,
    'did you mean "p/big"?',
  );
  await using tail = new ServerProcess(["tail", "in", "--router", router.url], {
    script: "clients/ctl/main.ts",
  });
  await tail.line("Tailing p/in");
  router.process.signal("SIGTERM");
  assertEquals(await tail.ended(), 69);
});

Deno.test("a tail at one router shows the records of all", async () => {
  await using cluster = await RoutersInProcess.start();
  const first = cluster.urls[0]!;
  await using _sink = await serveSink(() => {}, registered(first, "store"));
  await using admin = await AdminClient.connect(first);
  await admin.createPipeline(line("store"));
  await using client = await TailClient.connect(first);
  const pushToEach = async (): Promise<void> => {
    for (const [at, url] of cluster.urls.entries()) {
      await using source = await SourceClient.connect(url, "numbers");
      await source.push({ json: at + 1 });
    }
  };
  const seen = new Set<string>();
  for await (
    const { nodeId, records } of client.tail({
      pipelineId: "line",
      stageId: "store",
    })
  ) {
    for (const { record } of records) {
      seen.add(`${numberOf(record!)} at ${nodeId}`);
    }
    if (seen.size === 3) break;
    // A router that has just started joins the tail a moment later.
    await pushToEach();
  }
  assertEquals([...seen].sort(), ["1 at 1", "2 at 2", "3 at 3"]);
});

Deno.test("ctl run follows conditions, and names the line of a failed record", () =>
  inFolder(async (cwd) => {
    await Deno.writeTextFile(
      `${cwd}/f.ts`,
      `export default (r) => {
      if (r.json.kind === "bad") throw new Error("no");
      return { ...r, recordType: r.json.kind };
    }`,
    );
    await Deno.writeTextFile(
      `${cwd}/p.yaml`,
      `
id: p
stages:
  - { id: in, source: in }
  - { id: f, function: { file: f.ts } }
  - { id: out, sink: out }
edges:
  - in -> f
  - { from_stage: f, to_stage: out, condition: { record_type: a } }`,
    );
    await Deno.writeTextFile(
      `${cwd}/in.csv`,
      "\ufeffid;kind\r\nx;a\r\ny;bad\r\nz;b\r\n",
    );
    assertEquals(
      await ctl([
        "run",
        "p.yaml",
        "-i",
        "in.csv",
        "--types",
        "text",
        "--key",
        "json.id",
        "--metadata",
        "m=1",
      ], { cwd }),
      {
        code: 1,
        stdout: 'out  in:0:2  type=a  key=x  m=1  {"id":"x","kind":"a"}\n',
        stderr: 'Line 3 failed at "f": no (line 2 of the function)\n' +
          "3 read, 1 at sinks, 1 filtered, 1 failed\n",
      },
    );
  }));

Deno.test("ctl run and ctl push read with the options of the source", async () => {
  await using router = await HostedRouter.start();
  const cwd = router.folder;
  const pipeline = `id: p
enabled: true
stages:
  - id: in
    connector:
      file: { path: "never-*.csv", columns: [id, name], record_type: person }
  - { id: out, connector: { file: { path: out.jsonl } } }
edges: [in -> out]`;
  const files = {
    "p.yaml": pipeline,
    "a.csv": "1,Ann\n",
    "a.jsonl": '{"id":"2"}\n',
    "a.json": '{"data":[{"id":"3"},{"id":"4"}]}',
  };
  for (const [name, text] of Object.entries(files)) {
    Deno.writeTextFileSync(`${cwd}/${name}`, text);
  }
  const run = async (...args: string[]): Promise<string> =>
    (await ctl(["run", "p.yaml", "-i", ...args], { cwd })).stdout;
  assertEquals(
    await run("a.csv"),
    'out  p/in:0:1  type=person  file=a.csv  line=1  {"id":"1","name":"Ann"}\n',
  );
  assertStringIncludes(
    (await ctl(["run", "p.yaml"], { cwd })).stderr,
    '"conveyor once p.yaml" does the real job',
  );
  assertStringIncludes(await run("a.jsonl"), '  {"id":"2"}\n');
  assertEquals(
    (await run("a.json", "--records-at", "data")).match(/{.*}/g),
    ['{"id":"3"}', '{"id":"4"}'],
  );
  Deno.writeTextFileSync(`${cwd}/b.csv`, "id\n5\n");
  Deno.writeTextFileSync(
    `${cwd}/p.yaml`,
    pipeline.replace("columns: [id, name]", "format: jsonl"),
  );
  assertStringIncludes(await run("b.csv"), '  {"id":"5"}\n');
  await router.apply(pipeline);
  await router.ctl("push", "p/in", "-f", "a.csv");
  assertEquals(
    Deno.readTextFileSync(`${cwd}/out.jsonl`),
    '{"id":"1","name":"Ann"}\n',
  );
});

Deno.test("ctl push reports only its own dead letters, and fails on them if asked", async () => {
  await using router = await HostedRouter.start();
  await router.apply(`id: p
enabled: true
stages:
  - { id: in, source: in }
  - id: f
    function: |
      export default (record) => { JSON.parse(record.text); return record; };
  - { id: out, connector: log }
edges: [in -> f -> out]`);
  const push = (text: string, ...flags: string[]) => {
    Deno.writeTextFileSync(`${router.folder}/in.txt`, text);
    return router.ctl("push", "in", "-f", "in.txt", ...flags);
  };
  const told = await push("1\n{\n{\n");
  assertEquals([told.code, told.stdout], [0, "3 records settled\n"]);
  assertStringIncludes(told.stderr, "made 2 dead letters");
  const failed = await push("{\n", "--fail-on-dead-letters");
  assertEquals(failed.code, 1);
  assertStringIncludes(failed.stderr, '\n  1 at "f": ');
  assertEquals((await push("2\n", "--fail-on-dead-letters")).code, 0);
});
