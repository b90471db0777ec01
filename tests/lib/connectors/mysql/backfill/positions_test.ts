import { assert, assertEquals } from "@std/assert";
import { StepPositions } from "../../../../../lib/connectors/mysql/backfill/positions.ts";
import {
  positionText,
  versionOf,
} from "../../../../../lib/core/records/table_change.ts";
import { firstState } from "../../../../../lib/connectors/shared/mirror/backfill/progress.ts";
import { atTime } from "../../../../fixtures/time/at_time.ts";

const nowMs = Date.UTC(2027, 0);

/** Stored notes with a plain count: three steps behind transaction 5. */
const stored = () => new Map([["last-step", '["first",5120,3]']]);

/** The first step of a new read behind transaction 5. */
async function step(
  notes: Map<string, string>,
  atMs: number,
  rises = true,
): Promise<string> {
  const state = firstState("first");
  const positions = new StepPositions({
    memory: {
      load: (name) => Promise.resolve(notes.get(name)),
      save: (name, text) => Promise.resolve(void notes.set(name, text)),
    },
  });
  await positions.load(state);
  return await atTime(atMs, () => positions.next(state, 5, rises));
}

Deno.test("a step after a restore is above the forgotten steps", async () => {
  const notes = stored();
  await step(notes, nowMs);
  assert(await step(notes, nowMs) < await step(stored(), nowMs + 1_000));
});

Deno.test("steps rise from a stored plain count, and stay below the next transaction with any clock", async () => {
  const notes = stored(), all = [positionText(5_152n, 3)];
  const border = 500 * (2 ** 32 - 2 ** 15);
  for (const ms of [0, nowMs, nowMs, 0, border - 1, border, 2 ** 50, 2 ** 50]) {
    all.push(await step(notes, ms));
  }
  all.push(positionText(6_144n, 0));
  all.slice(1).forEach((position, n) => {
    assert(all[n]! < position, position);
    assert(versionOf(all[n]!) <= versionOf(position), position);
  });
});

Deno.test("a step that does not rise keeps the position of a stored plain count", async () => {
  assertEquals(await step(stored(), nowMs, false), positionText(5_152n, 3));
});
