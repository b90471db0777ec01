import { assert, assertEquals } from "@std/assert";
import { PassingMap } from "../../../lib/base/passing_map.ts";
import { assertDiesYoung } from "../../fixtures/process/young_garbage.ts";

Deno.test("PassingMap keeps the latest values, in order, until they are deleted", () => {
  const map = new PassingMap<number, string>().set(1, "a").set(2, "b");
  map.set(3, "c").set(1, "d");
  assertEquals(map.values(), ["b", "c", "d"]);
  assert(map.delete(2));
  assert(!map.delete(2));
  assertEquals([map.get(1), map.get(2), map.size], ["d", undefined, 2]);
  assertEquals(map.first, "c");
  map.clear();
  assertEquals([map.first, map.size], [undefined, 0]);
});

/** With a Map, the heap would grow to 60 MB. */
Deno.test("PassingMap frees deleted values, even if it is old", async () => {
  const script = `
    import { PassingMap } from "${
      import.meta.resolve("../../../lib/base/passing_map.ts")
    }";
    const map = new PassingMap();
    let peak = 0;
    for (let i = 0; i < 100_000; i++) {
      map.set(i, new Array(100).fill(i));
      map.delete(i - 64);
      if (i === 1_000) gc();
      if (i % 100 === 0) peak = Math.max(peak, Deno.memoryUsage().heapUsed);
    }
    console.log(peak);`;
  const { stdout } = await new Deno.Command(Deno.execPath(), {
    args: ["eval", "--v8-flags=--expose-gc", script],
  }).output();
  const peakMb = Number(new TextDecoder().decode(stdout)) / 1e6;
  assert(peakMb > 0 && peakMb < 25, `${peakMb} MB`);
});

/** With one Map for all keys, 15 MB would survive. */
Deno.test("PassingMap leaves no old garbage when one key at a time passes", () =>
  assertDiesYoung(`
    import { PassingMap } from "${
      import.meta.resolve("../../../lib/base/passing_map.ts")
    }";
    const map = new PassingMap();
    function repeat() {
      for (let i = 0; i < 1_000; i++) map.set(i, i).delete(i);
    }`));
