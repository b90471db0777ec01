/** A table that an earlier copy has left, and what a database must do to change it. */
import type { DataType } from "../../column_types/data_type.ts";
import type { Target } from "../definitions/completion.ts";
import type { Declared } from "../definitions/copied_table.ts";
import type { KeyRule, PlannedPart, Rule } from "../definitions/rules.ts";

/** The reason, if the database refuses a change. */
export type Refused = string | undefined;

export interface TableEditor {
  /** The type that holds each value. */
  readonly textType: string;
  /** True if the swap of `replace` changes types and rows in one step. */
  readonly swapsTypes: boolean;
  /** True if a type has limits. False for SQLite. */
  readonly hasStrictTypes: boolean;
  /** Undefined for a table that is missing, or that the user cannot change. */
  read(targets: readonly Target[]): Promise<(FoundTable | undefined)[]>;
  /** The type that a new table would have for each column of the source. */
  declare(target: Target, found: FoundTable): Promise<readonly Declared[]>;
  /** The type that the sink chooses for such values. */
  choose(type: DataType): ColumnType;
  drop(target: Target, part: FoundPart): Promise<Refused>;
  /** Refuses a type that would change a stored value. */
  retype(table: string, column: FoundColumn, to: ColumnType): Promise<Refused>;
  /** Refuses a column that has a value, or that something uses. */
  dropColumn(table: string, column: string): Promise<Refused>;
  addPrimaryKey(table: string, columns: readonly string[]): Promise<Refused>;
  /** Stores the text of an inventory with each table. */
  save(inventories: ReadonlyMap<string, string>): Promise<void>;
}

export interface ColumnType {
  readonly sql: string;
  /** Set if the column gets the mark that lets values widen it. */
  readonly chosen?: DataType;
  /** True if the type holds each value of the old type, so the rows need no check. */
  readonly isWider?: boolean;
}

export interface FoundTable {
  /** As the option `table` would have it. `children` and the parents of keys have the same spelling. */
  readonly name: string;
  readonly columns: readonly FoundColumn[];
  /** An index that no copy would build is not among them. */
  readonly parts: readonly FoundPart[];
  /** The tables whose foreign keys refer to this one. */
  readonly children: readonly string[];
  /** The text that can have the inventory. */
  readonly comment: string;
}

export interface FoundColumn {
  readonly name: string;
  readonly type: string;
  /** How the sink has typed the column. In MySQL, a chosen column loses its mark with its first rule. */
  readonly mark: "copied" | "chosen" | "lost" | undefined;
  /** A copied column has the `copiedComment` of its declared type in it. */
  readonly comment: string;
  /** True if a view keeps the swap of `replace` from changing the type. */
  readonly isInView?: boolean | undefined;
}

/** In the order in which they can be dropped. */
export const partKinds = [
  "foreign key",
  "counter",
  "default",
  "index",
  "unique index",
  "primary key",
  "not null",
] as const;

export interface TablePart {
  readonly kind: typeof partKinds[number];
  readonly columns: readonly string[];
  /** The name of an index or a key, or the SQL of a default. Else empty. */
  readonly name: string;
  /** Builds the part. Absent if this run cannot build it by a rule. */
  readonly rule?: Rule | undefined;
}

export interface FoundPart extends TablePart {
  /** True if the part itself says that a copy has made it. */
  readonly isMarked?: boolean;
}

export const changesValues = "a stored value would change";
export const hasValues = "it has values";
export const isInUse = "a view, a trigger, an index or a constraint may use it";

/** The columns of the primary key, the unique indexes and the foreign keys. */
export function keyColumns({ parts }: FoundTable): readonly string[] {
  return parts.filter(({ kind }) =>
    kind.endsWith("key") || kind === "unique index"
  )
    .flatMap((it) => it.columns);
}

export function columnParts(
  column: string,
  isNotNull: boolean,
  isCounter: boolean,
  defaultSql: string | null | undefined,
): FoundPart[] {
  const parts: FoundPart[] = [];
  const columns = [column];
  if (isNotNull) {
    const kind = "not null";
    const defined = { name: column, shown: "", isRequired: true };
    const rule = { kind, name: column, column: defined } as const;
    parts.push({ kind, columns, name: "", rule });
  }
  if (isCounter) parts.push({ kind: "counter", columns, name: "" });
  else if (defaultSql) {
    parts.push({ kind: "default", columns, name: defaultSql });
  }
  return parts;
}

export function keyPart(
  key: Omit<KeyRule, "kind" | "parent">,
  table: string,
  isMarked: boolean,
): FoundPart {
  const kind = "foreign key";
  const parent = { table, current: table };
  const { name, columns } = key;
  return { kind, name, columns, isMarked, rule: { ...key, kind, parent } };
}

export function indexPart(
  kind: TablePart["kind"],
  name: string,
  parts: readonly PlannedPart[],
): FoundPart {
  const isUnique = kind !== "index";
  const rule = { kind: "index", name, isUnique, isPlain: true, parts } as const;
  return { kind, name, columns: parts.map((it) => it.column), rule };
}

/** Reads the SQL of an index, if each of its parts is a column or the start of one. */
export function indexedColumns(
  texts: readonly string[],
): readonly PlannedPart[] | undefined {
  const parts = texts.flatMap((text) => {
    const [, quoted, plain] =
      /^\s*(?:substr\(+)?(?:"((?:[^"]|"")*)"|([^\s"(),:]+)(?=$|[\s),:]))/
        .exec(text) ?? [];
    const column = quoted?.replaceAll('""', '"') ?? plain;
    const prefix = Number(/, 1, (\d+)\)( DESC)?$/.exec(text)?.[1] ?? 0);
    const isDescending = text.endsWith(" DESC");
    return column ? { column, prefix, isDescending, isCut: prefix > 0 } : [];
  });
  return parts.length === texts.length ? parts : undefined;
}

/** The comment of a column, with a new mark in the place of its old one. */
export function withMark(comment: string, mark: string): string {
  const old = /Conveyor (copied this type.*?\(\w{8}\)|chose the type .*)/;
  return old.test(comment)
    ? comment.replace(old, mark)
    : `${comment} ${mark}`.trim();
}
