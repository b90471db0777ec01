/**
 * Goal: references give their values to numbers and to functions, within the grants, and a secret is in
 * no log and no store. Method: a router in its own process, with variables that `ctl` does not have.
 */
import { assert, assertEquals, assertStringIncludes } from "@std/assert";
import { Code, ConveyorError, Sidecar, SourceClient } from "@conveyor/grpc";
import { OnceFolder } from "../../fixtures/process/once_folder.ts";
import { HostedRouter } from "../../fixtures/routers/hosted_router.ts";
import { numbers } from "../../fixtures/routers/router_setup.ts";
import { until } from "../../fixtures/time/until.ts";
import { serveSink, serveTransform } from "@conveyor/grpc/connector";
import { registered } from "../../fixtures/services/registered.ts";

function ticks(count: string): string {
  return `id: ticks
enabled: true
stages:
  - id: in
    connector:
      generate: { count: "${count}", rate: "\${env:JOB_RATE:-100}", template: "\${env:JOB_WORD:-tick} {{n}}" }
  - { id: out, connector: log, parallelism: "\${env:LANES:-2}" }
edges: [in -> out]
`;
}

Deno.test("the router resolves the numbers of a connector, within its grants", async () => {
  await using router = await HostedRouter.start({
    args: ["--connector-env", "JOB_*"],
    env: { JOB_COUNT: "2", JOB_RATE: "", JOB_KEY: "hunter2", OTHER: "1" },
  });
  const refusals = {
    "${env:OTHER:-1}": "--connector-env=JOB_*,OTHER",
    "${env:JOB_NONE}": "the variable is not set",
    "${env:JOB_KEY}": "count must be an integer",
  };
  for (const [count, reason] of Object.entries(refusals)) {
    const { code, stderr } = await router.tryApply(ticks(count));
    assertEquals(code, 64, stderr);
    assertStringIncludes(stderr, reason);
    assert(!stderr.includes("hunter2"), stderr);
  }
  await router.apply(ticks("${env:JOB_COUNT}"));
  await until(() => router.logged.length === 2);
  assertEquals(router.logged.sort(), ["tick 1", "tick 2"]);
  const { stdout } = await router.ctl("get", "ticks");
  assertStringIncludes(stdout, "count: ${env:JOB_COUNT}");
  assertStringIncludes(stdout, "parallelism: 2");
});

function signed(token: string): string {
  return `id: signed
enabled: true
stages:
  - { id: in, source: in }
  - id: poll
    config: { mixed: "$\${env:A} \${env:JOB_PIN}" }
    function:
      every: 1h
      secrets: { token: "${token}" }
      code: |
        export default (_, { config, secrets }) => {
          console.log("polls with", secrets.token);
          return { records: [{ text: ["polled", secrets.token.length, config.mixed.slice(0, 10)].join(" ") }] };
        };
  - id: sign
    config: { old: "$\${env:JOB_KEY}", key: "\${env:JOB_PIN}" }
    function:
      secrets: { token: "Bearer ${token}", pem: "\${file:keys/pem}" }
      code: |
        export default ({ text }, { config, secrets }) => {
          console.log("signs with", secrets.token.slice(7), secrets.pem, config.key);
          if (text === "bad") throw new Error(secrets.token);
          return { text: [text, secrets.token.length, config.old, config.key.length].join() };
        };
  - { id: out, connector: log }
edges: [in -> sign -> out, poll -> out]
`;
}

