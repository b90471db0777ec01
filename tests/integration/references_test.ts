/**
 * Goal: references give their values to numbers and to functions, within the grants, and a secret is in
 * no log and no store. Method: a router in its own process, with variables that `ctl` does not have.
 */
import { assert, assertEquals, assertStringIncludes } from "@std/assert";
import { HostedRouter } from "../fixtures/hosted_router.ts";
import { until } from "../fixtures/until.ts";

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
