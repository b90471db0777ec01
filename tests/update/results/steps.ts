/** The order of a case's commands: its runs, a migration of its source, and each command again. */
import { assert } from "@std/assert";
import type { Case, Sources } from "./cases.ts";
import { migrations } from "./migrations.ts";

export interface Step {
  /** Such as "prices 1", or "prices 1 again". */
  readonly label: string;
  readonly command: string;
  readonly sources: Sources;
}

function firstNight({ name, runs }: Case): Step[] {
  let pipeline: Sources[string] = "";
  return runs.map(({ command, ...sources }, at) => {
    const isRepeat = !command && !sources["p.yaml"];
    pipeline = sources["p.yaml"] ?? pipeline;
    return {
      label: `${name} ${at + 1}`,
      command: command ?? "once p.yaml",
      sources: { ...sources, ...isRepeat && { "p.yaml": adding(pipeline) } },
    };
  });
}

/** Runs with the same words and the same pipeline are one command. */
export function bothNights(given: Case): Step[] {
  const migration = migrations[given.name];
  assert(migration, `The case "${given.name}" needs an entry in migrations.ts`);
  const first = firstNight(given);
  const second = new Map<string, Step>();
  let pipeline: Sources[string] = "";
  for (const { label, command, sources } of first) {
    pipeline = sources["p.yaml"] ?? pipeline;
    second.getOrInsert(`${command} ${pipeline}`, {
      label: `${label} again`,
      command,
      sources: {
        ...second.size === 0 && migration,
        "p.yaml": adding(pipeline),
      },
    });
  }
  return [...first, ...second.values()];
}

/** A sink that gets all input again must say that it adds to its rows. The last release knows that option too. */
function adding(pipeline: Sources[string]): string {
  return `${pipeline}`.split("\n").map((line) =>
    /id: read\b|replace: true|require_empty/.test(line) ? line : line.replace(
      /connector: \{ (file|sqlite|postgres): \{/,
      "$& require_empty: false,",
    )
  ).join("\n");
}
