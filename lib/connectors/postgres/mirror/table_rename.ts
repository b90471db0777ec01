/** Renames a table of the target with its claim. Views and foreign keys follow it, as they do at the source. */
import type { MigrationStep } from "../../shared/mirror/migrations/steps.ts";
import { TableWait } from "../../shared/mirror/stops.ts";
import type { Alteration } from "./alteration.ts";
import { type Destination, isClaimedBy } from "./destination.ts";
import { sqlNameOf } from "./sql_names.ts";
import { PostgresCopy } from "./table_copy.ts";
import type { PostgresTarget } from "./target.ts";

export async function renameTable(
  target: PostgresTarget,
  step: Extract<MigrationStep, { kind: "rename table" }>,
): Promise<void> {
  const { name: mirror, replacesRows } = target.session;
  const from = await target.placeOf(step.from);
  if (!isClaimedBy(from, mirror)) return;
  const to = await target.placeOf(step.to);
  // The option "table" may give both the same name, and an operator may have renamed the table.
  const mustMove = sqlNameOf(from.name) !== sqlNameOf(to.name);
  // With "lower_case", the destination can have the copy of a table that the source still has.
  const isOurs = mustMove && to.claim?.mirror === mirror &&
    (!target.options.lower_case || isClaimedBy(to, mirror));
  if (mustMove && !isOurs) {
    const copy = new PostgresCopy(target, to);
    const refusal = copy.otherOwner ??
      (from.table && !replacesRows && await copy.foreignRows());
    if (refusal) throw new TableWait(step.to, refusal);
  }
  const aside = isOurs ? await target.placeOf(step.aside) : undefined;
  await target.alter(from, "", async (alteration) => {
    if (aside) {
      await move(alteration, to, aside);
      alteration.warnings.push(
        `A renamed table takes the name ${sqlNameOf(to.name)} at the target. ` +
          `The earlier table is now ${
            sqlNameOf(aside.name)
          }, and its views still read it`,
      );
    } else if (mustMove && from.table && (to.table || to.isPartition)) {
      await alteration.moveAside(to.name, "a renamed table has taken its name");
    }
    await move(alteration, from, to);
  });
}

async function move(
  alteration: Alteration,
  { table, claim, name }: Destination,
  to: Destination,
): Promise<void> {
  if (table) await alteration.renameTable(name, to.name);
  await alteration.sql`
    update conveyor.mirror_tables
    set target = ${sqlNameOf(to.name)}, source = ${sqlNameOf(to.source)}
    where id = ${claim!.id}`;
}
