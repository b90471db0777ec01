import { assertEquals } from "@std/assert";
import { towardGoals } from "../../../../lib/core/topology/replay_routes.ts";
import { Router } from "../../../../lib/core/topology/route.ts";
import { fanOut, viewOf } from "../../../fixtures/flow/pipelines.ts";

Deno.test("towardGoals keeps a replayed record from the branches that have had it", () => {
  const pipeline = fanOut([
    undefined,
    { recordType: "a" },
    { recordType: "b" },
  ]);
  const records = [
    ["a", undefined],
    ["a", "1"],
    ["a", "0"],
    // A corrected stage has changed the type of these two.
    ["b", "1"],
    ["c", "1"],
    ["a", "in"],
  ] as const;
  const view = viewOf(records.map(([recordType]) => ({ recordType })));
  const { targets, unrouted } = towardGoals(
    pipeline,
    0,
    new Router(pipeline).route(0, view),
    view.count,
    (i) => records[i]![1],
  );
  assertEquals(
    [...targets.map(({ records }) => `${records}`), `${unrouted}`],
    ["0,2,5", "0,1,5", "3", "4"],
  );
});
