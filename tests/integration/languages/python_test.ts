/** Goal: services in Python need only the generated stubs. Method: the manual's services and commands. */
import { DatabaseSync } from "node:sqlite";
import { assert, assertEquals, assertStringIncludes, fail } from "@std/assert";
import { serveSink } from "../../../lib/sdk/mod.ts";
import { python } from "../../fixtures/servers/grpc_python.ts";
import { blockUnder, root } from "../../fixtures/manual/manual_blocks.ts";
import { Nginx, nginxMissing } from "../../fixtures/net/nginx.ts";
import { assertTurnsAway } from "./own_name.ts";
import { freePort } from "../../fixtures/process/free_ports.ts";
import { testOrSkip } from "../../fixtures/process/test_or_skip.ts";
import { line, RouterSetup } from "../../fixtures/routers/router_setup.ts";
import { checkService } from "../../fixtures/services/checked.ts";
import { LanguageProject } from "../../fixtures/services/language_project.ts";
import { registered } from "../../fixtures/services/registered.ts";
import { until } from "../../fixtures/time/until.ts";
import { runPage, weatherSteps } from "./weather_steps.ts";

const test = testOrSkip.bind(null, python.missing);
const reference = "docs/reference/services.md";
const producers = "docs/reference/producers.md";

/** A block of the manual, with another port for its service. */
async function block(
  heading: string,
  language: string,
  port: number,
  page = "docs/tasks/python.md",
): Promise<string> {
  const text = await blockUnder(page, heading, language);
  return text.replaceAll("50061", `${port}`);
}

test("the manual's transform has 19 lines, runs on the README's file, and passes the check", async () => {
  using project = new LanguageProject(python);
  const port = freePort();
  const script = await block("A transform in Python", "python", port);
  assert(script.trimEnd().split("\n").length <= 19);
  project.write("wet.py", script);
  const printed = await project.shell.output(
    `exec 2>&1; trap 'kill $(jobs -p)' EXIT
    ${await block("A transform in Python", "sh", port)}
    ${await block("Check a service", "sh", port)}`,
  );
  const [counts] = /\d+ read.*refused/.exec(printed)!;
  assertStringIncludes(
    Deno.readTextFileSync(`${root}docs/tasks/python.md`),
    counts,
  );
  assertStringIncludes(printed, "0 wrong, 0 unchecked");
  using database = new DatabaseSync(`${project.folder}/weather.db`);
  const [found] = database.prepare(
    "select count(*), min(precipitation), max(precipitation) from rain",
  ).all();
  assertEquals(Object.values(found!), [623, 0.3, 55.9]);
});

test("the manual's transform registers with a router", async () => {
  using project = new LanguageProject(python);
  await project.generateStubs(".");
  await using setup = await RouterSetup.start();
  const port = freePort();
  const registers =
    (await block("Register a service", "python", port, reference))
      .replace("127.0.0.1:50051", setup.url.replace("http://", ""))
      .replace('NAME = "wet"', 'NAME = "shop/wet"');
  const script = await block("A transform in Python", "python", port);
  project.write("wet.py", script.replace(/(.*\n){5}$/, registers));
  await using _wet = await project.start("python wet.py", port);
  const written: string[] = [];
  await using _wall = await serveSink(
    ({ payload }) => void written.push(new TextDecoder().decode(payload)),
    {
      address: "127.0.0.1:0",
      signals: false,
      register: {
        router: setup.url,
        service: { serviceId: "wall-1", name: "wall" },
      },
    },
  );
  const pipeline = line("wet", "wall");
  pipeline.stages[1]!.serviceSelector.serviceName = "shop/wet";
  await (await setup.admin()).createPipeline(pipeline);
  await (await setup.source()).push([0, 2].map((mm) => ({
    payload: new TextEncoder().encode(`{"precipitation":${mm}}`),
  })));
  assertEquals(written, ['{"precipitation":2}']);
  await assertTurnsAway(port, "shop/wet");
});

