/**
 * Goal: references give their values to numbers and to functions, within the grants, and a secret is in
 * no log and no store. Method: a router in its own process, with variables that `ctl` does not have.
 */
import { assert, assertEquals, assertStringIncludes } from "@std/assert";
import { HostedRouter } from "../fixtures/routers/hosted_router.ts";
import { until } from "../fixtures/time/until.ts";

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
    "${env:OTHER:-1}": "--connector-env=OTHER",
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
    function:
      every: 1h
      secrets: { token: "${token}" }
      code: |
        export default (_, { secrets }) => {
          console.log("polls with", secrets.token);
          return { records: [{ text: "polled " + secrets.token.length }] };
        };
  - id: sign
    config: { old: "\${env:JOB_KEY}" }
    function:
      secrets: { token: "Bearer ${token}", pem: "\${file:keys/pem}" }
      code: |
        export default ({ text }, { config, secrets }) => {
          console.log("signs with", secrets.token.slice(7), secrets.pem);
          if (text === "bad") throw new Error(secrets.token);
          return { text: [text, secrets.token.length, config.old].join() };
        };
  - { id: out, connector: log }
edges: [in -> sign -> out, poll -> out]
`;
}

Deno.test("a function gets its secrets within the grants, and they are in no log, store or dead letter", async () => {
  await using router = await HostedRouter.start({
    args: ["--connector-env", "JOB_*", "--connector-dirs", "keys"],
    env: { JOB_KEY: "hunter2", OTHER: "hunter2" },
  });
  const { folder } = router;
  Deno.mkdirSync(`${folder}/keys`);
  Deno.writeTextFileSync(`${folder}/keys/pem`, "hunter3\nhunter4\n");
  Deno.writeTextFileSync(`${folder}/lines`, "good\nbad\n");
  const { stderr } = await router.tryApply(signed("${env:OTHER}"));
  assertEquals(stderr.match(/--connector-env=OTHER/g)?.length, 2, stderr);
  const warnings = await router.apply(signed("${env:JOB_KEY}"));
  assertStringIncludes(warnings, 'config "old" as text, not its value: move');

  await router.ctl("push", "in", "-f", "lines");
  await until(() => router.logged.length === 2);
  assertEquals(router.logged.sort(), ["good,14,${env:JOB_KEY}", "polled 7"]);
  await router.process.line("signs with ${env:JOB_KEY} ${file:keys/pem}");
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
