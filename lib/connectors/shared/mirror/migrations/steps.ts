// Pure: no I/O, no clock, no randomness.
/**
 * Turns two descriptions of a table into the steps that make a copy of the first a copy of the second.
 * Tables, columns and partitions are matched by their ids. No step drops a table or a column.
 */
import type { TableName } from "../../contract/contract.ts";
import type {
  SourceColumn,
  SourcePartition,
  SourceTable,
  SourceType,
  TableNotice,
} from "../../../../core/records/table_change.ts";
import { partitionsOf } from "./partitions.ts";
import { compareTypes } from "./type_definitions.ts";

/** Each step has the names that the steps before it have left. */
export type MigrationStep =
  /** If the place of `to` is taken, its table first moves to the place of `aside`. */
  | {
    readonly kind: "rename table";
    readonly from: TableName;
    readonly to: TableName;
    readonly aside: TableName;
  }
  /** The partition has left the table. With `keepsRows`, its rows stay in the copy. */
  | {
    readonly kind: "drop partition";
    readonly partition: SourcePartition;
    readonly keepsRows: boolean;
  }
  | {
    readonly kind: "rename column";
    readonly from: string;
    readonly to: string;
  }
  /** With `keepsValues`, each old value is a value of the new type, with the same text. Otherwise a copy follows. */
  | {
    readonly kind: "retype";
    readonly from: SourceColumn;
    readonly to: SourceColumn;
    readonly keepsValues: boolean;
  }
  /** All rows get the value. The target may have a column of this name already. */
  | {
    readonly kind: "add column";
    readonly column: SourceColumn;
    readonly value: string | null;
  }
  /** A copy follows. */
  | {
    readonly kind: "new key";
    readonly from: readonly string[];
    readonly to: readonly string[];
  }
  /** The source has dropped the column. It keeps its values, and new rows have none. */
  | { readonly kind: "drop column"; readonly name: string }
  /** The column is excluded, so its values must leave the target. The target may lack it. */
  | { readonly kind: "empty column"; readonly name: string };

/** What a copy has. The cluster stores it, so later versions must read this form. */
export interface Description extends TableName {
  /** The ids of the key's columns. */
  readonly key: readonly string[];
  readonly columns: readonly IdentifiedColumn[];
  readonly types: readonly SourceType[];
  /** The columns that the source has dropped or excluded. */
  readonly leftovers: readonly Leftover[];
  readonly partitions: readonly SourcePartition[];
  /** The partitions that have left the table, and whose rows stay. */
  readonly kept: readonly SourcePartition[];
  /** True if `kept` may lack a partition, because there were too many to list. */
  readonly hasUnlisted?: true | undefined;
  readonly isArchive?: boolean;
  /** Excluded columns that may have values from before the first description. The next copy empties them. */
  readonly unchecked?: readonly string[] | undefined;
}

interface IdentifiedColumn {
  readonly id: string;
  readonly column: SourceColumn;
}

interface Leftover {
  readonly id: string;
  readonly name: string;
  readonly isEmpty: boolean;
}

export interface Migration {
  readonly steps: readonly MigrationStep[];
  readonly after: Description;
  /** True if the steps cannot make the old rows right. */
  readonly needsCopy: boolean;
}

/** `tag` is a short text that makes the names unique under which tables and columns are set aside. */
export function planMigration(
  before: Description,
  table: SourceTable,
  notice: TableNotice,
  tag: string,
): Migration {
  const now = descriptionOf(table, notice);
  const old = new Map(before.columns.map(({ id, column }) => [id, column]));
  const { leftovers, steps: leaving } = leftoversOf(before, now, notice, tag);
  const names = new Map([
    ...before.leftovers.map(({ id, name }) => [id, name] as const),
    ...before.columns.map(({ id, column }) => [id, column[0]] as const),
  ]);
  const wanted = new Map([
    ...leftovers.map(({ id, name }) => [id, name] as const),
    ...now.columns.map(({ id, column }) => [id, column[0]] as const),
  ]);
  const moves = new Map(
    Array.from(names, ([id, name]) => [name, wanted.get(id) ?? name]),
  );
  const { steps: dropped, ...parts } = partitionsOf(before, notice, moves);
  const unchecked = notice.hasCopy ? before.unchecked : undefined;
  const steps: MigrationStep[] = [
    ...tableRename(before, table, tag),
    ...(unchecked ? [] : before.unchecked ?? []).filter((name) =>
      !moves.has(name)
    )
      .map((name) => ({ kind: "empty column" as const, name })),
    ...columnRenames(moves, tag),
    ...dropped,
    ...now.columns.flatMap(({ id, column: to }, n): MigrationStep[] => {
      const found = old.get(id);
      if (!found) {
        const value = notice.details?.[n]?.fill ?? null;
        return [{ kind: "add column", column: to, value }];
      }
      const from = found.with(0, to[0]) as unknown as SourceColumn;
      const change = compareTypes(from, before.types, to, now.types);
      return change === "same"
        ? []
        : [{ kind: "retype", from, to, keepsValues: change === "wider" }];
    }),
  ];
  if (`${before.key}` !== `${now.key}`) {
    const from = before.key.map((id) => wanted.get(id)!);
    steps.push({ kind: "new key", from, to: table.key });
  }
  // Changes do not tell a new column from an old one with its name, and a detached partition sends none.
  const needsCopy =
    steps.some((step) =>
      step.kind === "new key" || step.kind === "retype" && !step.keepsValues ||
      step.kind === "add column" && moves.has(step.column[0])
    ) ||
    before.kept.some(({ id }) => now.partitions.some((it) => it.id === id));
  return {
    steps: [...steps, ...leaving],
    after: { ...now, leftovers, ...parts, unchecked },
    needsCopy,
  };
}

