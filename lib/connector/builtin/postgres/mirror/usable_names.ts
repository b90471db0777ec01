/**
 * Gives each column of a source a name that PostgreSQL takes. A name depends only on the source's name, so
 * nothing is stored. Targets have these names, so the rules never change.
 */
import type {
  SourceColumn,
  SourceTable,
} from "../../../../data/table_change.ts";
import type { MigrationStep } from "../../../../mirror/migrations/steps.ts";
import { shortName } from "./sql_names.ts";

const systemColumn = /^(tableoid|xmin|cmin|xmax|cmax|ctid)$/;

/** The result is its own usable name. */
export function usableName(column: string): string {
  return systemColumn.test(column) ? `source_${column}` : shortName(column);
}

export function usableTable(table: SourceTable): SourceTable {
  return {
    ...table,
    key: table.key.map(usableName),
    columns: table.columns.map(usableColumn),
  };
}

export function usableStep<Step extends MigrationStep>(step: Step): Step;
export function usableStep(step: MigrationStep): MigrationStep {
  switch (step.kind) {
    case "rename column":
      return { ...step, from: usableName(step.from), to: usableName(step.to) };
    case "retype":
      return {
        ...step,
        from: usableColumn(step.from),
        to: usableColumn(step.to),
      };
    case "add column":
      return { ...step, column: usableColumn(step.column) };
    case "new key":
      return { ...step, to: step.to.map(usableName) };
    case "drop column":
    case "empty column":
      return { ...step, name: usableName(step.name) };
    default:
      return step;
  }
}

function usableColumn([name, ...types]: SourceColumn): SourceColumn {
  return [usableName(name), ...types];
}
