import { assertEquals, assertStringIncludes } from "@std/assert";
import { serverV8Flag, v8FlagsFor } from "../../../lib/cli/v8_flags.ts";

Deno.test("v8FlagsFor() limits the young generation of a server, unless the user has set its size", () => {
  const limited = [`--v8-flags=${serverV8Flag}`];
  assertEquals(v8FlagsFor("serve"), limited);
  assertEquals(v8FlagsFor("sidecar", "--heap-growing-percent=50"), limited);
  assertEquals(v8FlagsFor("serve", "--max_semi_space_size=32"), []);
  assertEquals(v8FlagsFor("copy"), ["--v8-flags=--no-lazy"]);
});

Deno.test("the image, the unit of systemd and the manual have the flag of a server", () => {
  const files = [
    "deploy/Dockerfile",
    "deploy/conveyor.service",
    "reference/performance.md",
  ];
  for (const file of files) {
    assertStringIncludes(
      Deno.readTextFileSync(new URL(`../../../docs/${file}`, import.meta.url)),
      `DENO_V8_FLAGS=${serverV8Flag}`,
    );
  }
});
