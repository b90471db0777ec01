import { assert, assertEquals } from "@std/assert";
import {
  NumberStarts,
  pulledNumbersMs,
} from "../../../../lib/core/pull/number_starts.ts";
import { inMemoryDirectory } from "../../../fixtures/process/memory_directory.ts";

const nowMs = 1_790_000_000_000;

Deno.test("NumberStarts.next() returns the time, and still rises when the clock is set back", async () => {
  await inMemoryDirectory(async (directory) => {
    const first = await NumberStarts.open(directory);
    assertEquals(first.next("a/out", nowMs), nowMs);
    assertEquals(first.next("b/out", nowMs - 1), nowMs);
    const again = first.next("a/out", nowMs - 5_000);
    assert(again > nowMs);
    // The process has used many numbers since then.
    first.reserve(again + 90_000);
    const second = await NumberStarts.open(directory);
    const restarted = second.next("a/out", nowMs - 31 * 24 * 60 * 60_000);
    assert(restarted > again + 90_000, `${restarted}`);
    const third = await NumberStarts.open(directory);
    assert(third.next("a/out", 0) > restarted);
    // With a correct clock a restart changes nothing.
    const laterMs = nowMs + 24 * 60 * 60_000;
    const fourth = await NumberStarts.open(directory);
    assertEquals(fourth.next("a/out", laterMs), laterMs);
  });
});

Deno.test("NumberStarts continues from the current time if its file is damaged", async () => {
  await inMemoryDirectory(async (directory) => {
    for (const text of ["", "x", "-1\n", "99999999999999999999\n"]) {
      await Deno.writeTextFile(`${directory}/numbered`, text);
      const starts = await NumberStarts.open(directory);
      assertEquals(starts.next("a/out", nowMs), nowMs);
      assertEquals(
        await Deno.readTextFile(`${directory}/numbered`),
        `${nowMs + pulledNumbersMs}\n`,
      );
    }
  });
});
