/**
 * Checks options where they enter the package. Each check returns the value, or throws
 * InvalidArgument with the option, the rule and the value found.
 */
import { invalidArgument } from "./errors.ts";
import { timeoutMsMax } from "./limits.ts";

/** Requires an integer in [min, max]. */
export function integerOption(
  name: string,
  value: number | undefined,
  fallback: number,
  min: number,
  max: number = Number.MAX_SAFE_INTEGER,
): number {
  if (value === undefined) return fallback;
  if (Number.isSafeInteger(value) && isBetween(value, min, max)) return value;
  const rule = `must be an integer from ${min} to ${max}`;
  throw invalidArgument(name, rule, value);
}

/** Requires a finite number in [min, max]. */
export function numberOption(
  name: string,
  value: number | undefined,
  fallback: number,
  min: number,
  max: number,
): number {
  if (value === undefined) return fallback;
  if (isBetween(value, min, max)) return value;
  throw invalidArgument(name, `must be a number from ${min} to ${max}`, value);
}

/** Requires a time in ms that a timer can wait for; at least `min`. */
export function timeOption(
  name: string,
  value: number | undefined,
  fallback: number,
  min = 1,
): number {
  if (value === undefined) return fallback;
  if (isBetween(value, min, timeoutMsMax)) return value;
  const rule = `must be from ${min} to ${timeoutMsMax} ms`;
  throw invalidArgument(name, rule, value);
}

function isBetween(value: unknown, min: number, max: number): boolean {
  return typeof value === "number" && value >= min && value <= max;
}

/** Requires a non-empty string. */
export function requiredString(name: string, value: unknown): string {
  if (typeof value !== "string" || value.length === 0) {
    throw invalidArgument(name, "must be a non-empty string", value);
  }
  return value;
}

/** Requires an object, such as options or a message. */
export function requiredObject<T extends object>(name: string, value: T): T {
  if (typeof value === "object" && value !== null) return value;
  throw invalidArgument(name, "must be an object", value);
}

export function requiredFunction<T>(name: string, value: T): T {
  if (typeof value === "function") return value;
  throw invalidArgument(name, "must be a function", value);
}

/** Requires that the properties `names` of `object` are functions, if they exist. */
export function optionalFunctions<T extends object>(
  field: string,
  object: T,
  ...names: (keyof T & string)[]
): void {
  for (const name of names) {
    if (object[name] === undefined) continue;
    requiredFunction(`${field}.${name}`, object[name]);
  }
}

export function booleanOption(
  name: string,
  value: boolean | undefined,
  fallback: boolean,
): boolean {
  if (value === undefined) return fallback;
  if (typeof value !== "boolean") {
    throw invalidArgument(name, "must be true or false", value);
  }
  return value;
}
