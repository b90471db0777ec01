/** Reads flags whose value is a whole number. */
import { invalidArgument } from "../base/errors.ts";
import type { Flags } from "./arguments/flags.ts";

/** Undefined if the flag is not set. */
export function integerFlag(
  flags: Flags,
  name: string,
  min: number,
  max = 2 ** 32 - 1,
): number | undefined {
  const text = flags.text(name);
  if (text === undefined) return undefined;
  const value = Number(text);
  if (/^\d+$/.test(text) && value >= min && value <= max) return value;
  throw invalidArgument(`--${name}`, `must be from ${min} to ${max}`, text);
}
