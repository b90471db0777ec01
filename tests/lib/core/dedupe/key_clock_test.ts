import { assertEquals } from "@std/assert";
import { clockTrustMs } from "../../../../lib/base/steady_clock.ts";
import { keyClock } from "../../../../lib/core/dedupe/key_clock.ts";
import { KeyTable } from "../../../../lib/core/dedupe/key_table.ts";

const dayMs = 86_400_000;
const digest = (n: number) => ({ a: n, b: 1, c: 2, d: 3 });

for (
  const [side, errorMs] of [["ahead", 30 * dayMs], ["behind", -30 * dayMs]]
) {
  Deno.test(`no key expires while the clock is ${side} for a short time`, () => {
    let elapsedMs = 0;
    let offsetMs = 0;
    const clock = keyClock({
      nowMs: () => 100 * dayMs + elapsedMs + offsetMs,
      monotonicMs: () => elapsedMs,
    });
    const table = new KeyTable({ withinMs: dayMs, keysMax: 10 });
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
    elapsedMs += clockTrustMs;
    assertEquals(owners(), [undefined, undefined]);
  });
}
