import { assertEquals } from "@std/assert";
import type { System } from "../../../../../lib/base/systems.ts";
import { fixedFolder } from "../../../../../lib/connectors/file/definition.ts";
import {
  filesBelow,
  isPathPattern,
} from "../../../../../lib/connectors/file/path_pattern.ts";
import { pathOption } from "../../../../../lib/connectors/shared/files/path_option.ts";
import { text } from "../../../../../lib/connectors/shared/contract/option.ts";
import { Faults } from "../../../../../lib/core/topology/faults.ts";

/** Undefined if the rule refuses the path. */
function read(path: string, system: System = "windows"): string {
  return pathOption(text("must be a pattern", isPathPattern), system)
    .read(path, "path", new Faults());
}

Deno.test("a path of Windows reaches its rule and its driver with slashes", () => {
  assertEquals(read("\\\\nas\\logs\\**\\*.log"), "//nas/logs/**/*.log");
  assertEquals(filesBelow(read("C:\\in\\")), "C:/in/**/*");
  assertEquals(read("in\\*\\..\\a.csv"), undefined);
  const sink = { folder: read("C:\\out\\{{json.day}}") };
  assertEquals(
    fixedFolder(sink as Parameters<typeof fixedFolder>[0]),
    "C:/out/",
  );
});

Deno.test("a URL keeps its backslash, and so does a name on other systems", () => {
  assertEquals(read("https://host/a?b=\\"), "https://host/a?b=\\");
  assertEquals(read("a\\b.csv", "unix"), "a\\b.csv");
});
