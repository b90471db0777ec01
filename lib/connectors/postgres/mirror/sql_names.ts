/** Names the tables of a target, and quotes names and texts for SQL. */
import { targetName } from "../../shared/mirror/options.ts";
import { mirrorStop, tableLabel } from "../../shared/mirror/stops.ts";
import type { TableName } from "../../shared/contract/contract.ts";
import { identifier } from "../../shared/sql/clauses.ts";
import type { NameRules } from "../../shared/sql/column_names.ts";
import { boundedName, startOf } from "../../shared/sql/definitions/names.ts";
import { mirrorPurpose } from "../../shared/sql/definitions/purposes.ts";
import { postgresNameBytesMax } from "../limits.ts";
import { type Fitting, folded } from "./fitting.ts";

export const defaultTemplate = "{{schema}}.{{table}}";

const systemColumn = /^(tableoid|xmin|cmin|xmax|cmax|ctid)$/;

/** The target of a source's table. The first dot of the template ends the schema. */
export function targetOf(
  options: Fitting & { readonly table: string },
  source: TableName,
): TableName {
  const [schema, ...rest] = (options.table || defaultTemplate).split(".");
  const parts = {
    schema: folded(source.schema, options),
    name: folded(source.name, options),
  };
  const target = {
    schema: shortName(targetName(schema!, parts)),
    name: shortName(targetName(rest.join("."), parts)),
  };
  if (target.schema !== "conveyor") return target;
  throw mirrorStop(
    `Cannot mirror table ${tableLabel(source)} to ${tableLabel(target)}: ` +
      'the schema "conveyor" holds the state of mirrors. Change the option "table", or leave the table out at the source',
  );
}

export const postgresNames: NameRules = {
  isUsable: (name) =>
    name !== "" && !systemColumn.test(name) &&
    startOf(name, postgresNameBytesMax) === name,
  fold: (name) => name,
};

/** A name that is too long keeps its start, and ends with a digest. Targets have these names, so they never change. */
export function shortName(name: string): string {
  return boundedName(name, mirrorPurpose);
}

export function isShortened(name: string): boolean {
  // A character at the end of the start can have four bytes.
  return /_[\da-f]{8}$/.test(name) &&
    startOf(name, postgresNameBytesMax - 4) !== name;
}

export function sqlNameOf({ schema, name }: TableName): string {
  return `${identifier(schema)}.${identifier(name)}`;
}

/** With `E`, the text does not depend on standard_conforming_strings. */
export function literal(text: string): string {
  return `E'${text.replace(/['\\]/g, "$&$&")}'`;
}

/** The start of a name, short enough for a suffix. */
export function stemOf(name: string): string {
  return startOf(name, postgresNameBytesMax - "_old_999".length);
}

/** True for a type that the mirror has renamed, to make room for the source's new definition. */
export function isReplacedType(sql: string): boolean {
  return /_old_\d+"?(\[\])?$/.test(sql);
}
