/** Finds the rows that a mirror keeps of old partitions. The application must not see them again. */
import type { MirroredTable, Obstacle } from "../../shared/cutover/move.ts";
import { sqlNameOf } from "../mirror/sql_names.ts";
import { rowsSql } from "../mirror/table_plan.ts";
import { keptName } from "./schema/plan.ts";
import type { Step } from "./schema/types.ts";
import type { SourceSide } from "./source_side.ts";
import { removal } from "./steps.ts";
import type { TargetSide } from "./target_side.ts";

/** The steps that set these rows aside. Only a new copy can tell them from new rows in the same range. */
export async function oldRows(
  source: SourceSide,
  target: TargetSide,
  tables: readonly MirroredTable[],
): Promise<{ steps: Step[]; obstacles: Obstacle[] }> {
  const steps: Step[] = [], obstacles: Obstacle[] = [];
  for (const table of tables.filter(({ kept }) => kept.length > 0)) {
    const rows = `FROM ${sqlNameOf(table)} t WHERE ${rowsSql(table.kept)}`;
    const countAt = async (side: SourceSide | TargetSide): Promise<number> =>
      (await side.answer(side.sql.unsafe(`SELECT count(*)::float8 ${rows}`)))[
        0
      ]!.count;
    const found = await countAt(target), wanted = await countAt(source);
    if (found <= wanted) continue;
    const key = `rows of old partitions of ${table.schema}.${table.name}`;
    if (wanted > 0) {
      const reason =
        "The source has new rows in their range. Set old_partitions: remove, and run conveyor recopy";
      obstacles.push({ object: key, reason });
      continue;
    }
    const taken = await target.answer(target.takenNames());
    for (const { keeps } of steps) taken.add(keeps[0]!.split(".")[1]!);
    const kept = `conveyor.${keptName(`${table.name}_old`, taken)}`;
    steps.push(
      removal(
        key,
        [`CREATE TABLE ${kept} AS SELECT * ${rows}`, `DELETE ${rows}`],
        [kept],
      ),
    );
  }
  return { steps, obstacles };
}
