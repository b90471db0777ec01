import { assertEquals } from "@std/assert";
import { canExist, type System } from "../../../../lib/base/systems.ts";
import {
  PathPattern,
  pathTest,
} from "../../../../lib/connectors/file/path_pattern.ts";

const systems: readonly System[] = ["unix", "macos", "windows"];

Deno.test("a pattern treats capitals as its system does", () => {
  const where = (path: string, test: (pattern: PathPattern) => boolean) =>
    systems.filter((system) =>
      test(new PathPattern({ path, exclude: ["old"] }, undefined, system))
    );
  const both: System[] = ["macos", "windows"];
  assertEquals(where("b.csv", (it) => it.matchesFile("B.CSV")), both);
  assertEquals(where("*.csv", (it) => it.matchesFile("B.CSV")), ["windows"]);
  assertEquals(where("*", (it) => it.excludes("OLD", true)), both);
  assertEquals(
    where("a*/*", (it) => it.below(it.first, "A1", false).length > 0),
    ["windows"],
  );
});

Deno.test("the keys of a bucket match exactly on each system", () => {
  assertEquals(["a.csv", "B.CSV"].filter(pathTest("*.csv")), ["a.csv"]);
});

Deno.test("on Windows, a pattern covers a target with other capitals", () => {
  assertEquals(
    systems.filter((it) => pathTest("c:/in/*.csv", it)("C:/in/ALL.CSV")),
    ["windows"],
  );
});

Deno.test("no file of Windows has the name of a pattern", () => {
  assertEquals(systems.filter((it) => !canExist("in/*.csv", it)), ["windows"]);
  assertEquals(systems.filter((it) => !canExist("in/a.csv", it)), []);
});
