/** Decides which places of a target a mirror may write. `apply` and the running stage share the rules. */
import { Code, ConveyorError } from "../../../base/errors.ts";
import type { SourceTables, TableName } from "../contract/contract.ts";
import { claimRelated } from "./claim_words.ts";
import type { MirrorSession } from "./session.ts";
import { mirrorStop, tableLabel } from "./stops.ts";
import type { MirrorTarget, TableCopy } from "./target.ts";
import { shellWord } from "../../../base/option_words.ts";

/** The checks of `apply`. Returns warnings. */
export async function checkMirror(
  session: MirrorSession,
  target: MirrorTarget,
  source: SourceTables | undefined,
): Promise<readonly string[]> {
  const warnings = [...await target.check(source) ?? []];
  const taken = new Map<string, TableName>();
  const tables = source?.tables ?? [], { checksAtOnce = 1 } = target;
  let isNew = true;
  const check = async (table: TableName) => {
    const label = target.labelOf(table), other = taken.get(label) ?? table;
    if (other !== table) throw mirrorStop(sharedCopy(target, other, table));
    taken.set(label, table);
    const copy = await target.find(table);
    await requireOwnable(session, copy);
    if (copy.isOwn) isNew = false;
    return await copy.check?.() ?? [];
  };
  for (let at = 0; at < tables.length; at += checksAtOnce) {
    const group = tables.slice(at, at + checksAtOnce);
    const results = await Promise.allSettled(group.map(check));
    for (const [n, it] of results.entries()) {
      if (it.status === "fulfilled") warnings.push(...it.value);
      else if (group.length === 1) throw it.reason;
      // The server may lack the room for several requests.
      else warnings.push(...await check(group[n]!));
    }
  }
  if (source?.hasRun && taken.size > 0 && isNew) {
    warnings.push(
      `The target has none of the tables, and the source does not repeat a copy that it has made. Run: conveyor recopy ${
        shellWord(session.stage.pipelineId)
      }`,
    );
  }
  return warnings;
}

/** Throws unless the mirror owns the place, or may take it. */
export async function requireOwnable(
  { name, replacesRows }: MirrorSession,
  copy: TableCopy,
): Promise<void> {
  const refusal = copy.otherOwner ??
    (replacesRows ? undefined : await copy.foreignRows());
  if (!refusal) return;
  const related = claimRelated(name, copy.claimedBy);
  throw new ConveyorError(Code.FailedPrecondition, refusal, { related });
}

export function sharedCopy(
  target: MirrorTarget,
  one: TableName,
  other: TableName,
): string {
  return `The tables ${tableLabel(one)} and ${tableLabel(other)} both have ${
    target.labelOf(other)
  }. ${target.sharedWayOut}`;
}
