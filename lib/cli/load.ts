/**
 * Loads a part of a command. Before a program starts, Deno reads all that it finds behind a literal
 * `import()`: for all commands, that is 1,000 files and 0.2 s. It does not follow this function.
 */
import { lateImport } from "../base/late_import.ts";
import type { parts } from "./parts.ts";

export type PartName = keyof typeof parts;
export type Part<Name extends PartName> = Awaited<
  ReturnType<typeof parts[Name]>
>;

export function load<Name extends PartName>(name: Name): Promise<Part<Name>> {
  return lateImport(name, import.meta.url);
}