/** For a table that takes over the copy of another one with its name. Columns are matched by their names. */
export function planReplacement(
  before: Description,
  table: SourceTable,
  notice: TableNotice,
  tag: string,
): Migration {
  const ids = new Map([
    ...descriptionOf(table, notice).columns.map(({ id, column }) =>
      [column[0], id] as const
    ),
    ...(notice.excluded ?? []).map(({ id, name }) => [name, id] as const),
  ]);
  const idOf = (name: string): string => ids.get(name) ?? `${tag} ${name}`;
  const columns = before.columns.map(({ column }) => ({
    id: idOf(column[0]),
    column,
  }));
  const renumbered = {
    ...before,
    key: before.key.map((id) =>
      columns[before.columns.findIndex((it) => it.id === id)]!.id
    ),
    columns,
    leftovers: before.leftovers.map((it) => ({ ...it, id: idOf(it.name) })),
    partitions: [],
  };
  const plan = planMigration(renumbered, table, notice, tag);
  const isAdding = plan.steps.some(({ kind }) => kind === "add column");
  return { ...plan, needsCopy: plan.needsCopy || isAdding };
}

/** For a table without a description. An earlier pipeline may have sent the columns that are now excluded. */
export function planStart(table: SourceTable, notice: TableNotice): Migration {
  const names = (notice.excluded ?? []).map(({ name }) => name);
  const unchecked = names.length > 0 ? names : undefined;
  return planMigration(
    { ...descriptionOf(table, notice), unchecked },
    table,
    notice,
    "",
  );
}

/** The description of a copy that has nothing from earlier times. */
export function descriptionOf(
  { schema, name, key, columns: given }: SourceTable,
  { types, details, partitioning, isArchive }: TableNotice,
): Description {
  const columns = given.map((column, n) => ({
    id: details?.[n]?.id ?? column[0],
    column,
  }));
  return {
    schema,
    name,
    key: key.map((name) => columns.find((it) => it.column[0] === name)!.id),
    columns,
    types,
    leftovers: [],
    partitions: partitioning?.partitions ?? [],
    kept: [],
    ...isArchive && { isArchive },
  };
}

function tableRename(
  before: TableName,
  { schema, name }: TableName,
  tag: string,
): MigrationStep[] {
  if (before.schema === schema && before.name === name) return [];
  return [{
    kind: "rename table",
    from: { schema: before.schema, name: before.name },
    to: { schema, name },
    aside: { schema, name: asideName(name, tag) },
  }];
}

/** A leftover keeps its name until another column needs it. */
function leftoversOf(
  before: Description,
  now: Description,
  { excluded = [] }: TableNotice,
  tag: string,
): { leftovers: Leftover[]; steps: MigrationStep[] } {
  const ids = new Set(now.columns.map(({ id }) => id));
  const taken = new Set(now.columns.map(({ column }) => column[0]));
  const steps: MigrationStep[] = [];
  const leftovers = [
    ...before.leftovers,
    ...before.columns.map(({ id, column }) => ({
      id,
      name: column[0],
      isEmpty: false,
    })),
  ].filter(({ id }) => !ids.has(id)).map(({ id, name: old, isEmpty }) => {
    const name = taken.has(old) ? asideName(old, tag) : old;
    // A dropped column can have the same kind of values as the excluded column with its name.
    const isExcluded = excluded.some((each) =>
      each.id === id || each.name === old ||
      old.startsWith(asideName(each.name, ""))
    );
    if (!isEmpty && isExcluded) {
      steps.push({ kind: "empty column", name });
      return { id, name, isEmpty: true };
    }
    if (before.columns.some((each) => each.id === id)) {
      steps.push({ kind: "drop column", name });
    }
    return { id, name, isEmpty };
  });
  return { leftovers, steps };
}

/** Orders the renames so that each finds its new name free. A circle goes through a further name. */
function columnRenames(
  moves: ReadonlyMap<string, string>,
  tag: string,
): MigrationStep[] {
  const open = new Map(moves.entries().filter(([from, to]) => from !== to));
  const steps: MigrationStep[] = [];
  while (open.size > 0) {
    const free = open.entries().find(([, to]) => !open.has(to));
    const [from, last] = free ?? open.entries().next().value!;
    const to = free ? last : asideName(from, tag);
    steps.push({ kind: "rename column", from, to });
    open.delete(from);
    if (!free) open.set(to, last);
  }
  return steps;
}

/** Has at most 63 bytes with a tag of 8, which every target takes. */
export function asideName(name: string, tag: string): string {
  const { read } = new TextEncoder().encodeInto(name, new Uint8Array(40));
  return `${name.slice(0, read)}_old_${tag}`;
}
