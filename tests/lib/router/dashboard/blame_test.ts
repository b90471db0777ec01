import { assertEquals } from "@std/assert";
import {
  causesOf,
  type Queue,
} from "../../../../lib/router/dashboard/blame.ts";

/** The causes in the chain in -> map -> out, whose records are old by default. */
function causes(...queues: Partial<Queue>[]): string {
  const stages = ["in", "map", "out"].map((id, at) => ({
    id,
    type: ["source", "transform", "sink"][at]!,
    waiting: 10_000,
    rate: 20_000,
    oldestMs: 9_000,
    queueRecords: 0,
    troubles: [],
    limits: [],
    callMs: 1,
    ...queues[at],
  }));
  return causesOf(stages, [
    { from: "in", to: "map" },
    { from: "map", to: "out" },
  ]).join();
}

const empty = { waiting: 0, oldestMs: 0 }, young = { oldestMs: 100 };

Deno.test("causesOf() blames the last stage with a backlog, not the stage with the most records", () => {
  assertEquals(causes(empty, { waiting: 90_000 }), ",out,out");
  assertEquals(causes({}, {}, { waiting: 16, rate: 2 }), "out,out,out");
  assertEquals(
    causes({}, {}, { waiting: 10, queueRecords: 10 }),
    "out,out,out",
  );
  assertEquals(causes({}, {}, empty), "map,map,");
  assertEquals(causes({}, {}, { waiting: 500 }), "map,map,");
});

Deno.test("causesOf() follows the limit that the routers report", () => {
  const limits = [{ reason: "slow", places: [] }];
  assertEquals(causes({}, { limits }, {}), "map,map,");
});

Deno.test("causesOf() blames no stage for the usual time of its calls", () => {
  assertEquals(causes(empty, { waiting: 3, callMs: 8_000 }, empty), ",,");
});

Deno.test("causesOf() prefers a stage in trouble, and explains the lag of a source", () => {
  const troubles = [{ reason: "down", places: [] }];
  assertEquals(causes({}, {}, { waiting: 1, troubles }), "out,out,out");
  assertEquals(causes({ waiting: 0 }, young, young), "out,,");
  assertEquals(causes({ waiting: 0 }, empty, empty), ",,");
  assertEquals(causes(young, young, young), ",,");
});
