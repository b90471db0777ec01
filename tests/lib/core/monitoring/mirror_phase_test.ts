import { assertEquals } from "@std/assert";
import {
  reportState,
  shownPhase,
} from "../../../../lib/core/monitoring/mirror_phase.ts";

Deno.test("only a current report says that a table is copied or followed", () => {
  const phases = ["left out", "queued", "copying", "following"];
  const cases = [
    [{}, phases],
    [{ enabled: false }, ["left out", "queued", "paused", "paused"]],
    [{ isFailing: true }, ["left out", "queued", "unknown", "unknown"]],
    [{ ageMs: 31_000 }, ["left out", "queued", "unknown", "unknown"]],
  ] as const;
  for (const [facts, shown] of cases) {
    const state = reportState({
      enabled: true,
      ageMs: 12_000,
      isFailing: false,
      ...facts,
    });
    assertEquals(phases.map((phase) => shownPhase(phase, state)), shown);
  }
});
