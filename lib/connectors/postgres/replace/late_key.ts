/**
 * Gives the draft of a missing table its primary key after its rows. One sort costs the server less than a search
 * for each row. The key then refuses no row, so only a key that the source guarantees can wait. A repeated batch
 * shows in the count of the draft, and a draft without its key is never swapped in.
 */
import { abortable } from "../../../base/abortable.ts";
import { Code, ConveyorError, quote } from "../../../base/errors.ts";
import type { DataType } from "../../shared/column_types/data_type.ts";
import { typeNamed } from "../../shared/column_types/postgres_types.ts";
import { identifier } from "../../shared/sql/clauses.ts";
import type { TableOptions } from "../../shared/sql/options.ts";
import type { TableChange } from "../../shared/sql/table_change.ts";
import {
  connect,
  disconnect,
  isRefusal,
  postgresFamily,
  serverFault,
  wordsOf,
} from "../database.ts";
import { draftLockIdleMs } from "../limits.ts";
import type { PlannedDraft } from "./draft_tables.ts";

/** Different values of these types arrive as different values. A new column has no collation that folds texts. */
const exactKinds: readonly DataType["kind"][] = [
  "short",
  "int",
  "long",
  "decimal",
  "bigDecimal",
  "uuid",
  "time",
  "string",
  "bytes",
];

/** The transaction of a lost connection keeps its lock on the draft until the server ends it. */
const settingsSql = `set local lock_timeout = ${draftLockIdleMs};
  select set_config(name, '0', true) from pg_settings where name in ('statement_timeout', 'transaction_timeout')`;

/** True if no write needs the key of this new table, and if the rows of the source cannot break it. */
export function canKeyWait(
  { key: named, on_conflict, copied }: TableOptions,
  { key = [], added }: TableChange,
): boolean {
  if (named || on_conflict !== "error" || key.length === 0) return false;
  if (copied?.definition.family !== postgresFamily) return false;
  return key.every((name) => {
    const declared = added.find((it) => it.name === name)?.declared ?? "";
    return exactKinds.includes(typeNamed(declared).kind);
  });
}

/** The number of round trips does not depend on the number of tables. A sort can take any time, so only `signal` ends the wait. */
export async function addLateKeys(
  drafts: readonly PlannedDraft[],
  signal: AbortSignal,
): Promise<void> {
  const due = drafts.filter(({ lateKey }) => lateKey?.columns);
  if (due.length === 0) return;
  const statements = due.map(({ name, lateKey }) =>
    `alter table ${name} add primary key (${lateKey!.columns!.map(identifier)})`
  );
  const { options } = due[0]!;
  const sql = connect(options);
  try {
    const text = [settingsSql, ...statements].join(";");
    await abortable(sql.unsafe(text).simple(), signal);
  } catch (error) {
    const reason = wordsOf(error);
    const draft = due.find(({ bareName }) => reason.includes(bareName));
    if (!draft || !isRefusal(error)) throw serverFault(options, error);
    const { table } = draft.options;
    throw new ConveyorError(
      Code.Aborted,
      `The new rows of ${
        quote(table)
      } do not allow the primary key of their source: ${
        reason.replaceAll(draft.bareName, () => table)
      }`,
    );
  } finally {
    await disconnect(sql);
  }
}
