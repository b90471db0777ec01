import { assertEquals } from "@std/assert";
import {
  nextTurn,
  type Usage,
} from "../../../../../lib/connectors/shared/connection/pool_turn.ts";

/** The place of the call whose turn it is in a pool of 8, and whether its connection is spare. */
function turn(all: number, spare: number, ...stages: Partial<Usage>[]) {
  const calls = stages.map((stage) => ({
    usage: { held: 0, lastTurn: 0, wasSlow: false, ...stage },
  }));
  const next = nextTurn(calls, { all, spare }, 8);
  return next && [calls.indexOf(next.call), next.isSpare];
}

Deno.test("nextTurn() prefers the stage with fewer connections, and then the older turn", () => {
  assertEquals(turn(3, 0, { held: 2 }, { held: 1, lastTurn: 9 }), [1, false]);
  assertEquals(turn(3, 0, { lastTurn: 5 }, { lastTurn: 4 }), [1, false]);
  assertEquals(turn(3, 0, { wasSlow: true }, {}), [0, false]);
  assertEquals(turn(0, 0), undefined);
});

Deno.test("nextTurn() keeps the spare connections for quick stages that have none", () => {
  assertEquals(turn(6, 0, { held: 1 }, { wasSlow: true }), undefined);
  assertEquals(turn(6, 0, { wasSlow: true }, { lastTurn: 9 }), [1, true]);
  assertEquals(turn(7, 2, { wasSlow: true }), [0, false]);
  assertEquals(turn(8, 2, {}), undefined);
});
