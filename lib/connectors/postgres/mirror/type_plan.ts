/** Decides how a type of the target gets the source's definition. Names and labels are quoted. */
import type {
  SourceColumn,
  SourceType,
} from "../../../core/records/table_change.ts";
import { mirrorStop } from "../../shared/mirror/stops.ts";
import { columnHolds } from "../../shared/column_types/column_changes.ts";
import {
  isNameOf,
  isTypeName,
} from "../../shared/column_types/postgres_types.ts";
import { identifier } from "../../shared/sql/clauses.ts";
import { literal, sqlNameOf } from "./sql_names.ts";

/** The target's type of the same name. */
export interface FoundType {
  /** "other" is the type of a table or of an extension, which the mirror never changes. */
  readonly kind: "enum" | "domain" | "composite" | "range" | "other";
  /** The labels, or the names of the fields. */
  readonly names: readonly string[];
  /** The base, the subtype, or the types of the fields. */
  readonly parts: readonly string[];
}

/**
 * How far a type may change. "add" is for a notice that may be older than the type. "hold" makes it take the
 * source's values. "equal" also takes away what the source's type has lost, so a copy must follow.
 */
export type TypeGoal = "add" | "hold" | "equal";

/** With "replace", the target's type gets another name, and its columns change table by table. */
export function planType(
  type: SourceType,
  found: FoundType | undefined,
  goal: TypeGoal,
): readonly string[] | "replace" {
  if (!found) return [typeCreation(type)];
  if (found.kind === "other" || type.kind === "extension") return [];
  const plan = found.kind === type.kind
    ? alterations(type, found, goal)
    : "replace";
  return plan === "replace" && goal === "add" ? [] : plan;
}

function alterations(
  type: Exclude<SourceType, { kind: "extension" }>,
  { names, parts }: FoundType,
  goal: TypeGoal,
): readonly string[] | "replace" {
  const alter = `alter type ${sqlNameOf(type)}`;
  const fits = (wanted: string, at: number): boolean =>
    parts[at] === wanted || goal !== "equal" && columnHolds(parts[at]!, wanted);
  switch (type.kind) {
    case "enum":
      return labelChanges(alter, type.labels, names, goal === "equal");
    case "domain":
      return fits(type.base, 0) ? [] : "replace";
    case "range":
      return parts[0] === type.subtype ? [] : "replace";
    case "composite": {
      const shared = type.fields.slice(0, parts.length);
      if (
        shared.length < parts.length ||
        !shared.every(([, type], at) => fits(type, at))
      ) return "replace";
      const renames = shared.flatMap(([name], at) =>
        goal === "add" || names.includes(name)
          ? []
          : `${alter} rename attribute ${identifier(names[at]!)} to ${
            identifier(name)
          }`
      );
      return renames.concat(
        type.fields.slice(parts.length).map(([name, type]) =>
          `${alter} add attribute ${identifier(name)} ${typeSql(type)}`
        ),
      );
    }
    default:
      return type satisfies never;
  }
}

/** A new label in the place of a lost one counts as its new name, which keeps views and defaults. */
function labelChanges(
  alter: string,
  labels: readonly string[],
  found: readonly string[],
  mustEqual: boolean,
): readonly string[] | "replace" {
  const statements: string[] = [];
  const known = found.map((old, at) => {
    const label = labels[at];
    if (
      !mustEqual || labels.includes(old) || label === undefined ||
      found.includes(label)
    ) return old;
    statements.push(
      `${alter} rename value ${literal(old)} to ${literal(label)}`,
    );
    return label;
  });
  const shared = labels.filter((label) => known.includes(label));
  if (mustEqual && known.some((label, at) => label !== shared[at])) {
    return "replace";
  }
  return statements.concat(labels.flatMap((label, at) => {
    if (known.includes(label)) return [];
    const next = labels.slice(at).find((each) => known.includes(each));
    return `${alter} add value ${literal(label)}` +
      (next === undefined ? "" : ` before ${literal(next)}`);
  }));
}

/** The types that a column may use, in the order of their creation. A range brings a multirange of any name. */
export function typesOf(
  [, type]: SourceColumn,
  types: readonly SourceType[],
): SourceType[] {
  const used = [type];
  return types.toReversed().filter((each) => {
    const isUsed = each.kind === "extension" || each.kind === "range" ||
      used.some((sql) => isNameOf(sql.replace(/\[\]$/, ""), each));
    if (isUsed) used.push(...partsOf(each));
    return isUsed;
  }).reverse();
}

function partsOf(type: SourceType): readonly string[] {
  if (type.kind === "composite") return type.fields.map(([, type]) => type);
  if (type.kind === "domain") return [type.base];
  return type.kind === "range" ? [type.subtype] : [];
}

export function typeCreation(type: SourceType): string {
  const name = sqlNameOf(type);
  switch (type.kind) {
    case "enum":
      return `create type ${name} as enum (${type.labels.map(literal)})`;
    case "composite":
      return `create type ${name} as (${
        type.fields.map(([name, type]) =>
          `${identifier(name)} ${typeSql(type)}`
        )
      })`;
    case "domain":
      return `create domain ${name} as ${typeSql(type.base)}`;
    case "range":
      return `create type ${name} as range (subtype = ${
        typeSql(type.subtype)
      })`;
    case "extension":
      return `create extension if not exists ${
        identifier(type.extension)
      } schema ${identifier(type.schema)} cascade`;
    default:
      return type satisfies never;
  }
}

/** Throws unless the text has the form in which the server prints a type. */
export function typeSql(type: string): string {
  if (isTypeName(type)) return type;
  throw mirrorStop(
    `The mirror stops at the type ${
      JSON.stringify(type)
    }, which is no name of a type. Create the table or the column at the target`,
  );
}
