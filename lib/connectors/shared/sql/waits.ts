/** The reasons for which a whole batch waits at a table, so that its records keep their order. */
import { Code, ConveyorError, quote } from "../../../base/errors.ts";
import type { StageContext } from "../contract/contract.ts";
import { lackedColumn } from "../sink/unknown_fields.ts";
import type { TableOptions } from "./options.ts";
import type { Rows } from "./rows.ts";

/** Undefined if each refused record may become a dead letter. */
export async function reasonToWait(
  rows: Rows,
  { unknown_fields }: TableOptions,
  stage: StageContext,
): Promise<Error | undefined> {
  const { refusals, table, cells } = rows;
  if (refusals.size === 0) return undefined;
  const hasKey = table.detectsRepeats || table.key.length > 0;
  if (hasKey && unknown_fields !== "dead_letter") {
    const lack = await lackedColumn(cells.batch, refusals, stage);
    if (lack) return lack;
  }
  return refusals.entries().map(([i, refusal]) => rows.blockFor(i, refusal))
    .find(Boolean);
}

export function restlessTable({ table }: TableOptions): ConveyorError {
  return new ConveyorError(
    Code.Unavailable,
    `Table ${quote(table)} changes while the sink adds its columns`,
  );
}
