/** Compares the table that a database describes with the options of its sink. */
import { Code, ConveyorError, quote } from "../../../base/errors.ts";
import { payloadJson, type RecordField } from "../../../core/records/field.ts";
import type { NotedType } from "../column_types/usual_type.ts";
import { unknownName } from "../contract/option.ts";
import { hidesDeletes } from "../sink/removals.ts";
import type { TableOptions } from "./options.ts";
import type { Precision } from "./precision.ts";

/** A table as its database describes it. */
export interface Catalog<C extends StoredColumn = StoredColumn> {
  /** The name, quoted for SQL. */
  readonly name: string;
  /** Changes with the columns and the unique keys. */
  readonly version: string;
  /** The columns that can be written. */
  readonly columns: readonly C[];
  /** The names of all columns, also of computed ones. */
  readonly names: readonly string[];
  /** True if `create` has made the table with `infer_types`, so that a column has the mark of a `ChosenType`. */
  readonly isTyped: boolean;
  /** The primary key is first. A plain key has no condition and no expression. */
  readonly keys: readonly {
    readonly columns: readonly string[];
    readonly isPlain: boolean;
    readonly matchesNulls: boolean;
  }[];
}

/** The type that the sink has chosen for a column, and widens if a value needs that. It is "null" before the first value. */
export interface ChosenType extends NotedType {
  /** See `spelling.ts`. */
  readonly spelling?: string | undefined;
}

export interface StoredColumn {
  readonly name: string;
  /** The type as SQL, with its length or precision. */
  readonly type: string;
  readonly isArray: boolean;
  /** These two also hold for domains and arrays of such types. */
  readonly isText: boolean;
  readonly isTime: boolean;
  /** True for an interval whose type does not give a number its unit. It counts as a time. */
  readonly needsUnit?: boolean;
  /** True for a type that reads bytes from hex text. */
  readonly isBytes?: boolean;
  /** True for a time without a time zone. */
  readonly dropsOffset: boolean;
  /** True if the type takes each way to write a JSON number or document. */
  readonly keepsSpelling: boolean;
  /** True if the type has no value for an empty text, such as an empty cell of CSV. */
  readonly emptyIsNull: boolean;
  readonly precision: Precision;
  /** The sink checks the values of such a column itself, so the database never rounds or casts them. */
  readonly chosen: ChosenType | undefined;
  /** Set if `create` has made the column for this kind of JSON, in a table that is not typed. Another kind makes it text. */
  readonly madeFor: "bigDecimal" | "boolean" | undefined;
  readonly hasDefault: boolean;
  /** True if a key without this value can still find its row, by a default or a trigger. */
  readonly hasFixedDefault: boolean;
  /** True if the table has a BEFORE INSERT trigger for each row, which can set the value. */
  readonly hasTrigger: boolean;
  readonly isNotNull: boolean;
  /** True if the column is NOT NULL, has no default, and may be read and inserted. */
  readonly isRequired: boolean;
  readonly isIdentity: boolean;
  readonly isAlwaysIdentity: boolean;
}

export type Column<C extends StoredColumn = StoredColumn> = C & {
  readonly index: number;
  /** True if the column is NOT NULL and in a unique key. */
  readonly isKey: boolean;
  /** The part of the record that the option `columns` names. */
  readonly field: RecordField | undefined;
  /** The place of the value in the JSON of the payload, if it has one. */
  readonly jsonPath: readonly string[] | undefined;
};

export interface Table<C extends StoredColumn = StoredColumn>
  extends Pick<Catalog, "name" | "version" | "names" | "isTyped"> {
  readonly onConflict: TableOptions["on_conflict"];
  /** The columns that the sink writes. */
  readonly columns: readonly Column<C>[];
  readonly requiredColumns: readonly C[];
  /** The unique key that `on_conflict` uses. Empty if it uses all of them. */
  readonly key: readonly string[];
  readonly keyColumns: readonly Column<C>[];
  /** True if the key is NULLS NOT DISTINCT. */
  readonly keyMatchesNulls: boolean;
  /** The column that the option `version` names. */
  readonly versionColumn: Column<C> | undefined;
  /** True without the option `columns`. */
  readonly matchesByName: boolean;
  /** What happens to a field without a column. With `add`, it gets one before its record is written. */
  readonly unknownFields: "add" | "ignore" | "dead_letter";
  /** True for a snapshot that does not say which of its columns are generated. Any of them may be. */
  readonly skipsComputed: boolean;
  /** The generated columns of a snapshot's table. If this table computes one too, no value is lost. */
  readonly recomputed: readonly string[];
  /** Set if `create` adds columns. Returns true for a field that can never get a column. */
  readonly cannotAdd?: (field: string) => boolean;
  /** Set if a field can have a column with another name. See `column_names.ts`. */
  readonly aliasesOf?: (field: string) => readonly string[];
  /** True with `infer_types`. An empty cell without quotes is then NULL if the table is typed, or gets a warning. */
  readonly infersTypes: boolean;
  /** True with `mixed_columns`. */
  readonly mixesValues?: boolean | undefined;
  /** True if the columns take the new row of a change, and nothing that would show a delete. */
  readonly hidesDeletes: boolean;
  /** True for the table of an earlier copy, whose rules give way to a refused row. */
  readonly isFollowed?: boolean | undefined;
  /** True with `tombstones: delete`. */
  readonly deletesRows: boolean;
  /** False if a repeated record cannot conflict with its first row, or only if it has an id. */
  readonly detectsRepeats: boolean;
}

