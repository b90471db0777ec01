/** Reads a flag that selects something. An empty value, as of an unset variable, must not select everything. */
import { invalidArgument } from "../base/errors.ts";
import type { Flags } from "./arguments/flags.ts";

export function selectingText(flags: Flags, name: string): string | undefined {
  const text = flags.text(name);
  if (text?.trim() !== "") return text;
  throw invalidArgument(`--${name}`, "must not be empty", text);
}
