// Pure
/** What the decisions about a schema from MySQL share. */
import type { Step } from "../../../postgres/cutover/schema/types.ts";
import type { Column, Definition } from "../../shown_table.ts";
import type { DefinedColumn } from "../../../shared/contract/table_definition.ts";
import type {
  LossKind,
  PlannedTable,
} from "../../../shared/sql/definitions/plan.ts";
import type { TargetColumn, TargetTable } from "./target_schema.ts";

export interface TablePair {
  readonly source: Definition;
  readonly plan: PlannedTable;
  readonly target: TargetTable;
  /** The source's name, for people. */
  readonly label: string;
  /** The source's columns that identify a row. Empty without a key. */
  readonly key: readonly string[];
  /** The mirrored columns, by the source's names in lower case. */
  readonly columns: ReadonlyMap<string, ColumnPair>;
}

export interface ColumnPair {
  readonly source: Column;
  readonly planned: DefinedColumn;
  /** What the plan loses under the name of this column. */
  readonly losses: readonly LossKind[];
  /** Has the type that the column will have, after `retyping`. */
  readonly target: TargetColumn;
  /** The type that the mirror gives such a column. */
  readonly plainType: string;
  /** The clauses of ALTER TABLE that give the column its type. */
  readonly retyping?: string;
}

/** One thing that the source's schema has. With only `object` and `id`, the target has it too. */
export interface Part {
  /** Its kind and its name at the source: "index shop.orders.total". */
  readonly object: string;
  /** Names it in `conveyor.cutover_objects`, also after a rename. */
  readonly id?: string | undefined;
  /** Makes it in an ALTER TABLE. */
  readonly clause?: string | undefined;
  readonly statements?: readonly string[];
  readonly late?: Step;
  /** Says why it cannot be made. */
  readonly reason?: string | undefined;
  /** Says how the target's own differs from it. */
  readonly warning?: string | undefined;
}
