/** Tells `verify` when the pipeline has settled all that the source had at one moment. */
import { copyBacklog } from "../../shared/mirror/backfill/progress.ts";
import type { Backlog } from "../../shared/contract/inspection.ts";
import { type Sql, textParameter } from "../database.ts";
import { lsnOf } from "../changes/position.ts";
import type { Catalog } from "./catalog.ts";
import { partsOf } from "./copy_start.ts";
import { follow, hasFollowed, stateOf } from "./copy_state.ts";
import { writeMessage } from "./messages.ts";

/** The LSN of a marker, and the transactions that must end. */
type Mark = readonly [lsn: string, writers: readonly string[]];

export async function writeMark(sql: Sql, writers: boolean): Promise<string> {
  // After this commit, a snapshot lists each transaction that began to write before it.
  const [written] = await writeMessage(sql, {
    marker: crypto.randomUUID(),
    isAwaited: true,
  });
  const running = writers
    ? await sql`select pg_snapshot_xip(pg_current_snapshot())::text as id`
    : [];
  return JSON.stringify(
    [written!.lsn, running.map(({ id }) => id)] satisfies Mark,
  );
}

export async function backlogAt(
  sql: Sql,
  catalog: Catalog,
  mark: string,
  cursor: string | undefined,
): Promise<Backlog | undefined> {
  const [lsn, writers]: Mark = JSON.parse(mark);
  const state = stateOf(cursor);
  if (!state || (partsOf(cursor)?.lsn ?? 0n) < lsnOf(lsn)) {
    const waitsFor = "the pipeline to write the earlier changes";
    return { waitsFor, progress: cursor ?? "", needsAcks: true };
  }
  // The source may not have noticed a migration yet.
  catalog.copied = state.tables;
  await catalog.refresh();
  const tables = [...catalog.tables.values()];
  const copy = copyBacklog(
    follow(state, tables, catalog.options),
    (id) => catalog.tables.get(id),
  );
  if (copy) return copy;
  const altered = tables.find((table) => !hasFollowed(state, table));
  if (altered) {
    const waitsFor = `the migration of ${altered.schema}.${altered.name}`;
    return { waitsFor, progress: waitsFor };
  }
  // An idle transaction has not begun to commit.
  const [writer] = await sql`
    select id::text from pg_snapshot_xip(pg_current_snapshot()) id
    where id = any(${
      textParameter(sql, `{${writers}}`)
    }::xid8[]) and not exists(
      select from pg_stat_activity where backend_xid = id::xid and state like 'idle%')`;
  return writer &&
    { waitsFor: `the end of transaction ${writer.id}`, progress: writer.id };
}
