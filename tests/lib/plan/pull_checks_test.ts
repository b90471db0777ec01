import { assertMatch } from "@std/assert";
import {
  assertDoes,
  book,
  orders,
  pulled,
} from "../../fixtures/state/checked_plans.ts";
import { linePlan } from "../../fixtures/state/stored_plans.ts";

Deno.test("a pulled sink gets a warning for the options that it ignores", async () => {
  const line = (sink: object) => linePlan("p", [orders, sink]);
  const options = {
    on_error: "dead_letter",
    retry: { max_attempts: 2 },
    on_unavailable: "drop",
  };
  assertMatch(
    line({ ...pulled, ...options }).warnings.join(),
    /ignores "on_error" and "retry.max_attempts" and "on_unavailable"/,
  );
  await assertDoes("nothing", line({ ...book, ...options }));
  await assertDoes("nothing", line(pulled));
  await assertDoes(
    "nothing",
    line({ ...pulled, on_error: "block", on_unavailable: "block" }),
  );
});
