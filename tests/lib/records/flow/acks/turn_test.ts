import { assertEquals } from "@std/assert";
import { SourceAccount } from "../../../../../lib/records/flow/acks/budget.ts";
import { PartitionWindow } from "../../../../../lib/records/flow/acks/partition_window.ts";
import {
  Turn,
  type TurnStart,
} from "../../../../../lib/records/flow/acks/turn.ts";

const position = (offset: bigint) => ({ offset, hold: undefined, epoch: 0 });

/** A turn that begins at 11, when the offset is 40. */
function turnOf(start: Partial<TurnStart> = {}, previous?: Turn): Turn {
  const owner = { entryMoved: () => {} };
  return new Turn({ isClosed: false, warn: () => {} }, {
    window: new PartitionWindow(
      new SourceAccount("shop"),
      0,
      owner,
      position(40n),
    ),
    producer: "bob",
    first: 11n,
    isOffered: true,
    isNew: false,
    hasKeys: false,
    mayBeOffered: false,
    findsNumbers: false,
    replays: false,
    ...start,
  }, previous);
}

const foreign = (turn: Turn, ...numbers: bigint[]) =>
  numbers.filter((number) => turn.takeForeign(number));

Deno.test("Turn delivers each offered number of another producer once, over all streams of its producer", () => {
  const turn = turnOf();
  assertEquals(foreign(turn, 10n, 11n, 11n, 12n, 40n, 41n), [11n, 12n, 40n]);
  turn.giveBack(12n);
  const next = turnOf({}, turn);
  assertEquals(foreign(next, 11n, 12n, 13n), [12n, 13n]);
  assertEquals([turn.isOvertaken, next.isOvertaken], [true, false]);
  assertEquals(foreign(turnOf({ isOffered: false }), 11n), []);
});

Deno.test("Turn takes the commits of another router for its own only if its producer returns", () => {
  for (const isReturning of [false, true]) {
    const turn = turnOf({ first: 41n });
    turn.learn({ ownFrom: 41n, isReturning, isOffered: true });
    turn.start.window.follow(position(50n));
    assertEquals(foreign(turn, 45n, 51n), isReturning ? [] : [45n]);
  }
});