test("the manual's one call pushes an event", async () => {
  using project = new LanguageProject(python);
  await project.generateStubs(".");
  await using setup = await RouterSetup.start();
  const written: unknown[] = [];
  await setup.sink(
    "wall",
    ({ payload }) =>
      void written.push(JSON.parse(new TextDecoder().decode(payload))),
  );
  await (await setup.admin()).createPipeline(line("wall"));
  const script = (await block("Push events", "python", 0))
    .replace("127.0.0.1:50051", new URL(setup.url).host)
    .replace("shop", "numbers");
  project.write("push.py", script);
  await project.shell.output("python push.py");
  assertEquals(written, [{ order: 17 }]);
});

testOrSkip(
  python.missing ?? nginxMissing(),
  "the manual's push passes nginx with more than its 1 MiB, and resumes at its offset",
  async () => {
    using project = new LanguageProject(python);
    await project.generateStubs(".");
    await using setup = await RouterSetup.start();
    await using nginx = await Nginx.start(
      `location / { grpc_pass ${setup.url.replace("http", "grpc")}; }`,
    );
    const written: number[] = [];
    await using _wall = await serveSink(
      ({ payload }) => void written.push(+new TextDecoder().decode(payload)),
      registered(setup.url, "wall"),
    );
    await (await setup.admin()).createPipeline(line("wall"));
    const script = await block("The push protocol", "python", 0, producers);
    project.write(
      "push.py",
      `${script.replace("127.0.0.1:50051", new URL(nginx.url).host)}
from conveyor.common_pb2 import Record
start = next_number("numbers")
for first in range(start, start + 900, 300):
    push([Record(id=dict(source_id="numbers", sequence_number=n), payload=b"%2000d" % n)
        for n in range(first, first + 300)])`,
    );
    await project.shell.output("python push.py");
    const source = await setup.source();
    await until(async () => (await source.resumePositions()).get(0) === 901n);
    await project.shell.output("python push.py");
    assertEquals(written, Array.from({ length: 1_800 }, (_, at) => at + 1));
  },
);

test("the four services in Python", async (t) => {
  using project = new LanguageProject(python);
  await project.generateStubs(".");
  await project.shell.output("conveyor copy seattle-weather.csv days.jsonl");
  await runPage(project);
  await weatherSteps(t, project);
});

test("a lookup in Python blames each record of a file, at a rate", async () => {
  using project = new LanguageProject(python);
  await project.generateStubs(".");
  const port = freePort();
  const blames = "LOOKUP_STATUS_ERROR, record_at_fault=True";
  project.write(
    "picky.py",
    project.read("lookup.py").replace("LOOKUP_STATUS_NOT_FOUND", blames),
  );
  project.write("in.jsonl", "{}\n".repeat(80));
  project.write(
    "p.yaml",
    `id: p
stages:
  - { id: in, connector: { file: { path: in.jsonl } } }
  - { id: find, lookup_service: { url: "http://127.0.0.1:${port}" }, rate: 100 }
  - { id: out, connector: { file: { path: out.jsonl } } }
edges: [in -> find -> out]`,
  );
  await using _service = await project.start(
    `python picky.py 127.0.0.1:${port}`,
    port,
  );
  const printed = await project.shell.output(
    "conveyor once p.yaml 2>&1 || true",
  );
  assertStringIncludes(printed, "80 refused");
});

test("the dead letter of a large record names the option that lets its replay pass", async () => {
  using project = new LanguageProject(python);
  await project.generateStubs(".");
  const port = freePort();
  const start = (script: string) =>
    project.start(`python ${script} 127.0.0.1:${port} out.jsonl`, port);
  const row = JSON.stringify({ image: "x".repeat(5e6) });
  project.write("in.jsonl", `${row}\n`);
  project.write(
    "plain.py",
    project.read("sink.py").replace(/, options=\[.*\]/, ""),
  );
  project.write(
    "p.yaml",
    `id: p
stages:
  - { id: in, connector: { file: { path: in.jsonl } } }
  - { id: out, sink: { url: "http://127.0.0.1:${port}" } }
edges: [in -> out]`,
  );
  await using plain = await start("plain.py");
  const { stderr } = await project.shell.run(
    "conveyor once p.yaml --data-dir state",
  );
  assertStringIncludes(stderr, "grpc.max_receive_message_length");
  await plain.end("SIGKILL");
  await using _raised = await start("sink.py");
  const [replay] = /conveyor .*replay.*/.exec(stderr) ?? fail(stderr);
  await project.shell.output(replay);
  assertEquals(JSON.parse(project.read("out.jsonl")).payload, row);
});

