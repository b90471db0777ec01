/** What a table has at its source besides rows, in a form that each SQL sink can build. It holds no expression. */
import type { SourceType } from "../../../core/records/table_change.ts";
import type { TableName } from "./contract.ts";

export interface TableDefinition {
  /** The same for the servers that understand each other's types. */
  readonly family: string;
  /** The kind of rule whose name must differ from those of other tables' rules. @default "index" */
  readonly sharesNames?: "index" | "foreign key";
  readonly columns: readonly DefinedColumn[];
  /** The primary key is not among them. */
  readonly indexes: readonly Index[];
  readonly keys: readonly ForeignKey[];
  /** What no sink can build, by the name of a column or of the part itself. */
  readonly leftOut: readonly (readonly [kind: LeftOutKind, name: string])[];
}

export type LeftOutKind =
  | "check"
  | "collation"
  | "comment"
  | "default"
  | "deferral"
  | "generated"
  | "identity"
  | "index"
  | "invisible"
  | "labels"
  | "partitioning"
  | "policy"
  | "trigger"
  | "update time"
  | "virtual"
  | "zero default"
  | "zerofill";

export interface DefinedColumn {
  readonly name: string;
  /** The type as the source shows it. */
  readonly shown: string;
  /** The type for a server of the same family. Absent if the values would change in it. */
  readonly own?: string | undefined;
  /** The types that `own` needs. */
  readonly types?: readonly SourceType[];
  /** The nearest built-in type of PostgreSQL. If it is absent, the values decide. */
  readonly type?: string | undefined;
  /** The length of a text or the digits of a time, if the source leaves it to the plan whether `type` shows them. */
  readonly size?: number | undefined;
  /** True for a text that a check restricts to JSON. */
  readonly isCheckedJson?: boolean;
  /** True if `type` says less than `shown`, as a text does for an enum. */
  readonly isLoose?: boolean;
  /** The most characters or bytes of a value. Only a source with prefixes in its indexes sets it. */
  readonly length?: number | undefined;
  readonly isRequired: boolean;
  /** True if "a" equals "A" by a collation that only `own` has. */
  readonly ignoresCase?: boolean;
  /** Set for a counter: its next number, or "1" if the largest value decides. */
  readonly next?: string | undefined;
  /** True if a counter of SQLite never gives the id of a deleted row. */
  readonly skipsOldIds?: boolean;
  /** A text is the value as a record has it. */
  readonly default?: { readonly text: string } | "now" | "uuid" | undefined;
  /** Set if the source cuts the current time for this column: the digits of a second that stay. */
  readonly nowDigits?: number | undefined;
}

export interface Index {
  /** Empty if the source has no name for it. The same goes for a foreign key. */
  readonly name: string;
  readonly isUnique: boolean;
  /** False for a full-text, spatial, vector, partial or functional index. */
  readonly isPlain: boolean;
  readonly parts: readonly IndexPart[];
}

export interface IndexPart {
  readonly column: string;
  /** 0 for the whole value. */
  readonly prefix: number;
  readonly isDescending: boolean;
}

export interface ForeignKey {
  readonly name: string;
  readonly columns: readonly string[];
  readonly parent: TableName;
  readonly referenced: readonly string[];
  /** Such as "ON DELETE CASCADE", which all databases write alike. */
  readonly actions: string;
  /** Set if a transaction can leave the check to its commit: how each one begins. */
  readonly deferral?: "DEFERRED" | "IMMEDIATE" | null;
}
