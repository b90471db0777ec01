// Pure: no I/O, no clock, no randomness.
/** The part of a copy's plan that depends on the other tables of the run. First and later runs share it. */
import type { ForeignKey } from "../../contract/table_definition.ts";
import type { TableOptions } from "../options.ts";
import type { Target } from "./completion.ts";
import type { KeyRule } from "./rules.ts";

export interface KeyedTable {
  readonly target: Target;
  readonly options: Pick<TableOptions, "on_conflict">;
}

export interface PlannedKey {
  readonly source: ForeignKey;
  /** Undefined if the run does not copy it. */
  readonly parent: Target | undefined;
  /** Has the target's names. Undefined if the key is left out. */
  readonly rule: KeyRule | undefined;
  /** True if a row can arrive before its parent, or without it. */
  readonly mayRefuse: boolean;
}

/** `all` is in the order of the writes. A draft gets its keys after all rows, so the order does not matter to it. */
export function planKeys<Table extends KeyedTable>(
  table: Table,
  all: readonly Table[],
  hasDrafts: boolean,
  namesIn: (table: Table) => (column: string) => string,
): readonly PlannedKey[] {
  const isUpdated = table.options.on_conflict !== "error";
  return table.target.source.definition.keys.map((key) => {
    const n = all.findIndex(({ target: { source } }) =>
      source.name === key.parent.name && source.schema === key.parent.schema
    );
    const parent = all[n];
    const mayRefuse = !parent || !hasDrafts && n >= all.indexOf(table);
    const rule: KeyRule | undefined = !parent || mayRefuse && isUpdated
      ? undefined
      : {
        ...key,
        kind: "foreign key",
        columns: key.columns.map(namesIn(table)),
        parent: parent.target,
        referenced: key.referenced.map(namesIn(parent)),
      };
    return { source: key, parent: parent?.target, rule, mayRefuse };
  });
}
