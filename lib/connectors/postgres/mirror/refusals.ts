/**
 * Handles a row that the target refuses. The mirror relaxes a rule of the source, and lets the table wait at any
 * other rule. A wait ends with a copy of the whole table. So the mirror first repeats the refused work and undoes
 * it, until the answer changes. After a restart it knows no such work, and tries a copy.
 */
import type postgres from "postgres";
import type { ChangeCursor } from "../../shared/mirror/cursor.ts";
import {
  recopyCommand,
  tableLabel,
  TableWait,
} from "../../shared/mirror/stops.ts";
import { identifier } from "../../shared/sql/clauses.ts";
import { reasonOf } from "./advice.ts";
import { type Alteration, shownWords } from "./alteration.ts";
import { queriesOf } from "./ledger.ts";
import type { Destination } from "./destination.ts";
import { relax } from "./rules.ts";
import { isOfGuard } from "./table_guard.ts";
import type { Statement } from "./table_statements.ts";
import type { PostgresTarget } from "./target.ts";
import { columnOf, type TargetTable } from "./target_table.ts";
import { usableTable } from "./usable_names.ts";

export interface Refusal {
  readonly wait: TableWait;
  /** True if a new copy would be refused too. */
  holds(
    target: PostgresTarget,
    destination: Destination,
  ): boolean | Promise<boolean>;
}

/** By the id of the table's claim. It outlives the connections of a mirror. */
export type Refusals = Map<number, Refusal>;

/** True if the cause lies in the rows or the rules of one table. */
export function isOfRow({ code }: postgres.PostgresError): boolean {
  return /^(2[123]|44|54|P0)/.test(code);
}

/** Changes the target so that it takes the change at the cursor, or needs none. Throws if a person must act. */
export async function makeWay(
  target: PostgresTarget,
  changes: ChangeCursor,
  refusal: postgres.PostgresError,
  statements: readonly Statement[],
): Promise<void> {
  if (isOfGuard(refusal)) return target.forgetTables();
  const source = usableTable(changes.table, target.options);
  const { isCopied } = changes, { session } = target;
  if (target.stopsAtMisfit) throw changes.refusal(reasonOf(refusal));
  const destination = await target.placeOf(source);
  // A copy that fails again has another cause.
  const isRepeat = isCopied && destination.next !== undefined;
  if (
    !isRepeat &&
    mayPrecedeNotice(refusal, destination.next ?? destination.table)
  ) {
    const reason = `refuses a row (SQLSTATE ${refusal.code})`;
    return await target.skipUntilCopy(changes, reason);
  }
  if (!isOfRow(refusal)) throw changes.refusal(reasonOf(refusal));
  const work = async (alteration: Alteration): Promise<void> => {
    const again = await alteration.attempt(async () => {
      for (const query of queriesOf(alteration.sql, statements)) await query;
    });
    if (again && !await relax(alteration, again, source.key)) throw again;
  };
  const waitFor = (reason: string, error: Error): TableWait => {
    const wait = changes.wait(reason, session.stage.pipelineId);
    target.refusals.set(destination.claim!.id, {
      wait,
      holds: refusedWork(error, work),
    });
    return wait;
  };
  const relaxing = target.alter(
    destination,
    "",
    (alteration) => relax(alteration, refusal, source.key),
    (reason, error) => waitFor(`${shownWords(refusal)}. ${reason}`, error),
  );
  target.forgetTables();
  const step = `migrating table ${tableLabel(source)}`;
  if (await session.takeTime(step, relaxing)) return;
  throw waitFor(reasonOf(refusal), refusal);
}

/** The first row can come before the notice of a changed type, or of a dropped index or generated column. */
function mayPrecedeNotice(
  { code, routine }: postgres.PostgresError,
  table: TargetTable | undefined,
): boolean {
  return /^(enum|record)_in$/.test(routine) || code === "54000" ||
    code.startsWith("22") && Boolean(table?.hasExpressions);
}

/** The refusal holds as long as the server answers the work with the same words. */
export function refusedWork(
  { message }: Error,
  work: (alteration: Alteration, destination: Destination) => Promise<unknown>,
): Refusal["holds"] {
  return async (target, destination) => {
    const attempt = (alteration: Alteration) =>
      alteration.attempt(() => work(alteration, destination), "undo");
    const answer = await target.atNotice(
      target.alter(destination, "", attempt),
    );
    return answer?.message === message;
  };
}

/** The error for a function's field that has no column. Its table waits for that column, or for a new copy. */
export function unknownField(
  target: PostgresTarget,
  changes: ChangeCursor,
  { table, claim, source, state }: Destination,
  field: string,
): Error {
  const name = JSON.stringify(field);
  const [, now] = state.renamed.find(([old]) => old === field) ?? [];
  const addition = `alter table ${table!.sqlName} add ${
    identifier(field)
  } text`;
  const reason = now === undefined
    ? `the field ${name} has no column. Run at the target, with the type that it needs: ${addition}`
    : `a function still writes the field ${name}, but the source has renamed that column to ${
      JSON.stringify(now)
    }. Apply a function that uses the new name`;
  const stop = changes.refusal(reason);
  if (target.stopsAtMisfit) return stop;
  const command = recopyCommand(target.session.stage.pipelineId, source);
  const wait = new TableWait(
    source,
    `a function's output does not fit. If you change the function, run "${command}" afterwards. The cause: ${reason}`,
    stop.message,
  );
  target.refusals.set(claim!.id, {
    wait,
    holds: (_, { table }) => table !== undefined && !columnOf(table, field),
  });
  return wait;
}
