import { assertEquals } from "@std/assert";
import {
  allowsOverlap,
  isAutomatic,
  sharesKeyless,
} from "../../../../../lib/core/flow/stages/lane_rules.ts";
import type { CompiledStage } from "../../../../../lib/core/topology/types.ts";
import { through } from "../../../../fixtures/flow/flow_pipelines.ts";

const transform = through("transform").stages[1]!;
const lookup = through("lookup").stages[1]!;
const sink = through("lookup").stages[2]!;

function rulesOf(stage: CompiledStage, more = {}): readonly boolean[] {
  const changed = { ...stage, ...more };
  return [sharesKeyless(changed), allowsOverlap(changed)];
}

Deno.test("Calls are free of order only at a service that transforms or looks up", () => {
  assertEquals(rulesOf(transform), [true, true]);
  assertEquals(rulesOf(lookup), [true, true]);
  assertEquals(rulesOf(sink), [false, false]);
  const { selector } = transform;
  const ordered = [
    { stopsAtFailure: true },
    { targetKey: { parts: ["key"], from: "stage" } },
    { selector: { ...selector, loadBalance: "consistent_hash" } },
    { selector: { ...selector, hosted: { kind: "function" } } },
  ];
  for (const more of ordered) {
    assertEquals(rulesOf(transform, more), [false, false]);
  }
});

Deno.test("A number in parallelism allows no further calls", () => {
  const { stages } = through("transform", { parallelism: 4 });
  assertEquals(rulesOf(stages[1]!), [true, false]);
});

Deno.test("isAutomatic() is false before a mirror", () => {
  const auto = through("transform", { autoParallelism: true }).stages[1]!;
  const stages = [transform, auto, { ...auto, stopsAtFailure: true }];
  assertEquals(stages.map(isAutomatic), [false, true, false]);
});