/** Throws FailedPrecondition if no record could be written with these options. */
export function tableOf<C extends StoredColumn>(
  catalog: Catalog<C>,
  options: TableOptions,
): Table<C> {
  const writable = catalog.columns.map(({ name }) => name);
  const written = [...options.columns?.keys() ?? writable];
  const { key: wanted = options.copied?.skippingKey, version } = options;
  for (const name of namedColumns(options)) {
    if (writable.includes(name)) continue;
    throw tableMisfit(
      options,
      `${quote(name)} ${unknownName("a writable column", name, writable)}`,
    );
  }
  const keys = catalog.keys.filter(({ columns }) => isSubset(columns, written));
  // Records may have no ids, so a key on other columns comes first.
  const ids = catalog.columns.filter((each) =>
    each.isAlwaysIdentity && !options.columns
  ).map(({ name }) => name);
  const dataKeys = keys.filter(({ columns }) =>
    !columns.some((name) => ids.includes(name))
  );
  const key = wanted || options.on_conflict === "update"
    ? [...dataKeys, ...keys].find(({ columns, isPlain }) =>
      isPlain &&
      (!wanted || isSubset(columns, wanted) && isSubset(wanted, columns))
    )
    : { columns: [] as string[], matchesNulls: false };
  if (!key) {
    const which = wanted ? ` (${wanted.join(", ")})` : "";
    const own = keys.find(({ isPlain }) => isPlain)?.columns.join(", ");
    throw tableMisfit(
      options,
      `on_conflict: ${options.on_conflict} needs a unique key${which} among the written columns. ${
        own ? `The table has the key (${own}). ` : ""
      }Create a unique index, or use a new table`,
    );
  }
  if (
    version && (!written.includes(version) || key.columns.includes(version))
  ) {
    throw tableMisfit(
      options,
      `version must be a column that the stage writes and that is not in the key, found ${
        quote(version)
      }`,
    );
  }
  const columns = catalog.columns.filter(({ name }) => written.includes(name))
    .map((column, index) => columnOf(column, index, catalog, options));
  const maySkip = !!options.sourceKey &&
    options.unknown_fields !== "dead_letter";
  return {
    name: catalog.name,
    version: catalog.version,
    names: catalog.names,
    isTyped: catalog.isTyped,
    infersTypes: options.infer_types,
    mixesValues: options.mixed_columns,
    onConflict: options.on_conflict,
    columns,
    requiredColumns: catalog.columns.filter(({ isRequired }) => isRequired),
    key: key.columns,
    keyColumns: columns.filter(({ name }) => key.columns.includes(name)),
    keyMatchesNulls: key.matchesNulls,
    versionColumn: columns.find(({ name }) => name === version),
    matchesByName: !options.columns,
    unknownFields: unknownFieldsOf(options),
    skipsComputed: maySkip && !options.generated,
    recomputed: (maySkip && options.generated || [])
      .filter((name) => catalog.names.includes(name)),
    hidesDeletes: hidesDeletes(columns.map(({ field }) => field)),
    isFollowed: options.copied?.isFollowed,
    deletesRows: options.tombstones === "delete",
    detectsRepeats: dataKeys.length > 0,
  };
}

function unknownFieldsOf(
  { unknown_fields, create }: TableOptions,
): Table["unknownFields"] {
  return unknown_fields ?? (create ? "add" : "dead_letter");
}

export function isJsonColumn({ type }: StoredColumn): boolean {
  return type === "jsonb" || type === "json";
}

/** The columns that the options name. */
export function namedColumns(
  { columns, key = [], version }: TableOptions,
): readonly string[] {
  return [...columns?.keys() ?? [], ...key, ...version ? [version] : []];
}

export function tableMisfit(
  { table }: TableOptions,
  reason: string,
): ConveyorError {
  return new ConveyorError(
    Code.FailedPrecondition,
    `Cannot write to table ${quote(table)}: ${reason}`,
  );
}

export function keyWarnings(
  options: TableOptions,
  table: Table,
): readonly string[] {
  if (options.on_conflict !== "nothing" || table.detectsRepeats) return [];
  const id = table.columns.find(({ isAlwaysIdentity }) => isAlwaysIdentity);
  return [
    `Table ${quote(options.table)} has no unique key for on_conflict` +
    (id
      ? ` on other columns than ${
        quote(id.name)
      }, so a record without that field`
      : ", so a record") +
    " becomes a second row if it is sent again. " +
    "Add a primary key or a unique index on columns that the stage writes",
  ];
}

function columnOf<C extends StoredColumn>(
  column: C,
  index: number,
  { keys }: Catalog,
  options: TableOptions,
): Column<C> {
  const field = options.columns?.get(column.name);
  const whole = field === payloadJson;
  return {
    index,
    isKey: column.isNotNull &&
      keys.some(({ columns }) => columns.includes(column.name)),
    field,
    jsonPath: !field ? [column.name] : whole ? [] : field.jsonPath,
    ...column,
  };
}

function isSubset(some: readonly string[], all: readonly string[]): boolean {
  return some.every((name) => all.includes(name));
}
