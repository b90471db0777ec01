/**
 * Gives each column of a source a name that PostgreSQL takes, and the type that the options choose. A name
 * depends only on the source's name and the options. Targets have these names, so the rules never change.
 */
import type {
  SourceColumn,
  SourceTable,
} from "../../../core/records/table_change.ts";
import type { MigrationStep } from "../../shared/mirror/migrations/steps.ts";
import { columnName } from "../../shared/sql/column_names.ts";
import { mirrorPurpose } from "../../shared/sql/definitions/purposes.ts";
import { fittedType, type Fitting, folded } from "./fitting.ts";
import { postgresNames } from "./sql_names.ts";

/** The result is its own usable name. */
export function usableName(column: string, options: Fitting): string {
  return columnName(folded(column, options), postgresNames, mirrorPurpose);
}

export function usableTable(table: SourceTable, options: Fitting): SourceTable {
  return {
    ...table,
    key: table.key.map((name) => usableName(name, options)),
    columns: table.columns.map((column) => usableColumn(column, options)),
  };
}

export function usableStep<Step extends MigrationStep>(
  step: Step,
  options: Fitting,
): Step;
export function usableStep(
  step: MigrationStep,
  options: Fitting,
): MigrationStep {
  const nameOf = (column: string) => usableName(column, options);
  switch (step.kind) {
    case "rename column":
      return { ...step, from: nameOf(step.from), to: nameOf(step.to) };
    case "retype":
      return {
        ...step,
        from: usableColumn(step.from, options),
        to: usableColumn(step.to, options),
      };
    case "add column":
      return { ...step, column: usableColumn(step.column, options) };
    case "new key":
      return { ...step, to: step.to.map(nameOf) };
    case "drop column":
    case "empty column":
      return { ...step, name: nameOf(step.name) };
    default:
      return step;
  }
}

function usableColumn(
  [name, type, ...base]: SourceColumn,
  options: Fitting,
): SourceColumn {
  return [usableName(name, options), fittedType(type, options), ...base];
}
