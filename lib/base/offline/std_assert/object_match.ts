/**
 * Compares a part of an object. Both sides are reduced to what the expected one has, and are then
 * compared in depth.
 */
import { assertEquals } from "./equality.ts";

/** `actual` has at least the properties of `expected`, in depth. */
export function assertObjectMatch(
  // deno-lint-ignore no-explicit-any -- as in the original: objects of any shape
  actual: Record<PropertyKey, any>,
  expected: Record<PropertyKey, unknown>,
  msg?: string,
): void {
  assertEquals(partOf(actual, expected), partOf(expected, expected), msg);
}

/** The elements and properties of `actual` that `expected` has, too. */
function partOf(actual: unknown, expected: unknown): unknown {
  if (Array.isArray(actual) && Array.isArray(expected)) {
    return actual.slice(0, expected.length)
      .map((element, at) => partOf(element, expected[at]));
  }
  if (!hasParts(actual) || !hasParts(expected)) return actual;
  return Object.fromEntries(
    Reflect.ownKeys(expected).filter((key) => Object.hasOwn(actual, key))
      .map((key) => [
        key,
        partOf(Reflect.get(actual, key), Reflect.get(expected, key)),
      ]),
  );
}

/** False for bytes, dates and collections, which are compared as a whole. */
function hasParts(value: unknown): value is object {
  return typeof value === "object" && value !== null &&
    !(Symbol.iterator in value || value instanceof Date);
}
