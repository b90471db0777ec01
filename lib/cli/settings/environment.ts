/** The environment variables that a process reads, and the detection of mistyped ones. */
import { nearest } from "../../base/nearest.ts";
import { runtimeVariables } from "../../base/permissions.ts";
import { type Setting, variableOf } from "./setting.ts";

/** The variable that names the configuration file. */
export const configVariable = "CONVEYOR_CONFIG";

const prefix = "CONVEYOR_";

/** Names and patterns of all variables that a process with these settings reads. */
export function environmentNames(settings: readonly Setting[]): string[] {
  const own = settings.map(variableOf)
    .filter((name) => !name.startsWith(prefix));
  return [`${prefix}*`, ...own, "DENO_KV_*", ...runtimeVariables];
}

/**
 * Variables in `set` that are unknown but similar to a known one, each with that one. Other
 * variables may have the same prefix: Kubernetes sets some for a service called conveyor.
 */
export function misspeltVariables(
  settings: readonly Setting[],
  set: readonly string[],
): [name: string, meant: string][] {
  const known = settings.map(variableOf).filter((name) =>
    name.startsWith(prefix)
  ).map((name) => name.slice(prefix.length));
  return set.filter((name) => name.startsWith(prefix)).flatMap((name) => {
    const rest = name.slice(prefix.length);
    if (known.includes(rest) || name === configVariable) return [];
    const meant = nearest(rest, known);
    return meant === undefined ? [] : [[name, prefix + meant]];
  });
}
