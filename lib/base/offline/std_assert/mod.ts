/**
 * Stands in for `jsr:@std/assert` 1.0 on machines that cannot reach jsr.io. It has the functions that
 * the tests of this project use. If versions of the original differ, it accepts what all accept.
 */
import { AssertionError, failWith } from "./assertion_error.ts";
import { show } from "./difference.ts";

export { AssertionError };
export {
  assertEquals,
  assertNotEquals,
  assertStrictEquals,
} from "./equality.ts";
export { assertObjectMatch } from "./object_match.ts";
export { assertRejects, assertThrows } from "./throws.ts";

/** Values that are compared as falsy. */
export type Falsy = false | 0 | 0n | "" | null | undefined;

// deno-lint-ignore no-explicit-any -- as in the original: any constructor, whatever it takes
export type AnyConstructor = abstract new (...args: any[]) => any;

/** `expr` is truthy. */
export function assert(expr: unknown, msg = ""): asserts expr {
  if (!expr) throw new AssertionError(msg);
}

/** `expr` is falsy. */
export function assertFalse(expr: unknown, msg = ""): asserts expr is Falsy {
  if (expr) throw new AssertionError(msg);
}

/** An instance of `expectedType`. */
export function assertInstanceOf<T extends AnyConstructor>(
  actual: unknown,
  expectedType: T,
  msg = "",
): asserts actual is InstanceType<T> {
  if (actual instanceof expectedType) return;
  const expected = expectedType.name;
  const found = classOf(actual);
  const but = found === undefined
    ? " but was not an instanced object"
    // Of another class of that name: to repeat the name would not help.
    : found === expected
    ? ""
    : ` but was "${found}"`;
  failWith(
    `Expected object to be an instance of "${expected}"${but}.`,
    msg,
  );
}

/** The name of the class of an object, of the type of anything else; none for a function. */
function classOf(value: unknown): string | undefined {
  if (value === null) return "null";
  if (typeof value === "function") return undefined;
  if (typeof value !== "object") return typeof value;
  return value.constructor?.name ?? "Object";
}

/** Matches `expected`. */
export function assertMatch(
  actual: string,
  expected: RegExp,
  msg?: string,
): void {
  if (expected.test(actual)) return;
  failWith(`Expected actual: "${actual}" to match: "${expected}".`, msg);
}

/** Contains `expected`. */
export function assertStringIncludes(
  actual: string,
  expected: string,
  msg?: string,
): void {
  if (actual.includes(expected)) return;
  failWith(`Expected actual: "${actual}" to contain: "${expected}".`, msg);
}

/** Greater. */
export function assertGreater<T>(actual: T, expected: T, msg?: string): void {
  if (actual > expected) return;
  failWith(`Expect ${show(actual)} > ${show(expected)}`, msg);
}

/** Less. */
export function assertLess<T>(actual: T, expected: T, msg?: string): void {
  if (actual < expected) return;
  failWith(`Expect ${show(actual)} < ${show(expected)}`, msg);
}

/** Less or equal. */
export function assertLessOrEqual<T>(
  actual: T,
  expected: T,
  msg?: string,
): void {
  if (actual <= expected) return;
  failWith(`Expect ${show(actual)} <= ${show(expected)}`, msg);
}

/** Fails. */
export function fail(msg?: string): never {
  failWith("Failed assertion.", msg);
}
