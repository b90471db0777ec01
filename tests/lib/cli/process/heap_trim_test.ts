import { assert, assertEquals } from "@std/assert";
import {
  heapTrimMs,
  needsTrim,
  onceUntrimmedBytes,
  swingAfter,
  untrimmedBytes,
} from "../../../../lib/cli/process/heap_trim.ts";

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
  assertEquals(needs(170, 96, heapTrimMs), false);
  assertEquals(needs(170, 96, 2 * heapTrimMs), true);
  assertEquals(needs(60, 45, heapTrimMs), false);
  assertEquals(needs(900, 600, heapTrimMs), false);
});

Deno.test("trimHeap() shrinks the young generation, and needs no permission", async () => {
  const script = `
    import { trimHeap } from "${
      import.meta.resolve("../../../../lib/cli/process/heap_trim.ts")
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

Deno.test("swingAfter() gives room only after a trim that has freed little", () => {
  const after = { heapTotal: 30 * mib, external: 30 * mib };
  assert(swingAfter({ ...after, heapTotal: 35 * mib }, after) > 0);
  assertEquals(swingAfter({ ...after, heapTotal: 70 * mib }, after), 0);
  assertEquals(swingAfter({ ...after, external: 70 * mib }, after), 0);
});

Deno.test("untrimmedBytes() lets a run grow only if its memory limit is far away", () => {
  assertEquals(
    [256, 400, 512, Infinity].map((limit) => untrimmedBytes(limit * mib)),
    [0, 0, onceUntrimmedBytes, onceUntrimmedBytes],
  );
});
