import { assertEquals, assertRejects } from "@std/assert";
import { PipelineIndex } from "../../../../lib/core/cluster/state/pipeline_index.ts";
import {
  book,
  checked,
  orders,
} from "../../../fixtures/state/checked_plans.ts";
import { linePlan } from "../../../fixtures/state/stored_plans.ts";

Deno.test("a check reads none of the many pipelines that share its source and sink", async () => {
  const line = (id: unknown) => linePlan(`p${id}`, [orders, book]);
  const stored = Array.from({ length: 50 }, (_, at) => line(at));
  const { find } = PipelineIndex.prototype;
  let read = 0;
  PipelineIndex.prototype.find = function (names) {
    const found = find.call(this, names);
    read += found.length;
    return found;
  };
  try {
    const check = () => checked(line("new"), stored);
    await assertRejects(check, Error, "50 other pipelines");
    assertEquals(read, 0);
  } finally {
    PipelineIndex.prototype.find = find;
  }
});
