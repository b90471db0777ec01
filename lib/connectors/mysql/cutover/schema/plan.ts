/**
 * Decides what the target needs for the source's schema. A table that the mirror has made gets what it lacks, and
 * loses what a cutover gave it and the source has dropped since. A table of the application is never changed.
 */
import { isLeftOut, leaveOutFlags } from "../../../shared/cutover/leave_out.ts";
import type { Obstacle } from "../../../shared/cutover/move.ts";
import { nameKey } from "../../../shared/placeholders/table_patterns.ts";
import { identifier } from "../../../shared/sql/clauses.ts";
import type { Step } from "../../../postgres/cutover/schema/types.ts";
import { differenceOf, removal } from "../../../postgres/cutover/steps.ts";
import { ruleId, typeId } from "../../../postgres/mirror/cutover_rules.ts";
import { allowNullSql } from "../../../postgres/mirror/columns.ts";
import { listings } from "./behaviour.ts";
import { columnParts, defaultId } from "./column_parts.ts";
import { commentSteps } from "./comments.ts";
import { cutoverPurpose } from "../../../shared/sql/definitions/purposes.ts";
import { ruleName } from "../../../shared/sql/definitions/names.ts";
import type { IndexRule } from "../../../shared/sql/definitions/rules.ts";
import { checkPart, indexPart, keyPart } from "./key_parts.ts";
import type { Program, SourceSchema } from "./source_schema.ts";
import type { TargetName } from "./target_schema.ts";
import type { Part, TablePair } from "./types.ts";

export interface Schemas extends Pick<SourceSchema, "programs" | "hidden"> {
  /** By the `nameKey` of the source's table. */
  readonly tables: ReadonlyMap<string, TablePair>;
  readonly names: readonly TargetName[];
  /** The ids of the parts that a cutover has made. */
  readonly created: ReadonlySet<string>;
  /** The constraints that rows break. */
  readonly broken: readonly Obstacle[];
  readonly leaveOut: readonly string[];
  /** The time zone of a datetime. */
  readonly zone: string;
  /** Gives an index or a key the spelling of the target's names. */
  spell(name: string): string;
}

export interface SchemaPlan {
  /** The late ones come last. */
  readonly steps: readonly Step[];
  readonly lateObstacles: readonly Obstacle[];
  readonly warnings: readonly string[];
}

/** Without one of these, the target would take rows that the source refuses, or the other way round. */
const vital = /^(unique key|foreign key|counter|update time) /;
/** The mirror makes these for cascades. An index of the source takes their place. */
const cascadeIndex = /^conveyor_[\da-f]{16}$/;

const triggerNote =
  ". A trigger stops a mirror that may not set session_replication_role. Then leave it out, and make it after the switch";

export function planSchema(schemas: Schemas): SchemaPlan {
  const { tables, broken, leaveOut } = schemas, freeName = indexNamer(schemas);
  const steps: Step[] = [],
    lacking: string[] = [],
    warnings: string[] = [],
    behind = programsBehind(schemas);
  for (const table of tables.values()) {
    const parts = partsOf(schemas, table, (index) => freeName(table, index)),
      due: Part[] = [];
    for (const part of parts) {
      const { object, reason } = part, [step] = additions(table, [part]);
      if (part.warning) warnings.push(part.warning);
      if (reason) behind.push({ object, reason });
      else if (!step || broken.some((it) => it.object === object)) continue;
      // No wildcard leaves out what can be made.
      else if (leaveOut.includes(object)) behind.push({ object, reason: "" });
      else if (!table.target.isAdopted) due.push(part);
      else if (!vital.test(object)) lacking.push(object);
      else {
        behind.push({
          object,
          reason: `The application's table lacks it:\n${
            differenceOf(step).statement
          }`,
        });
      }
    }
    if (table.target.isAdopted) continue;
    const comments = commentSteps(table, schemas.created);
    steps.push(
      ...removals(schemas, table, parts),
      ...additions(table, typeParts(table), "types"),
      ...additions(table, due),
      ...comments.filter(({ key }) => !leaveOut.includes(key)),
    );
  }
  const left = behind.filter(({ object }) => isLeftOut(leaveOut, object));
  const advice = (words: string) => ({ object, reason }: Obstacle) => ({
    object,
    reason: `${reason}\n${words}: ${leaveOutFlags([object])}`,
  });
  return {
    steps: steps.toSorted((a, b) => +a.isLate - +b.isLate),
    lateObstacles: [
      ...behind.filter((it) => !left.includes(it)).map(
        advice("Make it at the target, or go on without it"),
      ),
      ...broken.map(
        advice("Mend the rows at the source, or go on without the rule"),
      ),
    ],
    warnings: listings({
      "These stay behind": left.map(({ object }) => object),
      "The application's tables lack these, and stay as they are": lacking,
    }).concat(warnings),
  };
}

