import { assertEquals } from "@std/assert";
import { configureLog } from "../../../lib/base/log.ts";
import { recordWarningsMax } from "../../../lib/base/limits.ts";

Deno.test("warnOnce() logs each warning once, and a limited number of them", async () => {
  // The test uses up the limit, so it takes its own instance of the module.
  const url = import.meta.resolve("../../../lib/data/record_warnings.ts");
  const { warnOnce } = await import(`${url}?own`);
  const lines: string[] = [];
  using stack = new DisposableStack();
  configureLog({ level: "WARN", write: (line) => void lines.push(line) });
  stack.defer(configureLog);
  for (const warning of ["a", "b", "a"]) warnOnce(warning);
  assertEquals(lines.length, 2);
  for (let n = 0; n < 2 * recordWarningsMax; n++) warnOnce(`field ${n}`);
  assertEquals(lines.length, recordWarningsMax);
});
