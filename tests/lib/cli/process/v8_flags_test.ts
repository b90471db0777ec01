import { assertEquals, assertStringIncludes } from "@std/assert";
import { v8Arguments, v8Flags } from "../../../../lib/cli/process/v8_flags.ts";

Deno.test("v8Arguments() gives each flag that the user has not replaced", () => {
  const young = "--max-semi-space-size=8";
  const marking = "--no-incremental-marking-task";
  const threads = "--concurrent-turbofan-max-threads=1";
  const all = [`--v8-flags=${young},${marking},${threads}`];
  assertEquals(v8Arguments(), all);
  assertEquals(v8Arguments("--heap-growing-percent=50"), all);
  for (const own of ["--max_semi_space_size=32", "--max-heap-size=512"]) {
    assertEquals(v8Arguments(own), [
      `--v8-flags=${marking},${threads}`,
    ]);
  }
  assertEquals(v8Arguments("--incremental-marking-task"), [
    `--v8-flags=${young},${threads}`,
  ]);
  assertEquals(v8Arguments("--concurrent-turbofan-max-threads=4"), [
    `--v8-flags=${young},${marking}`,
  ]);
  assertEquals(v8Arguments(v8Flags()), []);
});

Deno.test("the image, the unit of systemd and the manual have the same flags", () => {
  const files = [
    "deploy/Dockerfile",
    "deploy/conveyor.service",
    "reference/performance.md",
  ];
  for (const file of files) {
    assertStringIncludes(
      Deno.readTextFileSync(
        new URL(`../../../../docs/${file}`, import.meta.url),
      ),
      `DENO_V8_FLAGS=${v8Flags()}`,
    );
  }
});
