/**
 * What a database gives to the query source. Clauses and expressions call the result of the user's query
 * `q`. A value is its JSON text, as a record has it.
 */
import type { BatchBuilder } from "../../../../core/records/batch_builder.ts";
import type { ByteWriter } from "../../../../core/records/byte_writer.ts";
import type { TypedColumn } from "../../column_types/block_types.ts";
import type { DataType } from "../../column_types/data_type.ts";
import type { TableName } from "../../contract/contract.ts";
import type { LetterCase } from "../../placeholders/table_patterns.ts";
import type { TableDefinition } from "../../contract/table_definition.ts";

/** The type of a column with texts beside the values of its declared type. */
export interface LooseType {
  readonly kind: "mixed";
  readonly declared: DataType;
}
import type { JsonNulls } from "../json_nulls.ts";

export interface Dialect {
  /** How patterns match the names of tables. */
  readonly letters: LetterCase;
  /** True if a schema is a database of its own, so a user of one does not miss the others. */
  readonly hasDatabasesAsSchemas?: boolean;
  /** Names the server or the file in errors. */
  readonly server: string;
  /** Waits until the server has room for the session of a pass. */
  turn?(signal: AbortSignal): Promise<Disposable>;
  /** The session connects at its first call. */
  open(): QuerySession;
  /** Frees what the dialect keeps between sessions. */
  close?(): void;
}

/** A connection that cannot write. It gets one call at a time, and throws ConveyorErrors. */
export interface QuerySession {
  /** The first call of a session for a snapshot. */
  tables(): Promise<readonly ListedTable[]>;
  /** Reads the definition of each table, before the snapshot. Undefined if the server allows no second connection. */
  define(
    tables: readonly ListedTable[],
  ): Promise<readonly TableDefinition[] | undefined>;
  /** Takes one snapshot of some of these tables, and returns the type of the rows of each. */
  beginSnapshot(tables: readonly ChosenTable[]): Promise<readonly DataType[]>;
  /** The rows of all of them, for a server that lists no estimates. */
  snapshotRows?(): Promise<number>;
  /** Comes before the first table, for a server that reads ahead. It says for which tables `lines` will be asked. */
  startTables?(mayBeLines: readonly boolean[]): Promise<void>;
  /** Starts the rows of the next of them, which has the index `n`. */
  selectTable(n: number): Promise<unknown>;
  /**
   * Is asked before each `fetch` of a table. With a result, the rest of the table comes from that. If a session lacks
   * this method, `RecordLines` makes blocks of its records.
   */
  lines?(): TableLines | undefined;
  /** The first call of any other session. It reads no row. */
  describe(): Promise<Described>;
  /** Quotes the name of a column of `q`. */
  column(name: string): string;
  /** A value as SQL that can be compared with its column. */
  literal(value: string): string;
  /** Starts `select * from q CLAUSES`, and returns the type of its rows. */
  select(clauses: string): Promise<DataType>;
  /** Writes some more of these rows. Returns false after the last row. */
  fetch(out: RowWriter): Promise<boolean>;
  /** The result of `select EXPRESSION from q CLAUSES`. Undefined for NULL, or if there is no row. */
  value(expression: string, clauses?: string): Promise<string | undefined>;
  /** True if the server has an index for the first column of this ORDER BY clause. It reads no row. */
  hasIndex(order: string): Promise<boolean>;
  /** True if the cursor column has times. Undefined if that depends on values, and there are none. */
  hasTimes(): Promise<boolean | undefined>;
  /**
   * The time that is `ms` before the latest value of the cursor column. Values in the future do not
   * count. Undefined unless that time is after `floor`.
   */
  timeFloor(ms: number, floor: string | undefined): Promise<string | undefined>;
  /** For a database that compares times as texts: the lowest value of the cursor column that is not before `time`. */
  lowestSince?(time: string): Promise<string | undefined>;
  /** Absent if the server cannot tell. */
  readonly writers?: Writers;
  /** Absent if a session holds nothing that others need. */
  readonly holdings?: Holdings;
  /** Also ends a running call. Idempotent. */
  close(): void | Promise<void>;
}

/** The locks and the snapshot of a session. Its methods can be called beside those of the session. */
export interface Holdings {
  /** True if another session waits for them. Rejects if the server cannot be asked. */
  areAwaited(): Promise<boolean>;
  /** Ends the session. Its calls get the rows that have arrived, and then an error with this reason. */
  release(reason: string): void;
}

export interface ListedTable extends TableName {
  readonly key: readonly string[];
  /** True if a statement finds it without its schema. */
  readonly isVisible: boolean;
  /** No pattern with `*` stands for a view, or for an internal table such as that of an extension. */
  readonly kind: "table" | "view" | "internal";
  /** The tables whose `select *` has the rows of this one, as for a partition. */
  readonly parents?: readonly TableName[];
  /** True if it has a column that a parent lacks. */
  readonly addsColumns?: boolean;
  /** The tables to which its foreign keys refer. */
  readonly refersTo: readonly TableName[];
  /** Why the user cannot read all its rows. */
  readonly obstacle?: string | undefined;
  readonly lacksSnapshot?: boolean;
  /** The server's estimate. */
  readonly rows?: number;
}

export interface ChosenTable extends ListedTable {
  /** The chosen tables that inherit from it. It is read without their rows. */
  readonly without: readonly ListedTable[];
}

export interface Described {
  /** Differs for each database. A standby has the origin of its primary. */
  readonly origin: string;
  readonly names: readonly string[];
}

/** The open transactions that may still commit rows of the result. */
export interface Writers {
  /** Names them in a short text. Undefined if there is none. */
  list(): Promise<string | undefined>;
  haveEnded(list: string): Promise<boolean>;
}

/** A session appends the parts of a row, and then calls `end`. */
export interface RowWriter {
  /** Gets the row as its payload, and the columns of the option `key` as its key. Both are JSON objects. */
  readonly batch: Pick<BatchBuilder, "payload" | "key">;
  /** Gets the value of the cursor column, if there is one. */
  readonly cursors: ByteWriter;
  readonly jsonNulls: JsonNulls;
  end(): void;
}

/** The rows of a table as the lines of blocks. */
export interface TableLines {
  readonly columns: readonly TypedColumn[];
  /** Writes some more rows. Returns false after the last row. */
  fetch(out: LineWriter): Promise<boolean>;
}

/** A session appends a line with its line feed, and then calls `end`. */
export interface LineWriter {
  readonly lines: ByteWriter;
  /** A session sets this for a line that makes the right record, but that a sink must not take as it is. */
  isDoubtful: boolean;
  readonly jsonNulls: JsonNulls;
  end(): void;
}
