/**
 * Records which pipeline owns a slot that `slot` names. Two readers of one slot would each lose the
 * changes that the other has confirmed. A slot cannot have a comment, so an empty publication holds
 * the id of the pipeline.
 */
import { crc32c } from "../../../base/crc32c.ts";
import { Code, ConveyorError } from "../../../base/errors.ts";
import { relatedNames } from "../../../base/related.ts";
import { identifier } from "../../shared/sql/clauses.ts";
import { type Sql, textParameter } from "../database.ts";

/** The comment that names the owner of the slot, if it has one. */
async function markOf(sql: Sql, slot: string): Promise<string | undefined> {
  const [found] = await sql`
    select obj_description(oid, 'pg_publication') as mark
    from pg_publication where pubname = ${textParameter(sql, holderOf(slot))}`;
  return found?.mark ?? undefined;
}

/** The id of the pipeline that owns the slot, if that is another one. A user can have changed the mark. */
export async function otherOwner(
  sql: Sql,
  slot: string,
  pipelineId: string,
): Promise<string | undefined> {
  const mark = await markOf(sql, slot);
  if (mark === undefined || mark === markFor(pipelineId)) return undefined;
  return /^Conveyor pipeline "(.*)"$/s.exec(mark)?.[1] ?? mark;
}

export async function refuseOtherOwner(
  sql: Sql,
  slot: string,
  pipelineId: string,
): Promise<void> {
  const owner = await otherOwner(sql, slot, pipelineId);
  if (owner === undefined) return;
  throw new ConveyorError(
    Code.FailedPrecondition,
    `Cannot use replication slot "${slot}": it belongs to another pipeline. Only for a new source, set another "slot". ` +
      `To go on where that pipeline has ended, disable it and run: drop publication ${
        identifier(holderOf(slot))
      }`,
    { related: [relatedNames("pipeline", [owner])] },
  );
}

/** Does nothing if the user may not create a publication. Of two claims at once, one fails. */
export async function claimSlot(
  sql: Sql,
  slot: string,
  pipelineId: string,
): Promise<void> {
  const [claim] = await sql`
    select format('create publication %1$I; comment on publication %1$I is %2$L',
      ${holderOf(slot)}::text, ${markFor(pipelineId)}::text) as statements
    where has_database_privilege(current_database(), 'create')
      and current_setting('transaction_read_only') = 'off'
      and not exists(select from pg_publication where pubname = ${
        holderOf(slot)
      })`;
  // An event trigger can forbid the statements. The source then reads without a claim.
  if (claim) await sql.unsafe(claim.statements).catch(() => {});
  await refuseOtherOwner(sql, slot, pipelineId);
}

export async function releaseSlot(sql: Sql, slot: string): Promise<void> {
  if (await markOf(sql, slot) === undefined) return;
  await sql.unsafe(`drop publication if exists ${identifier(holderOf(slot))}`);
}

/** The checksum separates long names. A name has at most 63 bytes. */
function holderOf(slot: string): string {
  const checksum = crc32c(new TextEncoder().encode(slot)).toString(16);
  return `conveyor_owner_${slot.slice(0, 39)}_${checksum}`;
}

function markFor(pipelineId: string): string {
  return `Conveyor pipeline ${JSON.stringify(pipelineId)}`;
}
