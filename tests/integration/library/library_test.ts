/** Pipelines in a program: `runOnce`, and `apply` of a router and of its client. */
import { assert, assertEquals, assertRejects, assertThrows } from "@std/assert";
import { checkout } from "../../../lib/pack/package_files.ts";
import {
  AdminClient,
  ConveyorError,
  type OnceProgress,
  type Pipeline,
  RouterServer,
  runOnce,
  type RunOnceOptions,
} from "../../../mod.ts";
import { blockUnder } from "../../fixtures/manual/manual_blocks.ts";
import { freePort } from "../../fixtures/process/free_ports.ts";
import { inFolder } from "../../fixtures/process/in_folder.ts";
import { Shell } from "../../fixtures/process/shell.ts";
import { until } from "../../fixtures/time/until.ts";

function copying(folder: string, body = "return record"): Pipeline {
  return {
    id: "copy",
    enabled: true,
    stages: [
      { id: "in", connector: { file: { path: `${folder}/in.jsonl` } } },
      { id: "pass", function: `export default (record) => { ${body} }` },
      { id: "out", connector: { file: { path: `${folder}/out.jsonl` } } },
    ],
    edges: ["in -> pass -> out"],
  };
}

const input = '{"id":1}\n{"id":2}\n';

Deno.test("the manual's program runs outside the checkout, with the permissions that the manual names", () =>
  inFolder(async (folder) => {
    const page = "docs/tasks/library.md";
    const program = await blockUnder(page, "Convert a file", "ts");
    const command = (await blockUnder(page, "Convert a file")).replace(
      "run",
      `run --config ${checkout}/deno.json`,
    );
    const shell = new Shell(folder), rows = '{"id":1,"total":9}\n';
    Deno.writeTextFileSync(`${folder}/convert.ts`, program);
    Deno.writeTextFileSync(`${folder}/orders.csv`, "id,total\n1,9\n");
    assertEquals(await shell.run(command), {
      code: 0,
      stdout: "1\n",
      stderr: "",
    });
    assertEquals(await shell.output("cat orders.jsonl"), rows);

    Deno.writeTextFileSync(`${folder}/in.jsonl`, input);
    Deno.writeTextFileSync(
      `${folder}/convert.ts`,
      `import { runOnce } from "@conveyor/grpc";
      const { refused_file } = await runOnce(${
        JSON.stringify(copying(".", "throw 1"))
      });
      await runOnce(${
        JSON.stringify(copying("."))
      }, { replay: refused_file, dataDir: "state" });`,
    );
    const { stderr } = await shell.run(
      command.replace("run", "run --allow-run"),
    );
    assert(
      /^Warning: Dead letters: 2, kept in copy-\S+$/m.test(stderr),
      stderr,
    );
    assertEquals(await shell.output("cat out.jsonl"), input);
  }));

Deno.test("runOnce() reports its counts and dead letters, and a second run reads only new input", () =>
  inFolder(async (folder) => {
    Deno.writeTextFileSync(`${folder}/in.jsonl`, input);
    const pipeline = copying(
      folder,
      'if (record.json.id === 2) throw new Error("even"); return record',
    );
    const seen: OnceProgress[] = [], warnings: string[] = [];
    const options: RunOnceOptions = {
      dataDir: `${folder}/state`,
      onProgress: (each) => seen.push(each),
      onWarning: (each) => warnings.push(each),
    };
    const first = await runOnce(pipeline, options);
    assertEquals(seen.at(-1), { read: 2, written: 1, filtered: 0, refused: 1 });
    assertEquals(
      [first.finished, first.reasons[0]!.stage, warnings],
      [true, "pass", ["Dead letters: 1"]],
    );
    const second = await runOnce(JSON.stringify(pipeline), options);
    assertEquals([second.read, second.dead_letters], [0, 1]);
    assertEquals(Deno.readTextFileSync(`${folder}/out.jsonl`), '{"id":1}\n');
  }));

