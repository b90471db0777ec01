/**
 * The module that `deno test` runs for a job. It loads the files that the variable `TEST_FILES` lists,
 * one a line. Deno takes their tests for tests of this module, so each name gets its file in front. Each
 * test also gets a `timeout`, so that a hanging test fails with its name.
 */
import { pathToFileURL } from "node:url";
import { slowdownOf, thisMachine } from "./lanes.ts";
import { jobSecondsMax } from "./limits.ts";

/** Shorter than the limit of its job. */
const testLimitMs = Math.round(jobSecondsMax * 900 * slowdownOf(thisMachine()));

const register = Deno.test;

/** Converts each form of the arguments of `Deno.test` into one definition. */
function definitionOf(args: readonly unknown[]): Deno.TestDefinition {
  const fn = args.find((arg) => typeof arg === "function");
  const name = args.find((arg) => typeof arg === "string") ?? fn?.name;
  const options = args.find((arg) => typeof arg === "object");
  return {
    timeout: testLimitMs,
    ...name === undefined ? {} : { name },
    ...fn === undefined ? {} : { fn },
    ...options ?? {},
  } as Deno.TestDefinition;
}

for (const file of Deno.env.get("TEST_FILES")!.split("\n")) {
  const test = (...args: readonly unknown[]): void => {
    const definition = definitionOf(args);
    register({ ...definition, name: `${file}: ${definition.name}` });
  };
  // The type says that this property is read-only, but it is not.
  Object.assign(Deno, { test: Object.assign(test, register) });
  await import(pathToFileURL(file).href);
}
