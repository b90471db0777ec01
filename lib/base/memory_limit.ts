/** Reads the memory limit of this process, with the permissions that it has. */
import { readFileSync } from "node:fs";
import process from "node:process";
import { invalidArgument } from "./errors.ts";
import {
  asLimit,
  boundsWithin,
  groupLimit,
  type MemoryBounds,
} from "./memory_bounds.ts";
import { permittedVariable, processPermits } from "./permissions.ts";

export const memoryLimitVariable = "CONVEYOR_MEMORY_LIMIT_BYTES";

let bounds: MemoryBounds | undefined;

/** Without a limit, each bound is Infinity. Throws InvalidArgument if the variable is no number. */
export function memoryBounds(): MemoryBounds {
  return bounds ??= boundsWithin(statedLimit() ?? foundLimit());
}

function statedLimit(): number | undefined {
  const text = permittedVariable(memoryLimitVariable);
  if (!text) return undefined;
  if (/^\d+$/.test(text)) return asLimit(text);
  const rule = "must be a number of bytes, or 0 for no limit";
  throw invalidArgument(memoryLimitVariable, rule, text);
}

/** Deno opens the files of control groups only with `--allow-all`. With `--allow-sys`, it names the own group's limit. */
function foundLimit(): number {
  const mayAsk = processPermits.query({
    name: "sys",
    kind: "systemMemoryInfo",
  });
  const own = asLimit(mayAsk ? process.constrainedMemory() : undefined);
  return Math.min(own, groupLimit(permittedText));
}

/** Undefined if the file does not exist or is not permitted. Never asks for permission at the terminal. */
export function permittedText(path: string): string | undefined {
  if (!processPermits.query({ name: "read", path })) return undefined;
  try {
    return readFileSync(path, "utf8");
  } catch {
    return undefined;
  }
}
