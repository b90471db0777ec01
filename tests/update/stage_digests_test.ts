/** A router passes a call to another one only if both have the same digest of the stage, also during an update. */
import { assert, assertEquals } from "@std/assert";
import { pathToFileURL } from "node:url";
import { digestOf } from "../../lib/router/hosting/placement/stage_digest.ts";
import { withoutImpliedOptions } from "../../lib/pipelines/plan/cell_paths.ts";
import { hostedStages } from "../../lib/pipelines/plan/hosted_stages.ts";
import { Plan } from "../../lib/pipelines/plan/plan.ts";
import { ErrorPolicy } from "../../proto/messages/router.ts";
import { testOrSkip } from "../fixtures/process/test_or_skip.ts";
import {
  lastRelease,
  packageOf,
  releaseMissing,
} from "../fixtures/releases/released_source.ts";
import { book, orders } from "../fixtures/state/checked_plans.ts";
import { linePlan } from "../fixtures/state/stored_plans.ts";

const code = "export default (r) => r";
const hosts = ["127.0.0.1:8080"];
const functions = [
  { code },
  { code, hosts },
  { code, hosts, secrets: { key: "${env:KEY}" } },
];
const file = (options) => ({ connector: { file: options } });
const out = file({ path: "out.jsonl" });
const table = {
  connector: { sqlite: { path: "a.db", table: "t", unknown_fields: "ignore" } },
};
const sources = [{}, { types: { n: "text" } }]
  .map((more) => file({ path: "in.jsonl", ...more }));
const buffer = { jetstream: { servers: ["127.0.0.1:4222"], stream: "a" } };
const { Test, Block, DeadLetter } = ErrorPolicy;

testOrSkip(
  await releaseMissing(lastRelease),
  "a function has the digest that the last release gives it, with each on_error and source",
  async () => {
    const root = await packageOf(lastRelease);
    const load = (path) => import(pathToFileURL(`${root}/${path}`).href);
    const old = {
      ...await load("lib/pipelines/plan/plan.ts"),
      ...await load("lib/pipelines/plan/hosted_stages.ts"),
      ...await load("lib/router/hosting/placement/stage_digest.ts"),
    };
    const assertSame = (config) => {
      const plan = new Plan(config), stages = hostedStages(plan);
      const oldPlan = new old.Plan(config);
      assert(stages.length > 0);
      assertEquals(
        stages.map((stage) => digestOf(stage, plan)),
        old.hostedStages(oldPlan).map((stage) => old.digestOf(stage, oldPlan)),
      );
    };
    for (const each of functions) {
      for (const onError of [undefined, Test, Block, DeadLetter]) {
        const { config } = linePlan("p", [orders, { function: each }, book]);
        const stages = config.stages.with(1, { ...config.stages[1], onError });
        assertSame({ ...config, stages });
      }
    }
    for (const source of sources) {
      const parts = [source, { function: { code } }, { function: { code } }];
      for (const more of [{}, { buffer }]) {
        assertSame(linePlan("p", [...parts, out], more).config);
      }
    }
    for (const more of [{}, { buffer }]) {
      const parts = [file({ path: "in/" }), { function: { code } }, table];
      const config = withoutImpliedOptions(linePlan("p", parts, more).config);
      const { connector } = config.stages[2];
      connector.options = connector.options.replace("ignore", "warn");
      assertSame(config);
    }
  },
);

// This one needs no Git history.
Deno.test("a function behind a source without types keeps the digest that routers compare", () => {
  const plan = linePlan("p", [orders, { function: { code } }, book]);
  assertEquals(
    digestOf(hostedStages(plan)[0], plan),
    "f47914e332ddf3b70e2726ce5ce9fa45",
  );
});
