import { assert, assertEquals } from "@std/assert";
import { keyFaults } from "../../../../lib/pipelines/plan/key_collisions.ts";
import type { Plan } from "../../../../lib/pipelines/plan/plan.ts";
import {
  keyRivals,
  sharingSink,
} from "../../../../lib/pipelines/plan/related_plans.ts";
import { othersAmong } from "../../../../lib/pipelines/plan/shared_uses.ts";
import {
  linePlan,
  machineWith,
  on,
} from "../../../fixtures/state/stored_plans.ts";

const idsOf = (plans: readonly Plan[]) => plans.map(({ config }) => config.id);

Deno.test("keyRivals() finds a pipeline exactly if the keys of a connector collide", () => {
  const sources = [
    on("generate"),
    on("http", { listen: "127.0.0.1:1" }),
    { source: "shop" },
    { source: "till" },
    { source: "other/out" },
  ];
  const sinks = [
    on("log"),
    on("http", { url: "http://127.0.0.1:2" }),
    { sink: "store" },
  ];
  const all = (id: string) =>
    sources.flatMap((source) => sinks.map((it) => linePlan(id, [source, it])));
  const plans = all("new");
  let collisions = 0;
  for (const stored of all("old")) {
    const { pipelines } = machineWith([stored]).state;
    for (const plan of plans) {
      const others = othersAmong(plan, []);
      const { length } = keyFaults(plan, undefined, [stored], others);
      assertEquals(keyRivals([plan], pipelines).length, length);
      collisions += length;
    }
  }
  assert(collisions > 10);
});

Deno.test("sharingSink() finds only the pipelines with the same target", () => {
  const into = (id: string, options: object) =>
    linePlan(id, [on("generate"), on("file", options)]);
  const machine = machineWith([
    into("a", { path: "one.jsonl" }),
    into("b", { path: "two.jsonl" }),
    into("c", { path: "one.jsonl", format: "jsonl" }),
  ]);
  const { state } = machine;
  const plan = into("new", { path: "one.jsonl" });
  assertEquals(idsOf(sharingSink(plan, state.pipelines)), ["a", "c"]);
  assertEquals(sharingSink(plan, state.pipelines, machine.atMs), []);
  for (const pipelineId of ["a", "b"]) {
    machine.run({ deletePipeline: { pipelineId, author: "ada", force: true } });
  }
  assertEquals(idsOf(sharingSink(plan, state.pipelines)), ["c"]);
});
