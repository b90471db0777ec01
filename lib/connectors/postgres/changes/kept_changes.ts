/** The steps around `apply` after which the server keeps the changes of a source's tables. */
import { systemClock } from "../../../base/clock.ts";
import { pause } from "../../../base/pause.ts";
import type { StageName } from "../../shared/contract/contract.ts";
import { identifier } from "../../shared/sql/clauses.ts";
import { type Sql, textParameter, withDatabase } from "../database.ts";
import { slotOf, type SourceOptions } from "../definition.ts";
import { lockTimeoutSql, planPublication } from "./publication.ts";
import { inspect } from "./slot.ts";

/** Pause between two looks of `apply` for the slot of a new source. */
const postgresKeptLookMs = 50;

/** Only waits: the running source creates the slot, on whichever router it runs. */
export function awaitKept(
  options: SourceOptions,
  stage: StageName,
  waitMs: number,
): Promise<string | undefined> {
  const endMs = systemClock.monotonicMs() + waitMs;
  return withDatabase(options, async (sql) => {
    for (;; await pause(postgresKeptLookMs)) {
      const warning = await notKept(sql, options, slotOf(options, stage));
      if (!warning || systemClock.monotonicMs() >= endMs) return warning;
    }
  });
}

/**
 * Publishes the tables that an update adds to `tables`. The running source could not tell them from
 * tables that a migration has replaced, and would report a gap.
 */
export async function publishNewTables(
  options: SourceOptions,
  stage: StageName,
  before: SourceOptions,
): Promise<void> {
  const name = slotOf(options, stage);
  if (!options.tables || !before.tables || slotOf(before, stage) !== name) {
    return;
  }
  await withDatabase(options, async (sql) => {
    const { slot, plan } = await inspect(sql, options, stage);
    if (!slot) return;
    const { added: missed } = await planPublication(sql, before, name, true);
    const tables = plan.added.filter((table) => !missed.includes(table));
    if (tables.length === 0) return;
    await sql.unsafe(`${lockTimeoutSql};
      alter publication ${identifier(name)} add table only ${
        tables.join(", only ")
      }`);
  });
}

async function notKept(
  sql: Sql,
  options: SourceOptions,
  slot: string,
): Promise<string | undefined> {
  const [server] = await sql<{ hasSlot: boolean; writers: number[] }[]>`
    select exists(
        select from pg_replication_slots
        where slot_name = ${
          textParameter(sql, slot)
        } and confirmed_flush_lsn is not null
      ) as "hasSlot",
      to_json(array(
        select pid from pg_stat_activity where backend_xid is not null
        order by age(backend_xid) desc limit 3
      )) as writers`;
  const { hasSlot, writers } = server!;
  if (!hasSlot) {
    const wait = writers.length === 0
      ? ""
      : `, after the open transactions have ended (PID ${writers.join(", ")})`;
    return `Changes are not kept yet. The source creates replication slot "${slot}" when it runs${wait}. ` +
      'Then the router logs "Replication slot created"';
  }
  if (!options.tables) return undefined;
  const { added } = await planPublication(sql, options, slot, true);
  return added.length === 0
    ? undefined
    : `Changes of ${added.join(", ")} are not kept yet. ` +
      `They are kept when the source runs and has added the tables to publication "${slot}"`;
}
