// Pure: no I/O, no clock, no randomness.
/** Compares the types of columns by their definitions. A migration can give an old name to a new type. */
import type {
  SourceColumn,
  SourceType,
} from "../../../../core/records/table_change.ts";
import { columnHolds } from "../../column_types/column_changes.ts";
import {
  isNameOf,
  typeNamed,
  withoutSize,
} from "../../column_types/postgres_types.ts";

/** With "wider", each old value is a value of the new type, and has the same text. A new label changes no type. */
export function compareTypes(
  [, from]: SourceColumn,
  fromTypes: readonly SourceType[],
  [, to]: SourceColumn,
  toTypes: readonly SourceType[],
): "same" | "wider" | "other" {
  const old = definitionOf(from, fromTypes), now = definitionOf(to, toTypes);
  const hasLabels = old.labels.every((labels, n) =>
    new Set(labels).isSubsetOf(new Set(now.labels[n]))
  );
  if (!hasLabels) return "other";
  if (old.text === now.text) return from === to ? "same" : "wider";
  return keepsText(old.text, now.text) ? "wider" : "other";
}

interface Definition {
  /** Has only the names of built-in types and of extensions. */
  readonly text: string;
  /** The labels of each enum in the text. */
  readonly labels: readonly (readonly string[])[];
}

function definitionOf(sql: string, types: readonly SourceType[]): Definition {
  const labels: (readonly string[])[] = [];
  const textOf = (sql: string): string => {
    if (typeNamed(sql).kind === "list") return `${textOf(sql.slice(0, -2))}[]`;
    const type = types.find((each) => isNameOf(sql, each));
    switch (type?.kind) {
      case "enum":
        labels.push(type.labels);
        return "<enum>";
      case "domain":
        return textOf(type.base);
      case "composite":
        return `<${type.fields.map(([, type]) => textOf(type))}>`;
      case "range":
        return `<range ${textOf(type.subtype)}>`;
      default:
        return sql;
    }
  };
  return { text: textOf(sql), labels };
}

/** More digits behind the point change the text of a number. */
function keepsText(from: string, to: string): boolean {
  const scaleOf = (sql: string) => /,(-?\d+)\)/.exec(sql)?.[1];
  const isPlain = (sql: string) =>
    ["short", "int", "long", "string"].includes(typeNamed(sql).kind);
  const [old, now] = [withoutSize(from), withoutSize(to)];
  return columnHolds(to, from) && (
    isPlain(old) && isPlain(now) ||
    old === now && (to === now || scaleOf(from) === scaleOf(to))
  );
}