Deno.test("runOnce() names the stage that waits, and stops at its signal", async () => {
  const stop = new AbortController(), warnings: string[] = [];
  const { finished, written, error } = await runOnce({
    id: "away",
    stages: [
      { id: "in", connector: { generate: { count: 1 } } },
      {
        id: "out",
        connector: { http: { url: `http://127.0.0.1:${freePort()}` } },
      },
    ],
    edges: ["in -> out"],
  }, {
    signal: stop.signal,
    onProgress: ({ waiting }) => waiting?.stage === "out" && stop.abort(),
    onWarning: (each) => warnings.push(each),
  });
  assertEquals([finished, written, error], [false, 0, "Stopped by a signal"]);
  assertEquals(warnings.at(-1), error);
});

Deno.test("runOnce() refuses wrong arguments before it starts", async () => {
  const good = copying("absent");
  const cases: readonly [unknown, unknown, string][] = [
    ["load.yaml", {}, "the text of a file, not its path"],
    ["", {}, "must contain one pipeline, found 0"],
    ["id: a\nstagse: []", {}, "text:2: stagse is not a field"],
    [undefined, {}, "must be a mapping"],
    [good, { data_dir: "a" }, '"data_dir": it is not an option'],
    [good, { waitMs: NaN }, '"waitMs"'],
    [good, { fromSource: true }, 'it needs "replay"'],
    [good, { signal: AbortSignal.abort() }, "the signal has aborted"],
  ];
  for (const [pipeline, options, text] of cases) {
    await assertRejects(
      () => runOnce(pipeline as Pipeline, options as RunOnceOptions),
      ConveyorError,
      text,
    );
  }
});

Deno.test("a router and its client apply the short form and its text alike", () =>
  inFolder(async (folder) => {
    Deno.writeTextFileSync(`${folder}/in.jsonl`, input);
    Deno.writeTextFileSync(`${folder}/out.jsonl`, "");
    const pipeline = copying(folder), text = JSON.stringify(pipeline);
    await using router = new RouterServer({
      grpcAddr: "127.0.0.1:0",
      httpAddr: "",
      dataDir: `${folder}/data`,
    });
    await assertRejects(() => router.apply(text), Error, "call start() first");
    const { grpc } = await router.start();
    await using admin = await AdminClient.connect(`http://${grpc}`);
    assertEquals(
      await router.apply({ ...pipeline, enabled: false }),
      "created",
    );
    assertEquals(await admin.apply(pipeline), "updated");
    assertEquals(await admin.apply(text), "unchanged");
    assertEquals(await router.apply(text), "unchanged");
    await until(() => Deno.readTextFileSync(`${folder}/out.jsonl`) === input);
    await router.close();
    await assertRejects(() => router.apply(text), Error, "is closed");
  }));

Deno.test("the coordinator of a router registers a sidecar, and its heartbeats assign, revoke and drain", () =>
  inFolder(async (dataDir) => {
    const options = { grpcAddr: "127.0.0.1:0", httpAddr: "", dataDir };
    await using router = new RouterServer(options);
    assertThrows(() => router.coordinator, Error, "call start() first");
    await router.start();
    const { coordinator } = router, sidecarId = "pod";
    const due = async () =>
      (await coordinator.heartbeat({ sidecarId })).commands!
        .flatMap(Object.keys);
    const pipeline = {
      id: "orders",
      stages: [{ id: "in", source: "shop" }, { id: "out", sink: "archive" }],
      edges: ["in -> out"],
    };
    await coordinator.registerSidecar({
      sidecarId,
      sidecarEndpoint: "127.0.0.1:9091",
      localServices: [
        { serviceName: "shop", localEndpoint: "127.0.0.1:50060" },
        { serviceName: "archive", localEndpoint: "127.0.0.1:50061" },
      ],
    });
    await router.apply({ ...pipeline, enabled: true });
    assertEquals(await due(), ["assign"]);
    await router.apply({ ...pipeline, enabled: false });
    assertEquals(await due(), ["revoke"]);
    await coordinator.deregisterSidecar({ sidecarId, drain: true });
    assertEquals(await due(), ["drain"]);
  }));
