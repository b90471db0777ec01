import { assertEquals, assertThrows } from "@std/assert";
import { programsIn } from "../../../../../lib/cli/commands/dev/procfile.ts";

Deno.test("a Procfile has a program on each line, and can have comments", () => {
  const text = "# ours\r\nweb: PORT=1 node a.ts # b\r\n\n  my-2:echo a: b\n";
  assertEquals(
    [...programsIn("Procfile", text)],
    [["web", "PORT=1 node a.ts # b"], ["my-2", "echo a: b"]],
  );
});

Deno.test("a wrong line of a Procfile is refused with its number", () => {
  for (const line of ["node b.ts", "b:", "a: node b.ts"]) {
    assertThrows(
      () => programsIn("Procfile", `a: node a.ts\n${line}`),
      Error,
      "Procfile:2",
    );
  }
});
