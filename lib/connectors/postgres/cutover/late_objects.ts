// Pure
/** Decides which objects wait for the switch, and how their steps are taken back and validated. */
import { groupsOf } from "./schema/sql_text.ts";
import type { SchemaObject, Step } from "./schema/types.ts";

/** All are in SQL. */
export interface ForeignKey {
  readonly table: string;
  readonly name: string;
  /** "FOREIGN KEY (…) REFERENCES …" */
  readonly definition: string;
  /** For a partitioned table: the partitions that hold its rows. */
  readonly leaves?: readonly string[] | undefined;
}

export function lateStep(
  key: string,
  statements: readonly string[],
  undo: readonly string[],
): Step {
  const effects = { creates: [], discards: [], alters: [], keeps: [] };
  return { key, state: "missing", isLate: true, statements, undo, ...effects };
}

/**
 * The switch reads no row for this key. Before PostgreSQL 18, a partitioned table takes only a valid key. So
 * its partitions get one each, and the table adopts these when they are valid.
 */
export function lateKey(
  key: string,
  { table, name, definition, leaves }: ForeignKey,
): Step {
  const each = (change: string) =>
    (leaves ?? [table]).map((it) => `ALTER TABLE ${it} ${change}`);
  const add = `ADD CONSTRAINT ${name} ${definition}`;
  return {
    ...lateStep(key, each(`${add} NOT VALID`), each(`DROP CONSTRAINT ${name}`)),
    // The application may drop a table meanwhile.
    validation: [
      ...each(`VALIDATE CONSTRAINT ${name}`),
      ...leaves ? [`ALTER TABLE ${table} ${add}`] : [],
    ].map((it) => it.replace("TABLE", "TABLE IF EXISTS")),
  };
}

/** Names each lifted key that the source has neither by its name nor by its definition. The switch brings only the source's. */
export function liftedWarnings(
  lifted: readonly ForeignKey[],
  wanted: readonly SchemaObject[],
): string[] {
  const tables = new Map(wanted.map(({ key, name }) => [key, name]));
  const keys = wanted.filter(({ kind }) => kind === "FK CONSTRAINT");
  return lifted.filter(({ table, name, definition }) =>
    !keys.some((it) =>
      tables.get(it.host!) === table &&
      (it.name === name || it.create.endsWith(` ${definition}`))
    )
  ).map(({ table, name, definition }) =>
    `The mirror has dropped the foreign key ${name} of ${table}, which the source lacks, and the switch does not bring it back. ` +
    `To keep it, run at the target after the switch: ALTER TABLE ${table} ADD CONSTRAINT ${name} ${definition};`
  );
}

/**
 * A foreign key cannot point to a table that is `copied` only at the switch. And only on a replica's writes,
 * no key, trigger or rule acts. Old rows can break a check that is NOT VALID.
 */
export function withLateObjects(
  objects: readonly SchemaObject[],
  copied: ReadonlySet<string>,
  isReplica: boolean,
): SchemaObject[] {
  const late = new Set<string>();
  return objects.map((object) => {
    const { key, kind, host, needs, create } = object;
    const isKey = kind === "FK CONSTRAINT";
    // The rule of a view can be its query.
    const acts = isKey ||
      /^(TRIGGER|RULE)$/.test(kind) && !host?.startsWith("view ");
    const isLate = acts && !isReplica ||
      kind === "CHECK CONSTRAINT" && create.endsWith(" NOT VALID") ||
      needs.some((each) =>
        late.has(each) || isKey && each !== host && copied.has(each)
      );
    if (!isLate) return object;
    late.add(key);
    return { ...object, isLate };
  });
}

/** Gives the late steps of a plan their `undo` and their `validation`. */
export function withLateSteps(
  steps: readonly Step[],
  wanted: readonly SchemaObject[],
): Step[] {
  const objects = new Map(wanted.map((each) => [each.key, each]));
  const children = Map.groupBy(wanted, ({ parent }) => parent);
  const isPartitioned = ({ frame }: SchemaObject) =>
    frame?.includes("\nPARTITION BY ");
  const leavesOf = (table: SchemaObject): string[] =>
    isPartitioned(table)
      ? (children.get(table.key) ?? []).flatMap(leavesOf)
      : [table.name];
  const forced = new Map(
    wanted.filter(({ kind, isLate }) => kind === "SETTING" && isLate)
      .map((each) => [each.host, each]),
  );
  const validations = new Map<string | undefined, string[]>();
  return steps.flatMap((step) => {
    if (!step.isLate) return step;
    const { kind, name, host, needs, create, drop } = objects.get(step.key)!;
    // The comment of a key waits until its table has the key.
    if (validations.get(host)?.push(...step.statements)) return [];
    if (kind !== "FK CONSTRAINT" || / NOT (VALID|ENFORCED)$/.test(create)) {
      const disturbs = host && drop && kind !== "COMMENT";
      return { ...step, undo: disturbs ? [drop] : [] };
    }
    const table = objects.get(host!)!;
    const { statements, undo, validation } = lateKey(step.key, {
      table: table.name,
      name,
      definition: groupsOf(create, / ADD CONSTRAINT \S+ (.*)/ds)[0]!,
      leaves: isPartitioned(table) ? leavesOf(table) : undefined,
    });
    // Forced row security would hide rows from the validation.
    const hiding = [...new Set(needs)].flatMap((it) => forced.get(it) ?? []);
    const all = [
      ...hiding.map(({ drop }) => drop!),
      ...validation!,
      ...hiding.map(({ create }) => create),
    ];
    if (isPartitioned(table)) validations.set(step.key, all);
    return {
      ...step,
      statements: step.statements.flatMap((it) =>
        it === create ? statements : it
      ),
      undo: undo!,
      validation: all,
    };
  });
}
