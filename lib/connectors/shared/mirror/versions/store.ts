/**
 * What a mirror needs from a target that keeps no position of its own. Each row there has a version, and the higher
 * version wins. So a repeat or a late write changes nothing.
 */
import type { SourceTables, TableName } from "../../contract/contract.ts";
import type {
  CascadeNotice,
  SourceColumn,
  SourceTable,
} from "../../../../core/records/table_change.ts";
import type { Part, PendingTransaction } from "../whole/pending_transaction.ts";
import type { Misfit } from "../stops.ts";
import type { StoreEditor } from "./store_editor.ts";

export interface MirrorStore extends Disposable {
  /** Names the server in errors. */
  readonly serverName: string;
  /** The word for a target, which is also the option with the template of its name. */
  readonly noun: "table" | "index";
  /** Only for a target that forgets the versions of deleted rows. */
  readonly deletes?: DeleteLog;
  /** Only for a target with transactions. It runs all steps of a batch as one. */
  atomically?(work: () => Promise<void>): Promise<void>;
  /** Only for a target with `atomically`. */
  readonly pendingTransaction?:
    & Pick<PendingTransaction, "lastNote" | "read">
    & {
      put(part: Part): Promise<void>;
    };
  /** Without it, each migration costs a copy. */
  readonly editor?: StoreEditor;
  /** Only for a target that a late write can harm. */
  readonly timeoutWarning?: string;
  /** Only for a target with short versions. True if it may not tell this position from an earlier one. */
  sharesVersion?(position: string): boolean;
  targetOf(table: TableName): string;
  /** The text that the target gives back for the source's text of a value. */
  storedText(column: SourceColumn, text: string): string;
  /** Throws if the server or the login cannot work. Returns warnings. */
  check(source: SourceTables | undefined): Promise<readonly string[] | void>;
  /** Undefined if the target is missing, or belongs to no mirror. */
  claimOf(target: string): Promise<Claim | undefined>;
  /** Undefined if the target is missing or empty. A row without a version counts as 0. */
  highestVersion(target: string): Promise<bigint | undefined>;
  /**
   * Creates the target, or adds and widens its columns, and stores the claim. Returns the columns that
   * only the target has.
   */
  fit(target: string, source: SourceTable, claim: Claim): Promise<string[]>;
  /** The source's columns to which the target gives another type than a mirror would. It follows `claimOf` or `fit`. */
  otherTypes?(target: string, source: SourceTable): ChosenTypes;
  /** The rows that have these keys, in any order. Undefined if they have more than `bytesMax`. */
  read(
    table: StoreTable,
    keys: readonly Key[],
    bytesMax: number,
  ): Promise<readonly StoredRow[] | undefined>;
  /**
   * Each row has another key. Returns the mark of the write. After a refusal or an error, any of the
   * rows may be stored.
   */
  write(
    table: StoreTable,
    rows: readonly StoredRow[],
  ): Promise<bigint | Refusal>;
  /** Deletes each row with a lower version. The deletes get this version. Returns a mark. */
  removeBelow(table: StoreTable, version: bigint): Promise<bigint>;
  /** `tables` has the table of each step. Returns a mark, or why the last table cannot take the cascade. */
  cascade?(
    notice: CascadeNotice,
    tables: readonly VersionedTable[],
  ): Promise<bigint | string>;
  /** False if the target has lost that write. Marks grow with later writes, and 0 stands for none. */
  hasMark(target: string, mark: bigint): Promise<boolean>;
  /** A text that changes if another table or index takes this name. */
  identityOf?(target: string): Promise<string>;
}

/** A table of the source with its target. */
export interface StoreTable {
  readonly target: string;
  readonly source: SourceTable;
  /** The columns that a row has its values in. They can include some that only the target has. */
  readonly columns: readonly string[];
  readonly raise?: Claim["raise"];
  readonly chosen?: ChosenTypes | undefined;
}

/** The columns that keep the types that the user has given them. */
export type ChosenTypes = readonly (readonly [name: string, type: string])[];

/** Each table has its own version for a position. */
export type VersionedTable = readonly [table: StoreTable, version: bigint];

/** Keeps a position up to which a mirror has written everything, its last delete included. */
export interface DeleteLog {
  /** Empty if the mirror has deleted nothing. */
  position(mirror: string, origin: string): Promise<string>;
  advance(mirror: string, origin: string, position: string): Promise<void>;
}

/** Says which mirror writes a target. The target stores it as JSON, so its form only gets new optional members. */
export interface Claim {
  /** `pipeline/stage`. It stays if the pipeline is deleted and applied again. */
  readonly mirror: string;
  readonly source: readonly [schema: string, name: string];
  readonly origin: string;
  /** A version is a position plus this decimal number, so it is above those of earlier origins. */
  readonly offset: string;
  /** True once a copy has begun in this origin. */
  readonly hasCopy: boolean;
  /** The start of the first copy since the last gap of the source. A stored claim can lack it. */
  readonly since?: string | undefined;
  /** Counts the copies that began at a shared version. The target adds it, so a late write cannot undo a later copy. */
  readonly raise?: number | undefined;
  /** The fields that a function has added. Unlike a dropped column, a missing one is NULL. */
  readonly fields?: readonly string[] | undefined;
  /** The columns of the key, as the target has them. */
  readonly key?: readonly SourceColumn[] | undefined;
  /** A digest of the last step of a migration that has begun. */
  readonly step?: string | undefined;
  /** The columns that get their new types at the end of the next copy. */
  readonly retyped?: readonly string[] | undefined;
  /** Set while the changes go to another target, which then takes this name. This one gets the name `aside`. */
  readonly next?: Readonly<Record<"target" | "aside", string>> | undefined;
  /** True in that other target until its copy begins. */
  readonly awaitsCopy?: boolean | undefined;
  /** True in that other target once its copy has ended, so only the swap is left. */
  readonly isBuilt?: boolean | undefined;
  readonly asides?: readonly Aside[] | undefined;
  /** Found when the mirror took the target. A column leaves when the source or the user changes its type. */
  readonly chosen?: ChosenTypes | undefined;
}

/** An earlier copy of the table. It must lose the values of a column that is excluded later. */
interface Aside {
  readonly target: string;
  readonly columns: readonly (readonly [now: string, there: string])[];
}

export type Key = readonly string[];

export interface StoredRow {
  readonly key: Key;
  readonly version: bigint;
  /** The stored text of each column. Undefined for a delete. */
  readonly values: readonly (string | null)[] | undefined;
}

export interface Refusal {
  readonly row: StoredRow;
  readonly reason: string;
  /** Changes the target so that it takes the row. Its time grows with the table. */
  readonly mend?: () => Promise<void>;
  /** Set if the user has chosen the type that refuses the row. The table then waits. */
  readonly misfit?: Misfit | undefined;
}

/** A domain over `boolean` has the server's letters. */
export function booleanText(text: string): string {
  return text === "t" ? "true" : text === "f" ? "false" : text;
}
