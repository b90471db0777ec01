import { assertEquals } from "@std/assert";
import { covers } from "../../../../../lib/pipelines/plan/edits/inputs.ts";

Deno.test("covers() knows patterns and folders", () => {
  const patterns = ["/in", "/i", "/in/*.csv", "/in/**/a.csv", "/in/*.log"];
  assertEquals(
    patterns.filter((each) => covers([each], "/in/a.csv")),
    ["/in", "/in/*.csv", "/in/**/a.csv"],
  );
});
