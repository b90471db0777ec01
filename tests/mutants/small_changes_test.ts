import { assertEquals } from "@std/assert";
import { smallChangesIn, withChange } from "./small_changes.ts";
import { subjects } from "./skipping_files.ts";

const source = `// a === b
function f(a) {
  if (!a) return;
  const b = a.x &&
    g(a);
  note(b);
}`;

Deno.test("a small change swaps an operator, or removes a whole statement", () => {
  const changes = smallChangesIn("f.ts", source);
  assertEquals(changes.map(({ line, to }) => `${line}${to}`), [
    "3  if (a) return;",
    "3",
    "4  const b = a.x ||",
    "6",
  ]);
  assertEquals(
    withChange(source, changes[3]),
    source.replace("  note(b);", ""),
  );
});

Deno.test("the files for small changes and their tests exist", () => {
  for (const { files, tests } of subjects) {
    for (const path of [...files, ...tests.flat()]) {
      Deno.statSync(new URL(`../../${path}`, import.meta.url));
    }
  }
});
