/** Saves the rows that a copy removes, if they may be of an old partition that no simple condition names. */
import type { RowSet } from "../../../core/records/table_change.ts";
import type { Alteration } from "./alteration.ts";
import { sqlNameOf } from "./sql_names.ts";
import { rowsSql } from "./table_plan.ts";
import { alone, type TargetTable } from "./target_table.ts";

/** `isOld` is the condition that the source lacks the row `t`. The `known` rows stay, or were deleted at the source. */
export async function saveOldRows(
  alteration: Alteration,
  table: TargetTable,
  isOld: string,
  known: readonly RowSet[],
): Promise<void> {
  const free = await alteration.freeName(alteration.name);
  const name = sqlNameOf({ schema: "conveyor", name: free });
  const count = await alteration.write(
    `create table ${name} as select * from ${alone(table)} t
      where ${isOld} and not ${rowsSql(known)}`,
  );
  if (count === 0) return await alteration.run(`drop table ${name}`);
  await alteration.setAside({
    kind: "rows",
    name,
    reason:
      `a copy has removed them from ${table.sqlName}, and they may be of old partitions`,
  });
}
