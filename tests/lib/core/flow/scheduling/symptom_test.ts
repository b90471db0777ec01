import { assertEquals } from "@std/assert";
import { symptomOf } from "../../../../../lib/core/flow/scheduling/symptom.ts";
import { Code, ConveyorError } from "../../../../../lib/base/errors.ts";
import { blame } from "../../../../../lib/base/blame.ts";

function after(endMs: number, code: Code): string | undefined {
  const counts = { records: 8, calls: 1, load: 8, passes: 0 };
  const call = { ...counts, startMs: 0, endMs };
  return symptomOf(
    new ConveyorError(code, "no"),
    blame({ code }),
    call,
    30_000,
    1_000,
  );
}

Deno.test("The code and the time of a failure tell a timeout, a cut and a quota apart", () => {
  assertEquals(after(30_000, Code.DeadlineExceeded), "timeout");
  assertEquals(after(5_000, Code.Unavailable), "cut");
  assertEquals(after(900, Code.Unavailable), "busy");
  assertEquals(after(5_000, Code.ResourceExhausted), "busy");
  assertEquals(after(5_000, Code.Internal), undefined);
});
