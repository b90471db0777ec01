import { pathToFileURL } from "node:url";
import { assertEquals, assertStringIncludes } from "@std/assert";
import { hasBash } from "../runner/run_job.ts";
import { Copy } from "./copy.ts";
import { checkByTest } from "./test_check.ts";

const program = `const sum = () => 1 + 1;
Deno.test("it's two", () => { if (sum() !== 2) throw new Error("wrong sum"); });
Deno.test("failing", () => { throw new Error("always"); });
Deno.test.ignore("skipped", () => {});`;

Deno.test("checkByTest() counts only a test that fails because of the bug", {
  ignore: !hasBash(),
}, async () => {
  using stack = new DisposableStack();
  const source = Deno.makeTempDirSync(), file = "tests/sum_test.ts";
  stack.defer(() => Deno.removeSync(source, { recursive: true }));
  Deno.mkdirSync(`${source}/tests`);
  Deno.writeTextFileSync(`${source}/${file}`, program);
  using copy = Copy.make(pathToFileURL(`${source}/`));
  const cases = [
    ["it's two", "3", true, "it's two: Error: wrong sum"],
    ["it's two", "2", false, "it passes with the bug"],
    ["it's two", "(", false, "the run breaks"],
    ["it's two", "unknownName", false, "the run breaks"],
    ["failing", "3", false, "it fails without the bug"],
    ["skipped", "3", false, "no test has run"],
  ] as const;
  for (const [filter, to, isCaught, text] of cases) {
    const edits = [{ file, from: "1 + 1", to }];
    const verdict = await checkByTest(copy, {
      name: to,
      job: "sum",
      filter,
      edits,
    });
    assertStringIncludes(verdict.text, text);
    assertEquals(verdict.isCaught, isCaught);
  }
});
