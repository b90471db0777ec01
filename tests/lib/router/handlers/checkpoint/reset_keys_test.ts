import { assertEquals } from "@std/assert";
import { movesBackInTime } from "../../../../../lib/router/handlers/checkpoint/reset_keys.ts";

/** A source whose last commit was at 08:00. */
function stateAt(cursor: string) {
  const saved = JSON.stringify({ cursor, epoch: 0, reserved: "1" });
  const checkpoint = {
    checkpointId: "conveyor/cursor",
    data: new TextEncoder().encode(saved),
  };
  return {
    checkpoints: {
      get: (key: string) => key === "p/in" ? checkpoint : undefined,
    },
    position: () => undefined,
    offsets: {
      get: () => ({ committedAtMs: Date.parse("2026-01-31T08:00Z") }),
    },
  };
}

function movesBack(present: string, hour: string, cursor: string): boolean {
  const time = `2026-01-31T${hour}:00:00Z`, cursors = new Map([[0, cursor]]);
  return movesBackInTime(stateAt(present), "p/in", time, cursors);
}

Deno.test("cursors with an order tell if a reset to a time goes back", () => {
  assertEquals(
    [4, 5, 6].map((to) => movesBack("kafka:t@1:5", "07", `kafka:t@2:${to}`)),
    [true, false, false],
  );
});

Deno.test("for other cursors, a time after the last commit does not go back", () => {
  assertEquals(movesBack("b", "07", "a"), true);
  assertEquals(movesBack("b", "07", "b"), false);
  assertEquals(movesBack("b", "09", "c"), false);
});
