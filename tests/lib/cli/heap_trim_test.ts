import { assert, assertEquals } from "@std/assert";
import { heapTrimMs } from "../../../lib/base/limits.ts";
import { needsTrim, nextTrimRss } from "../../../lib/cli/heap_trim.ts";

const mib = 2 ** 20;

Deno.test("needsTrim() wants a small heap that has grown, and no recent trim", () => {
  const needs = (totalMib: number, usedMib: number, nowMs: number) =>
    needsTrim(
      { heapTotal: totalMib * mib, heapUsed: usedMib * mib },
      { heapTotal: 50 * mib, atMs: 0 },
      nowMs,
    );
  assertEquals(needs(70, 45, heapTrimMs), true);
  assertEquals(needs(70, 45, heapTrimMs - 1), false);
  assertEquals(needs(60, 45, heapTrimMs), false);
  assertEquals(needs(900, 600, heapTrimMs), false);
});

Deno.test("trimHeap() shrinks the young generation, and needs no permission", async () => {
  const script = `
    import { trimHeap } from "${
    import.meta.resolve("../../../lib/cli/heap_trim.ts")
  }";
    const recent = [];
    for (let i = 0; Deno.memoryUsage().heapTotal < 40 * ${mib}; i++) {
      for (let at = 0; at < 20_000; at++) recent[at] = { i, at };
    }
    trimHeap();
    console.log(String(Deno.memoryUsage().heapTotal));`;
  const { stdout } = await new Deno.Command(Deno.execPath(), {
    args: ["run", `data:text/javascript,${encodeURIComponent(script)}`],
  }).output();
  const leftMib = Number(new TextDecoder().decode(stdout)) / mib;
  assert(leftMib > 0 && leftMib < 16, `${leftMib} MiB`);
});

Deno.test("nextTrimRss() follows a dip of the memory only near the limit", () => {
  const marks = { trimmed: 250 * mib, least: 200 * mib };
  assertEquals(nextTrimRss(marks, Infinity, 232 * mib), 262 * mib);
  assertEquals(nextTrimRss(marks, Infinity, 200 * mib), 236 * mib);
  assertEquals(nextTrimRss(marks, 180 * mib, 232 * mib), 212 * mib);
  assertEquals(nextTrimRss(marks, 700 * mib, Infinity), 700 * mib);
});
