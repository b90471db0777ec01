/** What a `file` source reads, for the review of an edit. */
import { resolve } from "node:path";
import type { Input } from "../shared/contract/input.ts";

interface PathOptions {
  readonly path: string;
  readonly exclude: readonly string[] | undefined;
  readonly start: string;
  readonly tables: unknown;
}

/** Undefined for a set of tables, which each run reads whole. The cursor follows a file under any pattern. */
export function pathInput(
  { path, exclude = [], start, tables }: PathOptions,
): Input | undefined {
  return tables ? undefined : {
    servers: [],
    kind: "path",
    names: [resolve(path)],
    excluded: exclude,
    start: { start },
    startsAtEnd: start === "end",
  };
}
