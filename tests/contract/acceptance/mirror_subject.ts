/** The two ends of a mirror, as connectors give them to the acceptance suite. */
import type { TableName } from "../../../lib/connectors/shared/contract/contract.ts";
import type { Place } from "./subject.ts";

/** The text of each column of a row. The suite has only integers, decimals and texts. */
export type Texts = readonly (string | null)[];

/** A connector that feeds mirrors. */
export interface MirrorSource {
  readonly connector: string;
  /** The reason why the server cannot run on this machine. */
  readonly missing?: string | undefined;
  start(): Promise<SourceServer>;
}

export interface SourceServer extends AsyncDisposable {
  /** Creates an empty schema. */
  open(schema: string): Promise<SourceSchema>;
}

export interface SourceSchema extends AsyncDisposable {
  /** The options of a source that copies and follows all tables of the schema. */
  readonly options: object;
  /** Runs statements of standard SQL in one transaction. Their tables have no schema. */
  run(statements: string): Promise<unknown>;
  read(table: string): Promise<{ columns: string[]; rows: Texts[] }>;
  /** Removes all unread changes from the server's log. */
  loseLog(): Promise<unknown>;
  /** Changes the type of a column to `bigint`. */
  widen(table: string, column: string): Promise<unknown>;
  /** Replaces the primary key. */
  rekey(table: string, columns: readonly string[]): Promise<unknown>;
}

/** The place where a mirror keeps its copies. Each method takes the name that a table has at the source. */
export interface Copies extends Place {
  /** The further options that give each copy the name of this table's copy. A part can be `{{table}}`. */
  named(table: TableName): object;
  /** The rows in any order, from the target's own reader. It fails while the copy is missing. */
  read(
    table: TableName,
    columns: readonly string[],
  ): readonly Texts[] | Promise<readonly Texts[]>;
  /** Creates the copy as another program would, with the key `id` and the row 9. */
  occupy(table: TableName): unknown;
  drop(table: TableName): unknown;
  /** Returns a function that restores the present state. */
  readonly backUp?: (
    table: TableName,
  ) => (() => unknown) | Promise<() => unknown>;
  /** Removes row 1, sets the decimal `total` of row 2, and adds the row 99. */
  readonly damage?: (table: TableName, total: string) => unknown;
  /** For a target that stops at a field of a function. */
  readonly stopsAt?: { readonly field: Stop };
}

/** A stop that the manual describes, and its way out. */
export interface Stop {
  readonly reason: RegExp;
  mend(table: TableName, reason: string): unknown;
}