Deno.test("a function gets its secrets within the grants, and they are in no log, store or dead letter", async () => {
  await using router = await HostedRouter.start({
    args: ["--connector-env", "JOB_*", "--connector-dirs", "keys"],
    env: { JOB_KEY: "hunter2", JOB_PIN: "hunter55", OTHER: "hunter2" },
  });
  const { folder } = router;
  Deno.mkdirSync(`${folder}/keys`);
  Deno.writeTextFileSync(`${folder}/keys/pem`, "hunter3\nhunter4\n");
  Deno.writeTextFileSync(`${folder}/lines`, "good\nbad\n");
  const { stderr } = await router.tryApply(signed("${env:OTHER}"));
  assertEquals(
    stderr.match(/--connector-env=JOB_\*,OTHER/g)?.length,
    2,
    stderr,
  );
  await router.apply(signed("${env:JOB_KEY}"));

  await router.ctl("push", "in", "-f", "lines");
  await until(() => router.logged.length === 2);
  assertEquals(router.logged.sort(), [
    "good,14,${env:JOB_KEY},8",
    "polled 7 ${env:A} h",
  ]);
  await router.process.line(
    "signs with ${env:JOB_KEY} ${file:keys/pem} ${env:JOB_PIN}",
  );
  await router.process.line("polls with ${env:JOB_KEY}");
  const { stdout } = await router.ctl("letters", "list");
  assertStringIncludes(stdout, "Bearer ${env:JOB_KEY}");
  const stored = [...Deno.readDirSync(`${folder}/data`)]
    .filter(({ isFile }) => isFile)
    .map(({ name }) => Deno.readTextFileSync(`${folder}/data/${name}`)).join();
  assertStringIncludes(stored, "${env:JOB_KEY}");
  assert(
    ![stored, ...router.process.lines].some((it) => it.includes("hunter")),
  );
});

for (const way of ["name", "address"]) {
  Deno.test(`a service with its ${way} gets the values of its config within the grants, and its errors hide them`, async () => {
    await using router = await HostedRouter.start({
      args: ["--connector-env", "JOB_*"],
      env: { JOB_KEY: "hunter2", OTHER: "hunter2" },
    });
    const configs = [];
    await using service = await serveTransform((record, { config }) => {
      configs.push({ ...config });
      if (new TextDecoder().decode(record.payload) === "good") return record;
      throw Object.assign(new Error(`no ${config.key}`), { permanent: true });
    }, registered(router.url, "sign"));
    const target = way === "name"
      ? "sign"
      : `{ url: "http://${service.address}" }`;
    const file = (name) => `id: p
enabled: true
stages:
  - { id: in, source: in }
  - id: sign
    transform: ${target}
    config: { key: "\${env:${name}}", text: "$\${env:A}", plain: b }
  - { id: out, connector: log }
edges: [in -> sign -> out]
`;
    const { stderr } = await router.tryApply(file("OTHER"));
    assertStringIncludes(stderr, "--connector-env=JOB_*,OTHER");
    await router.apply(file("JOB_KEY"));
    const again = await router.tryApply(file("JOB_KEY"));
    assertStringIncludes(again.stdout, "unchanged");
    Deno.writeTextFileSync(`${router.folder}/lines`, "good\nbad\n");
    await router.ctl("push", "in", "-f", "lines");
    await until(() => router.logged.length === 1);
    assertEquals(configs[0], { key: "hunter2", text: "${env:A}", plain: "b" });
    const { stdout } = await router.ctl("letters", "list");
    assertStringIncludes(stdout, "no ${env:JOB_KEY}");
    assert(!router.process.lines.join().includes("hunter"));
  });
}

Deno.test("a config and a condition keep a reference as text in the advised forms", async () => {
  using folder = new OnceFolder().write(
    "in.jsonl",
    '{"a":"${env:SALT}"}\n{"a":1}\n',
  );
  const pipeline = (salt, literal) =>
    folder.pipeline({
      read: { connector: { file: { path: "in.jsonl" } } },
      clean: {
        config: { salt },
        function:
          "export default (_, { config }) => ({ json: { ...config } });",
      },
      write: { connector: { file: { path: "out.jsonl" } } },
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

Deno.test("a record that waits in a sidecar gets the value of a new reference", async () => {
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
  await using sidecar = new Sidecar({
    sidecarId: "pod",
    routers: router.url,
    grpcAddr: "127.0.0.1:0",
    services: [
      { name: "in", type: "source" },
      { name: "tag", type: "transform", url: tag.url },
      { name: "store", type: "sink", url: store.url },
    ],
  });
  const pod = `http://${(await sidecar.start()).grpc}`;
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
  await using source = await SourceClient.connectToSidecar(pod, "in");
  const pushed = source.pushAll(numbers(1));
  await until(() => regions.size > 0);
  await apply("${env:REGION}");
  await pushed;
  assertEquals([[...regions], written], [["none", "eu"], ["eu"]]);
});
