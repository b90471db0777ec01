/** The update from release 25c9b68: options that it lacks work afterwards. */
import { assertEquals, assertMatch } from "@std/assert";
import type { Update, UpdateChecks } from "./update_checks.ts";

export function plainChecks(update: Update): UpdateChecks {
  return {
    stepNumbers: 5_000,
    atEnd: (sent) => useNewOptions(update, sent),
  };
}

/** Pipelines with options that the release lacks, by their ids. */
function newPipelines(url: string): Record<string, readonly object[]> {
  const source = { url, tables: ["numbers"], existing_rows: true };
  const log = { connector: { log: { level: "debug" } } };
  const generate = { count: 1 };
  return {
    mirror: [
      { connector: { postgres: source } },
      {
        connector: { postgres: { url, mirror: true, table: "copy.{{table}}" } },
      },
    ],
    rows: [{
      connector: { postgres: { ...source, exclude_columns: ["numbers.note"] } },
    }, log],
    gaps: [{ connector: { generate: { ...generate, on_gap: "stop" } } }, log],
    keys: [{ connector: { generate } }, { ...log, own_keys: true }],
  };
}

async function useNewOptions(
  { routers, database: { url }, applyLine }: Update,
  sent: number,
): Promise<void> {
  for (const [id, line] of Object.entries(newPipelines(url))) {
    await applyLine(id, line);
  }
  const { code, stdout, stderr } = await routers.ctl("verify", "mirror");
  assertEquals(code, 0, stderr);
  assertMatch(stdout, new RegExp(`public.numbers +${sent} `));
}
