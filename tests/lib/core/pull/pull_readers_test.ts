import { assertEquals, assertNotEquals } from "@std/assert";
import {
  PullReaders,
  pullReadersMax,
} from "../../../../lib/core/pull/pull_readers.ts";

Deno.test("PullReaders.hasPassed() is true for another consumer's record below the highest number sent", () => {
  const readers = new PullReaders();
  const [a, b] = [readers.enter("a"), readers.enter("b")];
  assertEquals([a, b], [1, 2]);
  readers.sent(b, 9);
  assertEquals(readers.hasPassed(b, 5, a), true);
  assertEquals(readers.hasPassed(b, 10, a), false);
  // A consumer recognizes its own records on any of its streams.
  assertEquals(readers.hasPassed(b, 5, b), false);
  const again = readers.enter("b");
  assertNotEquals(again, b);
  assertEquals(readers.hasPassed(again, 5, b), false);
  assertEquals(readers.hasPassed(again, 5, a), true);
  assertEquals(readers.hasPassed(a, 5, b), false);
});

Deno.test("PullReaders reuse the number of a closed stream only for the same consumer", () => {
  const readers = new PullReaders();
  const a = readers.enter("a");
  readers.leave(a);
  assertNotEquals(readers.enter("b"), a);
  assertEquals(readers.enter("a"), a);
});

Deno.test("PullReaders remove the consumer that was away for the longest time, and no connected one", () => {
  const readers = new PullReaders();
  const here = readers.enter("here");
  readers.sent(here, 9);
  const away = readers.enter("away");
  readers.sent(away, 9);
  readers.leave(away);
  for (let n = 0; n < pullReadersMax; n++) readers.enter(`${n}`);
  const back = readers.enter("away");
  assertNotEquals(back, away);
  assertEquals(readers.hasPassed(back, 5, here), false);
  assertEquals(readers.hasPassed(readers.enter("here"), 5, back), true);
});
