/** A release does not change, so later runs reuse its results. They are kept beside its source. */
import { hash } from "node:crypto";
import { dirname } from "node:path";
import { filesAt, readSource } from "../../../lib/pack/package_files.ts";
import type { PostgresServer } from "../../fixtures/servers/postgres.ts";
import { builtOnce } from "../../fixtures/process/built_once.ts";
import { packageOf } from "../../fixtures/releases/released_source.ts";
import type { Results } from "./differences.ts";
import { resultsOf } from "./results.ts";
import type { Step } from "./steps.ts";

/** This version's code runs the cases and reads the targets, so a change of it can change the text of a result. */
const readers = [
  "tests/update/results",
  "lib/connectors/shared/formats",
  "lib/connectors/shared/column_types",
]
  .flatMap((folder) => filesAt(folder))
  .filter((path) => !path.endsWith("/allowed.ts")).sort();

export async function keptResultsOf(
  release: string,
  cases: readonly (readonly Step[])[],
  server: PostgresServer,
): Promise<Results> {
  const home = await packageOf(release);
  const digest = hash(
    "sha1",
    JSON.stringify([
      release,
      cases,
      await server.sql`select version()`,
      Deno.version.deno,
      readers.map(readSource),
    ]),
  );
  const folder = await builtOnce(
    `${dirname(home)}/results/${digest}`,
    async (to) => {
      const results = [...await resultsOf(home, cases, server)];
      await Deno.writeTextFile(`${to}/results.json`, JSON.stringify(results));
    },
  );
  return new Map(JSON.parse(await Deno.readTextFile(`${folder}/results.json`)));
}
