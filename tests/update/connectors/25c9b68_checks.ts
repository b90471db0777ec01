/** The update from release 25c9b68: new options are refused until the last router is updated, and work then. */
import { assertEquals, assertMatch, assertRejects } from "@std/assert";
import type { Update, UpdateChecks } from "./update_checks.ts";

export function plainChecks(update: Update): UpdateChecks {
  return {
    stepNumbers: 5_000,
    beforeLast: () => assertNewOptionsRefused(update),
    atEnd: (sent) => useNewOptions(update, sent),
  };
}

/** Pipelines that the release would misread, by their ids. */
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

/** The last router still runs the release. A refusal must leave no slot behind. */
async function assertNewOptionsRefused(
  { routers, database: { sql, url }, applyLine }: Update,
): Promise<void> {
  const [updated, , old] = routers.urls;
  const refusal = async (id: string, router: string): Promise<string> =>
    (await assertRejects(
      () => applyLine(id, newPipelines(url)[id]!, undefined, [router]),
      Error,
    )).message;
  for (const id of Object.keys(newPipelines(url))) {
    assertMatch(await refusal(id, updated!), /node 3 must be updated/i);
  }
  assertMatch(await refusal("mirror", old!), /existing_rows is not an option/);
  assertEquals((await sql`select from pg_replication_slots`).length, 1);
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
