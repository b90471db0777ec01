import { assertEquals } from "@std/assert";
import {
  isHeldBack,
  limitsOf,
} from "../../../../../lib/core/flow/limit/limiting_stages.ts";
import type { StageFacts } from "../../../../../lib/core/flow/limit/stage_facts.ts";
import { factsOf, transform } from "../../../../fixtures/flow/stage_facts.ts";

/** The limits in a chain of stages, which are behind by default. */
function named(...chain: Partial<StageFacts>[]): readonly number[] {
  const stages = chain.map((facts, index) => {
    const next = index + 1 < chain.length ? [index + 1] : [];
    return factsOf({ next, ...facts }, { index });
  });
  return [...limitsOf(stages).keys()];
}

const fresh = { waitMs: 10, backlogMs: 10 };

Deno.test("limitsOf() names the last stage that is behind or full", () => {
  assertEquals(named({}, {}, fresh), [1]);
  assertEquals(named({ callMs: 25_000, queued: 9_000 }), [0]);
  assertEquals(named({}, fresh, {}), [2]);
  assertEquals(named({}, { ...fresh, isFull: true }, fresh), [1]);
  assertEquals(named({ next: [1, 2] }, { next: [] }, {}), [1, 2]);
});

Deno.test("limitsOf() does not name a stage that works off the results of one long call", () => {
  assertEquals(named({ callMs: 12_000 }, { backlogMs: 8_000 }), [0]);
});

Deno.test("limitsOf() names no stage for a burst, a long call, a linger or a short queue", () => {
  const batch = { ...transform.batch, lingerMs: 60_000 };
  assertEquals(named({ backlogMs: 4_500 }), []);
  assertEquals(named({ callMs: 25_000 }), []);
  assertEquals(named({ callMs: 0, callRecords: 0 }), []);
  assertEquals(named({ settings: { ...transform, batch } }), []);
  assertEquals(named({ waitMs: 3_000, queued: 40, openCalls: 8 }), []);
  assertEquals(named(fresh, { ...fresh, isFull: true }), []);
});

Deno.test("limitsOf() leaves a failing stage to its trouble, and a relayed one to its sidecar", () => {
  assertEquals(named({}, { isTroubled: true }), []);
  assertEquals(named({}, { silentMs: 6_000 }), []);
  assertEquals(named({}, { isTroubled: true, isPaced: true }), [1]);
  assertEquals(named({}, { settings: { ...transform, kind: "relay" } }), []);
});

Deno.test("isHeldBack() is false for a stage with a call or a trouble of its own", () => {
  const isHeld = (facts: Partial<StageFacts>) =>
    isHeldBack(factsOf({ lacksRoom: true, openCalls: 0, ...facts }));
  assertEquals(
    [{}, { openCalls: 1 }, { isTroubled: true }, { lacksRoom: false }].map(
      isHeld,
    ),
    [true, false, false, false],
  );
});
