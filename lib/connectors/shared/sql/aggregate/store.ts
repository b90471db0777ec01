/** What a database supplies for `aggregate`. A store belongs to one connection. */
import type { ConveyorError } from "../../../../base/errors.ts";
import type { Head } from "./head.ts";
import type { Column, Dialect, Found, Tables } from "./tables.ts";

export interface Store {
  readonly dialect: Dialect;
  /** Reads the catalog. */
  find(): Promise<Found>;
  /** Runs a statement that changes nothing. */
  query<Row>(sql: string): Promise<readonly Row[]>;
  /** Throws if the user could not write to the database, or could not create a table that `lacksTables`. */
  requireRights(tables: Tables, lacksTables: boolean): Promise<void>;
  /** Runs statements that create something. Other routers can run them at the same time. */
  create(statements: readonly string[]): Promise<void>;
  /** In one transaction: locks the head, then loads, and writes what `decide` returns. Rolls back if that throws. */
  transact<Result extends Changes>(
    write: Write,
    decide: (stored: Stored) => Result,
  ): Promise<Result>;
  /** Converts an error of `transact`. The code is InvalidArgument if a row is the cause. */
  writeFault(error: unknown): ConveyorError | Promise<ConveyorError>;
}

export interface Write {
  readonly tables: Tables;
  /** In the order of a row's cells, each with its type in the catalog. */
  readonly columns: readonly (Column & { readonly type: string })[];
  /** The keys of the pages and the rows to load. */
  readonly pages: readonly string[];
  readonly groups: readonly string[];
  readonly timeoutMs: number;
}

export interface Stored {
  readonly head: Head | undefined;
  /** The database's clock, in seconds since 1970. */
  readonly now: number;
  /** These two are about the whole tables. */
  readonly hasRows: boolean;
  readonly hasPages: boolean;
  readonly pages: readonly Page[];
  readonly states: readonly (readonly [group: string, state: string])[];
}

export interface Changes {
  readonly head: Head;
  readonly pages: readonly Page[];
  readonly rows: readonly Row[];
  /** After the pages are written, up to `forgottenPagesMax` with this `lastEnd` or an earlier one are deleted. */
  readonly forgetUpTo: number | null;
}

/** Commas separate the entries. `lastEnd` is the end of their latest window. */
export type Page = readonly [key: string, entries: string, lastEnd: number];

export interface Row {
  readonly cells: readonly (string | null)[];
  readonly isNew: boolean;
}
