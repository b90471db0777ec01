/** Counts the changes that a slot has beyond a cursor. Its lag would also count the WAL of other tables. */
import type { StageName } from "../../shared/contract/contract.ts";
import type { Unread } from "../../shared/contract/input.ts";
import { identifier } from "../../shared/sql/clauses.ts";
import { textParameter, withDatabase } from "../database.ts";
import { slotOf, type SourceOptions } from "../definition.ts";

/** The messages of a slot that are decoded to count its unread changes, and the time for that. */
const postgresPeekMessages = 10_000;
const postgresPeekTimeoutMs = 4_000;

/** Undefined if the first messages of the slot do not answer that. */
export function unreadChanges(
  options: SourceOptions,
  stage: StageName,
  cursor = "",
): Promise<Unread | undefined> {
  const slot = slotOf(options, stage), unit = "changes";
  const [, commit = "0", change = "0", nth = "0"] =
    new RegExp(`:${slot}@(\\d+):(\\d+):(\\d+)$`).exec(cursor) ?? [];
  return withDatabase(options, async (sql) => {
    const text = (value: string) => textParameter(sql, value);
    const [found] =
      await sql`select active from pg_replication_slots where slot_name = ${
        text(slot)
      }`;
    if (!found) return { amount: 0, unit };
    // A slot has one reader at a time. The copy ends with this session.
    const [copy] = found.active
      ? await sql`select slot_name::text as name from pg_copy_logical_replication_slot(
          ${
            text(slot)
          }::name, ('conveyor_peek_' || pg_backend_pid())::name, true)`
      : [];
    const publication = identifier(options.publication ?? slot);
    // The first byte of a message is its kind. The last LSN of a transaction is the end of its commit.
    const [row] = await sql`
      with messages as (
        select xid::text, lsn - '0/0' as lsn, chr(get_byte(data, 0)) in ('I', 'U', 'D', 'T') as is_change
        from pg_logical_slot_peek_binary_changes(
          ${text(copy?.name ?? slot)}::name, null,
          ${text(`${postgresPeekMessages}`)}::int,
          'proto_version', '1', 'publication_names', ${text(publication)})
      ), later as (
        select count(*) filter (where is_change) as changes,
          count(*) filter (where is_change and lsn < ${
            text(change)
          }::numeric) as earlier,
          count(*) filter (where is_change and lsn = ${
            text(change)
          }::numeric) as equal
        from messages group by xid having max(lsn) > ${text(commit)}::numeric
      )
      select (select count(*) from messages)::float8 as messages,
        (select sum(changes) from later)::float8 as changes,
        (select earlier + least(equal, ${text(nth)}::int + 1)
          from later where equal > 0)::float8 as settled`;
    // A cursor inside a transaction has passed some of its changes.
    const { messages, changes, settled } = row!;
    const amount = (changes ?? 0) - (settled ?? 0);
    const isPartial = messages >= postgresPeekMessages;
    return isPartial && amount === 0 ? undefined : { amount, unit, isPartial };
  }, { statement_timeout: `${postgresPeekTimeoutMs}` });
}
