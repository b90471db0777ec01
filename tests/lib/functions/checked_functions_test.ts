import { assertEquals, assertStrictEquals } from "@std/assert";
import { CheckedFunctions } from "../../../lib/functions/checked_functions.ts";
import type { HostedFunction } from "../../../lib/functions/hosted_function.ts";

const settings = {
  kind: "function",
  code: "new",
  timeoutMs: 1000,
  memoryMib: 64,
} as const;

function functionNamed(name: string, closed: string[]): HostedFunction {
  const close = () => Promise.resolve(void closed.push(name));
  return { close } as unknown as HostedFunction;
}

Deno.test("CheckedFunctions gives a function to one version of its stage, one time", async () => {
  const checked = new CheckedFunctions(), kept = functionNamed("kept", []);
  await checked.keep("p/f", settings, kept);
  assertEquals(checked.take("p/f", { ...settings, code: "old" }), undefined);
  assertEquals(checked.take("p/g", settings), undefined);
  assertStrictEquals(checked.take("p/f", { ...settings }), kept);
  assertEquals(checked.take("p/f", settings), undefined);
});

Deno.test("CheckedFunctions closes each function that nobody takes", async () => {
  const checked = new CheckedFunctions(), closed: string[] = [];
  await checked.keep("p/f", settings, functionNamed("unused", closed));
  await checked.keep("p/f", settings, functionNamed("repeated", closed));
  await checked.keep("p/g", settings, functionNamed("taken", closed));
  checked.take("p/g", settings);
  await checked.close();
  await checked.keep("p/h", settings, functionNamed("late", closed));
  assertEquals(closed, ["repeated", "unused", "late"]);
});
