import { assertEquals } from "@std/assert";
import {
  isProgressOf,
  progressName,
} from "../../../../../lib/core/flow/admission/progress_name.ts";

Deno.test("progressName() is the source id, with the pipeline if there is one", () => {
  assertEquals(progressName("orders", ""), "orders");
  assertEquals(progressName("orders", "audit"), "orders (pipeline audit)");
});

Deno.test("isProgressOf() is true for the progress of all pipelines and of this one", () => {
  const names = ["orders", "orders (pipeline audit)", "orders (pipeline b)"];
  assertEquals(
    names.map((name) => isProgressOf(name, "orders", "audit")),
    [true, true, false],
  );
});
