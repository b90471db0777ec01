import { assertEquals } from "@std/assert";
import { lastingTroubleMs } from "../../../../lib/router/once/limits.ts";
import { Stall } from "../../../../lib/router/once/stall.ts";

const away = { stageId: "out", code: "UNAVAILABLE", message: "away" };
const broken = { stageId: "in", code: "FAILED_PRECONDITION", message: "no" };

Deno.test("Stall counts only the time with trouble, and a retry does not reset it", () => {
  const stall = new Stall(5_000);
  assertEquals(stall.observe(3_000, 0, [away]), undefined);
  assertEquals(stall.observe(60_000, 0, []), undefined);
  assertEquals(stall.observe(3_000, 0, [away]), away);
});

Deno.test("Stall starts again after progress", () => {
  const stall = new Stall(5_000);
  for (const progress of [0, 1, 1, 2, 2]) {
    assertEquals(stall.observe(4_000, progress, [away]), undefined);
  }
});

Deno.test("Stall does not wait long for a stage that needs a repair", () => {
  const stall = new Stall(60_000);
  assertEquals(stall.observe(lastingTroubleMs, 0, [away, broken]), broken);
});

Deno.test("Stall knows an obstacle by its data, and not by the words of a server", () => {
  const quoted = { ...away, message: "there is a gap" };
  const missing = { ...away, problem: { kind: "gap" } } as const;
  const observe = (trouble: typeof away) =>
    new Stall(60_000).observe(lastingTroubleMs, 0, [trouble]);
  assertEquals(observe(quoted), undefined);
  assertEquals(observe(missing), missing);
});

Deno.test("Stall lets the call of a slow service end after a failure", () => {
  const stall = new Stall(1_000);
  assertEquals(stall.observe(6_000, 0, [away], 5_000), undefined);
  assertEquals(stall.observe(6_000, 0, [away], 5_000), away);
});
