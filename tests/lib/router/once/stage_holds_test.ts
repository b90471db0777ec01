import { assertEquals } from "@std/assert";
import {
  type HoldableStage,
  StageHolds,
} from "../../../../lib/router/once/stage_holds.ts";

type Counts = readonly [processed: number, buffered: number];

/** The targets of the stages `read`, `a` and `b`. */
const chain = [[1], [2], []], branches = [[1, 2], [], []];

/** The held stages after 10 s, while the run goes on and while it stops. `lingerMs` is that of `b`. */
function held(edges: number[][], a: Counts, b: Counts, lingerMs = 0): string[] {
  const holds = new StageHolds(["read", "a", "b"].map((id, at) => ({
    id,
    kind: at === 0 ? "source" : "transform",
    routes: { kind: "fixed", targets: edges[at]! },
    parallelism: 1,
    batch: {
      recordsDue: 5_000,
      lingerMs: id === "b" ? lingerMs : 0,
    } as HoldableStage["batch"],
  })));
  const load = ([processed, buffered]: Counts) => ({
    processed,
    buffered,
    avgLatencyMs: 100,
  });
  const loads = new Map([["a", load(a)], ["b", load(b)]]);
  for (const ms of [0, 10_000]) holds.observe(ms, loads);
  return [holds.whileRunning(), holds.whileStopping()].map((ids) =>
    [...ids].join()
  );
}

Deno.test("StageHolds holds a stage that is seconds of its work ahead of a slower one", () => {
  assertEquals(held(chain, [1_000, 9_000], [200, 800]), ["a", "a,b"]);
  assertEquals(held(chain, [1_000, 9_000], [750, 250]), ["", "a"]);
  assertEquals(held(branches, [1_000, 9_000], [200, 9_800]), ["a", "a,b"]);
  assertEquals(held(branches, [1_000, 9_000], [900, 9_100]), ["", "a,b"]);
});

Deno.test("StageHolds does not take a sink that collects a batch for a slow one", () => {
  assertEquals(held(chain, [1_000, 9_000], [200, 800], 10_000), ["", "a"]);
});

Deno.test("StageHolds lets a stop finish a short queue", () => {
  assertEquals(held(chain, [1_000, 300], [990, 10]), ["", ""]);
});
