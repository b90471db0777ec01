import { assertEquals } from "@std/assert";
import {
  mergedRelated,
  problemWithRelated,
  relatedNames,
  relatedStep,
} from "../../../lib/base/related.ts";

Deno.test("problemWithRelated() gives the detail its names, and the advice its command", () => {
  const related = mergedRelated([
    relatedNames("sidecar", ["a"]),
    relatedNames("pipeline", ["x", "y"], "disable"),
    relatedNames("sidecar", ["a", "b"]),
  ]);
  const { detail, advice } = problemWithRelated({
    detail: "down",
    advice: relatedStep("disable"),
    related,
  });
  assertEquals(detail, 'down (sidecar "a", sidecar "b")');
  assertEquals(advice, 'run "conveyor disable x y"');
});
