/** Goal: the changelog's steps for variables, schemas and test cases work. Method: files as the last release's manual has them. */
import { assertEquals, assertMatch } from "@std/assert";
import { Code, ConveyorError, SourceClient } from "@conveyor/grpc";
import { serveSink, serveTransform } from "@conveyor/grpc/connector";
import { freePort } from "../../fixtures/process/free_ports.ts";
import { OnceFolder } from "../../fixtures/process/once_folder.ts";
import { runInProcess } from "../../fixtures/process/in_process.ts";
import { ServerProcess } from "../../fixtures/process/server_process.ts";
import {
  lastRelease,
  releaseMissing,
  withVersions,
} from "../../fixtures/releases/released_source.ts";
import {
  HostedRouter,
  onLoopback,
} from "../../fixtures/routers/hosted_router.ts";
import { numbers } from "../../fixtures/routers/router_setup.ts";
import { until } from "../../fixtures/time/until.ts";

const files = {
  read: { connector: { file: { path: "in.jsonl" } } },
  write: { connector: { file: { path: "out.jsonl" } } },
};

Deno.test("a config and a condition keep a reference as text in the advised forms", async () => {
  using folder = new OnceFolder().write(
    "in.jsonl",
    '{"a":"${env:SALT}"}\n{"a":1}\n',
  );
  const pipeline = (salt, literal) =>
    folder.pipeline({
      read: files.read,
      clean: {
        config: { salt },
        function:
          "export default (_, { config }) => ({ json: { ...config } });",
      },
      write: files.write,
    }, {
      edges: ["clean -> write", {
        from_stage: "read",
        to_stage: "clean",
        condition: { expression: `string(record.json.a) == ${literal}` },
      }],
    });
  const { code, stderr } = await pipeline("${env:SALT}", "'${env:SALT}'").run(
    "once p.yaml",
  );
  assertEquals(code, 64);
  const [, advised] = /write ('.*') in an expression/.exec(stderr);
  await pipeline("$${env:SALT}", advised).once();
  assertEquals(folder.lines("out.jsonl"), ['{"salt":"${env:SALT}"}']);
});

async function editsBesideOlderSidecar({ released }) {
  await using router = await HostedRouter.start({
    args: ["--connector-env", "REGION"],
    env: { REGION: "eu" },
  });
  const local = { address: "127.0.0.1:0", signals: false };
  const [regions, written] = [new Set(), []];
  await using tag = await serveTransform((_, { config }) => {
    regions.add(config.region);
    if (config.region === "none") {
      throw new ConveyorError(Code.Unavailable, "no");
    }
    return { payload: new TextEncoder().encode(config.region) };
  }, local);
  await using store = await serveSink(
    ({ payload }) => void written.push(new TextDecoder().decode(payload)),
    local,
  );
  await using sidecar = new ServerProcess([
    ...["--sidecar-id=pod", "--listen-host=127.0.0.1"],
    ...[`--grpc-port=${freePort()}`, "--cluster-endpoint", router.url],
    `--local-services=in=source,tag=transform@${tag.url},store=sink@${store.url}`,
  ], { ...released, deno: onLoopback, script: "lib/sidecar/main.ts" });
  const apply = (region) =>
    router.apply(JSON.stringify({
      id: "p",
      enabled: true,
      stages: [
        { id: "in", source: "in" },
        { id: "tag", transform: "tag", config: { region } },
        { id: "out", sink: "store" },
      ],
      edges: ["in -> tag -> out"],
    }));
  await apply("none");
  await using source = await SourceClient.connectToSidecar(
    await sidecar.url(),
    "in",
  );
  const pushed = source.pushAll(numbers(1));
  await until(() => regions.size > 0);
  await apply("${env:REGION}");
  await pushed;
  assertEquals([[...regions], written], [["none", "eu"], ["eu"]]);
}

Deno.test(
  "a record that waits in an older sidecar gets the value of a new reference",
  {
    ignore: await releaseMissing(lastRelease) !== undefined,
    sanitizeOps: false,
    sanitizeResources: false,
  },
  () => withVersions(lastRelease, editsBesideOlderSidecar),
);

Deno.test("a source with the schema {} takes all JSON, as before", async () => {
  await using router = await HostedRouter.start();
  const listen = `127.0.0.1:${freePort()}`;
  const statuses = [];
  for (const text of ['{"required":["id"]}', "{}"]) {
    const http = {
      listen,
      format: "raw",
      value_schema: { type: "json", text },
    };
    await router.apply(JSON.stringify({
      id: "p",
      enabled: true,
      stages: [{ id: "in", connector: { http } }, {
        id: "out",
        ...files.write,
      }],
      edges: ["in -> out"],
    }));
    const answer = await fetch(`http://${listen}`, {
      method: "POST",
      body: "{}",
    });
    await answer.text();
    statuses.push(answer.status);
  }
  assertEquals(statuses, [422, 200]);
  assertEquals(Deno.readTextFileSync(`${router.folder}/out.jsonl`), "{}\n");
});

async function tested(transform, given) {
  using folder = new OnceFolder()
    .pipeline({ read: files.read, model: transform, write: files.write });
  const input = [1, 2, 3].map((id) => ({ key: `k${id}`, json: { id } }));
  const cases = [{ name: "a", input, ...given }];
  folder.write("p.test.yaml", JSON.stringify({ cases }));
  return await runInProcess("conveyor", ["test"], { cwd: folder.path });
}

Deno.test("a case fails at a registered transform, until it states that records pass unchanged", async () => {
  const sinks = { write: [1, 2, 3].map((id) => ({ json: { id } })) };
  const { code, stdout } = await tested({ transform: "model" }, { sinks });
  assertEquals(code, 1);
  assertMatch(stdout, /stage "model" needs a service .* under "transforms"/);
  const transforms = { model: [{ outputs: [{}] }] };
  const after = await tested({ transform: "model" }, { sinks, transforms });
  assertEquals(after.code, 0, after.stdout + after.stderr);
});

Deno.test("a case states the outputs of a transform of any kind", async () => {
  const model = [
    {
      when: { "json.id": 1 },
      outputs: [{ json: "a" }, { text: "b", key: "" }],
    },
    { when: { "json.id": 2 }, error: "too dark" },
    { outputs: [] },
  ];
  const expected = {
    sinks: { write: [{ json: "a", key: "k1" }, { text: "b" }] },
    dead_letters: [{ stage: "model", reason: "too dark", "json.id": 2 }],
  };
  for (
    const stage of [
      { transform: "model", config: { key: "${env:NOT_SET}" } },
      { transform: { url: "${env:NOT_SET}" } },
      { function: "export default () => null;" },
    ]
  ) {
    const stated = (model) =>
      tested(stage, { ...expected, transforms: { model } });
    const { code, stdout, stderr } = await stated(model);
    assertEquals(code, 0, stdout + stderr);
    assertMatch((await stated(model.slice(0, 2))).stdout, /has no entry whose/);
  }
});
