/** The errors with which a mirror stops. Each names the way out. */
import { Code, ConveyorError } from "../../../base/errors.ts";
import type { TableName } from "../contract/contract.ts";
import { shellWord } from "../../../base/option_words.ts";

/** The way out if a record can never pass. A request to copy again would wait behind it. */
export const startOver =
  'Delete the pipeline, apply it again, and run "conveyor recopy" for it';

/** The error that stops a mirror, and that makes `apply` refuse it. */
export function mirrorStop(message: string, cause?: unknown): ConveyorError {
  const related = cause instanceof ConveyorError ? cause.related : [];
  return new ConveyorError(Code.FailedPrecondition, message, {
    cause,
    related,
  });
}

/** `reason` ends with the way out. */
export function tableStop(table: TableName, reason: string): ConveyorError {
  return mirrorStop(
    `The mirror stops at table ${tableLabel(table)}: ${reason}`,
  );
}

/**
 * One table needs an operator, and the others can go on. The engine skips the table's changes, tries its notice
 * again from time to time, and then asks for a copy. `reason` ends with the way out.
 */
export class TableWait extends ConveyorError {
  /** `message` is for a mirror that cannot let a table wait. */
  constructor(
    readonly table: TableName,
    readonly reason: string,
    message: string = tableStop(table, reason).message,
  ) {
    super(Code.FailedPrecondition, message);
  }
}

/** Another router or a cutover has written. Nothing was committed, and a new session can write the batch. */
export class Overtaken extends ConveyorError {
  constructor() {
    super(
      Code.Unavailable,
      "Another router or a cutover has written to the mirror",
    );
  }
}

/** A value that a type of the user's choice would change. `wayOut` is a sentence that mends the target. */
export type Misfit = Readonly<
  Record<"column" | "type" | "text" | "wayOut", string>
>;

export function misfitWords(column: string, type: string): string {
  return `the column ${
    JSON.stringify(column)
  } has the type ${type} at the target`;
}

/** The copy that ends the wait makes up for the cascade. */
export function cascadeWait(
  table: TableName,
  reason = 'this target needs "cascades: copy"',
): TableWait {
  return new TableWait(table, `a cascade cannot run there, because ${reason}`);
}

/** Names the table only if a shell needs no quotes for it. */
export function recopyCommand(pipelineId: string, table: TableName): string {
  const name = `${table.schema}.${table.name}`;
  return `conveyor recopy ${shellWord(pipelineId)}${
    /^[\w.]+$/.test(name) ? ` ${name}` : ""
  }`;
}

/** Follows the word "run". After that statement, the updates of a PostgreSQL table omit no value. */
export function fullIdentityAdvice({ schema, name }: TableName): string {
  const sqlName = [schema, name].map((it) => `"${it.replaceAll('"', '""')}"`)
    .join(".");
  return `at the source, also for each partition: alter table ${sqlName} replica identity full`;
}

export function tableLabel({ schema, name }: TableName): string {
  return JSON.stringify(`${schema}.${name}`);
}