function partsOf(
  schemas: Schemas,
  table: TablePair,
  freeName: (index: IndexRule) => string,
): Part[] {
  const indexes = table.plan.rules.filter((it) => it.kind === "index");
  const own = table.target.indexes.filter(({ name }) =>
    table.target.isAdopted || !cascadeIndex.test(name)
  );
  const indexed = { ...table, target: { ...table.target, indexes: own } };
  return [
    ...table.columns.values().flatMap((it) =>
      columnParts(table, it, schemas.zone)
    ),
    ...indexes.map((it) => indexPart(indexed, it, () => freeName(it))),
    ...table.plan.keys.map((it) =>
      keyPart(
        table,
        it,
        schemas.tables.get(nameKey(it.parent)),
        schemas.spell(it.name),
      )
    ),
    ...table.source.checks.map((it) => checkPart(table, it)),
  ];
}

function typeParts({ columns, target: { id }, label }: TablePair): Part[] {
  return Array.from(columns.values(), ({ source, target, ...column }) => ({
    object: `type ${label}.${source.name}`,
    // The mirror's own type has nothing to give back.
    id: target.type === column.plainType
      ? undefined
      : typeId(id, target.number, target.type),
    clause: column.retyping,
  }));
}

/** One statement changes all columns, so the server reads the table once. */
function additions(
  table: TablePair,
  parts: readonly Part[],
  kind = "columns",
): Step[] {
  const altered = parts.filter(({ clause }) => clause);
  const alter = `ALTER TABLE ${table.target.sql}\n  ${
    altered.map((it) => it.clause).join(",\n  ")
  }`;
  const step = (
    key: string,
    statements: readonly string[],
    made: readonly Part[],
  ): Step => ({
    ...removal(key, statements),
    state: "missing",
    creates: made.flatMap(({ id }) => id ?? []),
  });
  return [
    ...altered[0] ? [step(`${kind} of ${table.label}`, [alter], altered)] : [],
    ...parts.flatMap((it) =>
      it.statements ? step(it.object, it.statements, [it]) : it.late ?? []
    ),
  ];
}

function removals(
  { created }: Schemas,
  { target, label }: TablePair,
  parts: readonly Part[],
): Step[] {
  const isStale = (id: string) =>
    created.has(id) && !parts.some((it) => it.id === id);
  const of = (kind: string, name: string, statement: string) =>
    removal(`${kind} ${label}.${name}`, [statement]);
  return [
    ...target.indexes.filter(({ name }) =>
      cascadeIndex.test(name) || isStale(ruleId("index", target.id, name))
    )
      .map(({ name, isConstraint }) =>
        of(
          "index",
          name,
          isConstraint
            ? `ALTER TABLE ${target.sql} DROP CONSTRAINT ${identifier(name)}`
            : `DROP INDEX ${identifier(target.schema)}.${identifier(name)}`,
        )
      ),
    ...target.columns.filter((it) =>
      it.defaultSql && isStale(defaultId(target, it, it.defaultSql))
    )
      .map(({ name, sql }) =>
        of(
          "default",
          name,
          `ALTER TABLE ${target.sql} ALTER ${sql} DROP DEFAULT`,
        )
      ),
    ...target.columns.filter((it) =>
      it.isNotNull && isStale(ruleId("not null", target.id, it.number))
    )
      .map(({ name }) => of("not null", name, allowNullSql(target.sql, name))),
  ];
}

/**
 * An index keeps its name, so that later migrations find it. In PostgreSQL it shares the name with all tables and
 * indexes of its schema. So a name that others have, or that MySQL took from a column, begins with its table's.
 */
function indexNamer({ tables, names, spell }: Schemas) {
  const taken = new Set(names.map(nameKey));
  const byName = Map.groupBy(
    [...tables.values()].flatMap((it) => it.source.indexes),
    (it) => it.name,
  );
  return (
    { source, target: { schema, name: table } }: TablePair,
    index: IndexRule,
  ): string => {
    const isOwn = byName.get(index.name)!.length === 1 &&
      index.name !== index.parts[0]!.column &&
      !(index.isUnique && source.keys.some((it) => it.name === index.name));
    const spelled = { ...index, name: spell(index.name) };
    const isTaken = (name: string) => taken.has(nameKey({ schema, name }));
    const name = ruleName(table, spelled, isOwn, cutoverPurpose, isTaken);
    taken.add(nameKey({ schema, name }));
    return name;
  };
}

/** The target has a program if it has one of that kind and name. */
function programsBehind(
  { programs, hidden, tables, names }: Schemas,
): Obstacle[] {
  const kinds: Record<string, string> = {
    view: "vm",
    sequence: "S",
    function: "f",
    procedure: "f",
  };
  const isThere = ({ kind, schema, table, name }: Program): boolean => {
    const found = table
      ? tables.get(nameKey({ schema, name: table }))?.target.triggers
      : names.filter((it) => kinds[kind]?.includes(it.kind)).map((it) =>
        it.name
      );
    return found?.some((it) => it.toLowerCase() === name.toLowerCase()) ?? true;
  };
  return [
    ...programs.filter((it) => !isThere(it)).map(({ kind, schema, name }) => ({
      object: `${kind} ${schema}.${name}`,
      reason: "The command translates no SQL" +
        (kind === "trigger" ? triggerNote : ""),
    })),
    ...hidden.map(([schema, grant]) => ({
      object: `hidden programs ${schema}`,
      reason:
        `The source hides triggers, events or routines from the user. To list them, run there: ${grant}`,
    })),
  ];
}
