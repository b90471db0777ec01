import { assert, assertEquals } from "@std/assert";
import type { CompiledPipeline } from "../../../../../lib/core/topology/types.ts";
import { through } from "../../../../fixtures/flow/flow_pipelines.ts";
import { FlowWorld } from "../../../../fixtures/flow/flow_world.ts";
import {
  passesOn,
  writesAll,
} from "../../../../fixtures/flow/world_services.ts";
import { order } from "../../../../fixtures/flow/world_source.ts";

const fourCalls = through("transform", { parallelism: 4 });

/** The number of warnings for twenty records, which come `gapMs` apart. A call takes 10 ms. */
function warningsOf(
  pipeline: CompiledPipeline,
  fieldsOf = (_: number) => ({}),
  gapMs = 1,
): number {
  const world = new FlowWorld();
  world.serve("enrich", (records) => ({ ...passesOn(records), afterMs: 10 }));
  world.serve("archive", writesAll);
  world.flow.setPipeline(pipeline);
  const source = world.source();
  for (let n = 1; n <= 20; n++) {
    source.push([order(n, fieldsOf(n))]);
    world.time.pass(gapMs);
  }
  assert(world.time.runUntil(() => source.acks.length === 20));
  world.flow.close();
  return world.warnings.filter(({ message }) => /splits/.test(`${message}`))
    .length;
}

Deno.test("A stage warns once if a partition is in several calls", () => {
  assertEquals(warningsOf(fourCalls), 1);
});

Deno.test("A stage does not warn while each key or partition has one call", () => {
  assertEquals(warningsOf(through("transform")), 0);
  assertEquals(warningsOf(fourCalls, (n) => ({ key: Uint8Array.of(n) })), 0);
  assertEquals(warningsOf(fourCalls, (n) => ({ partition: n })), 0);
  assertEquals(warningsOf(fourCalls, undefined, 50), 0);
});
