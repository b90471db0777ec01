/**
 * Finds the servers that a test file needs. Tests reach a server through a module of
 * `tests/fixtures/servers/`, and that module names its script: "run .ci/servers/redis". So the
 * imports of a file say what it needs, and a test checks the list of jobs against them.
 */
import { existsSync } from "node:fs";
import { dirname, join } from "node:path/posix";

/** The names of the scripts of `.ci/servers` that these files need, in alphabetical order. */
export function neededServers(...files: readonly string[]): string[] {
  const reached = new Set(files);
  for (const file of reached) {
    for (const imported of moduleAt(file).imports) reached.add(imported);
  }
  const scripts = [...reached].flatMap((file) => moduleAt(file).scripts);
  return [...new Set(scripts)].sort();
}

interface Module {
  /** The files below `tests/` from which it imports values. */
  readonly imports: readonly string[];
  readonly scripts: readonly string[];
}

const modules = new Map<string, Module>();

function moduleAt(file: string): Module {
  return modules.getOrInsertComputed(file, () => {
    const text = Deno.readTextFileSync(file);
    const found = (pattern: RegExp): string[] =>
      Array.from(text.matchAll(pattern), ([, name]) => name!);
    return {
      imports: found(/^import (?!type )[^;"]*"(\.[^"]+)"/gm)
        .map((path) => join(dirname(file), path))
        // A test can have the text of a program with imports of its own.
        .filter((path) => path.startsWith("tests/") && existsSync(path)),
      scripts: file.startsWith("tests/fixtures/servers/")
        ? found(/run \.ci\/servers\/(\w+)/g)
        : [],
    };
  });
}
