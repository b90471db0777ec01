import { assertEquals } from "@std/assert";
import { systemClock } from "../../../../lib/base/clock.ts";
import { nextTurn } from "../../../../lib/base/pause.ts";
import { ReadersTurn } from "../../../../lib/connectors/disk/readers_turn.ts";

/** A turn after a flush of 100 records, which has taken this time. */
function turnAfter(flushMs: number): ReadersTurn {
  const turn = new ReadersTurn();
  turn.begin(100, systemClock.monotonicMs() - flushMs);
  return turn;
}

Deno.test("a flush waits for a reader that is behind, until it has twice the records or all", async () => {
  for (const [records, hasMore] of [[150, true], [1, false]] as const) {
    const turn = turnAfter(3_600_000);
    turn.noteRead(0, 50, true);
    let isOver = false;
    const over = turn.over().then(() => isOver = true);
    await nextTurn();
    assertEquals(isOver, false);
    turn.noteRead(0, records, hasMore);
    await over;
  }
});

Deno.test("a flush does not wait for a reader that stands, and only briefly for one that stops", async () => {
  await turnAfter(3_600_000).over();
  const turn = turnAfter(5);
  turn.noteRead(0, 1, true);
  await turn.over();
});
