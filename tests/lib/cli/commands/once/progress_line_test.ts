import { assertEquals } from "@std/assert";
import { ProgressLine } from "../../../../../lib/cli/commands/once/progress_line.ts";

/** The log of 100 s of a run that has read 1,000 records at once. */
function logOf(
  settledAt: (second: number) => number,
  total?: number,
): string[] {
  const lines: string[] = [];
  const line = new ProgressLine(false, (text) => lines.push(text));
  const counts = { read: 1_000, written: 0, filtered: 0, refused: 0 };
  for (let second = 0; second < 100; second++) {
    line.show({ counts, settled: settledAt(second), total }, second * 1_000);
  }
  return lines;
}

Deno.test("ProgressLine takes the time left from settled records, also in rare batches", () => {
  assertEquals(logOf((second) => 40 * Math.floor(second / 8), 1_000), [
    "Progress: 4 %, 40 done",
    "Progress: 12 %, 120 done, 5.0 a second, 3 min left",
    "Progress: 32 %, 320 done, 5.0 a second, 2 min left",
  ]);
});

Deno.test("ProgressLine promises no time without a size, at a standstill, or at a changing pace", () => {
  assertEquals(logOf((second) => second)[0], "Progress: 10 done, 1.0 a second");
  assertEquals(
    logOf((second) => Math.min(second, 20), 1_000)[1],
    "Progress: 2 %, 20 done",
  );
  assertEquals(
    logOf((second) => 2 ** second, 10_000)[0],
    "Progress: 10 %, 1,024 done, 198 a second",
  );
});
