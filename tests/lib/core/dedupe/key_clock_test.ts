import { assertEquals } from "@std/assert";
import { clockTrustMs } from "../../../../lib/base/steady_clock.ts";
import { KeyClock } from "../../../../lib/core/dedupe/key_clock.ts";
import { KeyTable } from "../../../../lib/core/dedupe/key_table.ts";

const dayMs = 86_400_000;
const digest = (n: number) => ({ a: n, b: 1, c: 2, d: 3 });

for (
  const [side, errorMs] of [["ahead", 30 * dayMs], ["behind", -30 * dayMs]]
) {
  Deno.test(`no key expires while the clock is ${side} for a short time`, () => {
    let elapsedMs = 0;
    let offsetMs = 0;
    const clock = new KeyClock({
      nowMs: () => 100 * dayMs + elapsedMs + offsetMs,
      monotonicMs: () => elapsedMs,
    });
    const table = new KeyTable({ withinMs: dayMs, keysMax: 10 });
    clock.onMoved = (...jump) => table.shift(...jump);
    const owners = () =>
      [1, 2].map((key) => table.ownerOf(digest(key), clock.nowMs()));
    table.add(digest(1), 1, clock.nowMs());
    offsetMs = errorMs;
    table.add(digest(2), 2, clock.nowMs());
    elapsedMs += 5_000;
    assertEquals(owners(), [1, 2]);
    offsetMs = 0;
    assertEquals(owners(), [1, 2]);

    // A time that stays is the right one.
    offsetMs = errorMs;
    assertEquals(owners(), [1, 2]);
    elapsedMs += 1;
    table.add(digest(3), 3, clock.nowMs());
    elapsedMs += clockTrustMs;
    assertEquals(owners(), [undefined, undefined]);
    assertEquals(table.entryOf(digest(3), clock.nowMs())?.ageMs, clockTrustMs);
  });
}