const mistakes = [
  [
    "transform",
    "Results are missing",
    "response.results.append(result)",
    "if result.output_records: $&",
  ],
  [
    "transform",
    "lost the field cells",
    "    record.payload =",
    '    record.ClearField("cells")\n$&',
  ],
  ["lookup", "is unspecified", ", status=pb.LOOKUP_STATUS_NOT_FOUND", ""],
  ["sink", "answers PENDING", "WRITE_STATUS_SUCCESS", "WRITE_STATUS_PENDING"],
  ["source", "ignores the start positions", "number < start", "False"],
] as const;

test("check-service names five mistakes that are planted in them", async () => {
  using project = new LanguageProject(python);
  await project.generateStubs(".");
  const day = (precipitation: number) =>
    `${JSON.stringify({ precipitation, temp_max: 1, weather: "sun" })}\n`;
  project.write("days.jsonl", [0, 1, 2].map(day).join(""));
  for (const [role, said, right, mistake] of mistakes) {
    const port = freePort(),
      file = role === "sink" ? "wet.jsonl" : "days.jsonl";
    project.write(
      "planted.py",
      project.read(`${role}.py`).replace(right, mistake),
    );
    await using _service = await project.start(
      `python planted.py 127.0.0.1:${port} ${file}`,
      port,
    );
    const { code, wrong } = await checkService(
      `127.0.0.1:${port} --allow-writes -f ${project.folder}/days.jsonl`,
    );
    assertEquals([code, wrong.length], [1, 1], said);
    assertStringIncludes(wrong[0]!, said);
  }
});

test("the stubs share a process with libraries that have their own common.proto, health or status", async () => {
  using project = new LanguageProject(python);
  await project.generateStubs("'my protos'");
  const imported = await project.shell.output(`python -c '
import importlib, pkgutil, conveyor, pymilvus
import grpc_health.v1.health, grpc_reflection.v1alpha.reflection, grpc_status.rpc_status
for module in pkgutil.iter_modules(conveyor.__path__):
    importlib.import_module("conveyor." + module.name)
print(conveyor.common_pb2.DESCRIPTOR.name, pymilvus.grpc_gen.common_pb2.DESCRIPTOR.name)'`);
  assertEquals(imported, "conveyor/common.proto common.proto\n");

  // The flat file shows that pymilvus still takes its name.
  const { stderr } = await project.shell.run(
    `python -m grpc_tools.protoc -I ${root}proto common.proto --python_out=.
    python -c 'from pymilvus.grpc_gen import common_pb2; import common_pb2'`,
  );
  assertStringIncludes(stderr, "duplicate file name");
});

test("the service for embeddings refuses the rows that it cannot read", async () => {
  using project = new LanguageProject(python);
  await project.generateStubs(".");
  const port = freePort();
  const example = (name: string) =>
    Deno.readTextFileSync(`${root}docs/embeddings/${name}`).replace(
      "50061",
      `${port}`,
    );
  const [describe] = /^def describe.*/ms.exec(example("model.py"))!;
  // A tokenizer takes only Unicode text.
  project.write(
    "model.py",
    `${describe}\ndef embed(texts): return [[len(text.encode())] for text in texts]\n`,
  );
  project.write("service.py", example("service.py"));
  project.write("embed.yaml", example("embed.yaml"));
  project.write(
    "movies.json",
    String.raw`[{"Title":"A"},{"Title":"\ud800"},[],{"Title":"BB"}]`,
  );
  await using _service = await project.start("python service.py", port);
  const printed = await project.shell.output("! conveyor once embed.yaml 2>&1");
  assertStringIncludes(printed, "not a movie");
  assertEquals(
    project.read("vectors.jsonl").trim().split("\n").map((line) =>
      JSON.parse(line)
    ),
    [{ Title: "A", vector: [8] }, { Title: "BB", vector: [9] }],
  );
});
