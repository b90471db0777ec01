/** The options of the sinks that write records as rows of an SQL table, and the rules between them. */
import { Code, ConveyorError, quote } from "../../../base/errors.ts";
import type { RecordField } from "../../../core/records/field.ts";
import { mirrorConflict, type MirrorOptions } from "../mirror/options.ts";
import type { Facts } from "../contract/facts.ts";
import {
  hasIdempotencyKey,
  readsJson,
  recordFields,
} from "../contract/field_option.ts";
import { inferenceFields } from "../contract/inference_option.ts";
import { hasPlaceholder } from "../placeholders/template.ts";
import {
  choice,
  type Field,
  flag,
  list,
  optional,
  text,
} from "../contract/option.ts";
import {
  type UnknownFields,
  unknownFieldsField,
} from "../sink/unknown_fields.ts";
import type { SnapshotTable } from "../contract/snapshot.ts";
import type { CopiedTable } from "./definitions/copied_table.ts";
import { planTable } from "./definitions/plan.ts";
import { copyPurpose } from "./definitions/purposes.ts";
import type { FormerTypes } from "./replace/former_types.ts";

export interface RowOptions {
  readonly create: boolean;
  readonly infer_types: boolean;
  readonly keep_types?: boolean | undefined;
  readonly columns: ReadonlyMap<string, RecordField> | undefined;
  readonly on_conflict: "error" | "nothing" | "update";
  readonly key: readonly string[] | undefined;
  readonly version: string | undefined;
  readonly tombstones: "dead_letter" | "delete";
  readonly unknown_fields?: UnknownFields | undefined;
}

export interface TableOptions extends RowOptions {
  readonly table: string;
  /** Only PostgreSQL has this option. */
  readonly remove_zero_bytes?: boolean | undefined;
  /** Only SQLite has this option. */
  readonly mixed_columns?: boolean | undefined;
  /** These three are set for a draft. */
  readonly lateKey?: LateKey | undefined;
  readonly formerTypes?: FormerTypes;
  readonly showsOrder?: boolean | undefined;
  /** No option: the primary key at the source, which can be empty. A new table gets it unless `key` is set. */
  readonly sourceKey?: readonly string[] | undefined;
  /** The generated columns of that table. Undefined unless the source has `definitions`. */
  readonly generated?: readonly string[] | undefined;
  /** No option: true if the rows come from a view, whose order the table must keep. */
  readonly isOfView?: boolean | undefined;
  /** No option: set if the source has sent the definition of the table. */
  readonly copied?: CopiedTable | undefined;
}

/** Lets the writer create a draft without its primary key. It then notes the columns of that key here. */
export interface LateKey {
  columns?: readonly string[] | undefined;
}

/** The options for one of the tables of a sink. Throws FailedPrecondition if a `key` for all would merge its rows. */
export function optionsForTable<Options extends TableOptions>(
  options: Options,
  table: string,
  source?: SnapshotTable,
): Options {
  const sourceKey = options.columns ? undefined : source?.key;
  const given = options.key?.map((name) => name.toLowerCase());
  if (
    given && hasPlaceholder(options.table) &&
    sourceKey?.some((name) => !given.includes(name.toLowerCase()))
  ) {
    throw new ConveyorError(
      Code.FailedPrecondition,
      `The rows for the table ${quote(table)} have the primary key (${
        sourceKey.join(", ")
      }), so the key (${
        options.key!.join(", ")
      }) could merge them. Name no key: on_conflict: update then uses that of each table`,
    );
  }
  const copied = sourceKey && source?.definition &&
    {
      schema: source.schema,
      name: source.name,
      definition: planTable(source.definition, copyPurpose),
    };
  const generated = source?.definition?.leftOut
    .flatMap(([kind, name]) => kind === "generated" ? [name] : []);
  const isOfView = source?.isView;
  return { ...options, table, sourceKey, generated, copied, isOfView };
}

export const rowFields: {
  readonly [Name in keyof Required<RowOptions>]: Field<RowOptions[Name]>;
} = {
  create: optional(
    flag,
    "Creates a missing table and its schema, and adds a column for each new field.",
    { default: false },
  ),
  ...inferenceFields,
  columns: optional(recordFields, "The value of each column.", {
    unset: "the payload's fields, by name",
  }),
  on_conflict: optional(
    choice("error", "nothing", "update"),
    "If the row exists, `nothing` keeps it, `update` changes it, and `error` makes a dead letter.",
    { default: "error" },
  ),
  key: optional(
    list(text()),
    "The columns of the unique key for `on_conflict`, and the primary key for `create`.",
    { unset: "by the table's unique keys" },
  ),
  version: optional(
    text(),
    "A column whose value grows with each change. `update` then keeps a row that is newer than the record.",
  ),
  tombstones: optional(
    choice("dead_letter", "delete"),
    "With `delete`, a tombstone of Kafka deletes the row with its key. It needs `on_conflict: update`.",
    { default: "dead_letter" },
  ),
  unknown_fields: unknownFieldsField(
    "a wait or a dead letter, by the source; with `create` a new column",
  ),
};

/** Describes options that do not fit together. */
export function tableConflict(
  options: TableOptions & MirrorOptions,
): string | undefined {
  const { table, create, columns, key, on_conflict, version } = options;
  const conflict = mirrorConflict(options, ["table", table], {
    create,
    infer_types: !options.infer_types,
    columns,
    key,
    version,
    on_conflict: on_conflict !== "error",
    tombstones: options.tombstones === "delete",
    unknown_fields: options.unknown_fields,
  });
  if (conflict || options.mirror) return conflict;
  return table === ""
    ? 'must have "table", or mirror: true'
    : key && on_conflict === "error" && !create
    ? 'has "key", which needs on_conflict: nothing or update'
    : version && on_conflict !== "update"
    ? 'has "version", which needs on_conflict: update'
    : options.tombstones === "delete" && on_conflict !== "update"
    ? "has tombstones: delete, which needs on_conflict: update"
    : undefined;
}

/** `table` names the table in messages. */
export function tableFacts(
  { columns, on_conflict, version, infer_types }: RowOptions,
  table: string,
): Facts {
  return {
    needsJson: readsJson(columns),
    hasTypedColumns: readsJson(columns) && infer_types,
    keyScope: hasIdempotencyKey(columns) ? table : undefined,
    dropsRepeats: on_conflict === "nothing",
    onlyInserts: on_conflict === "error",
    ...on_conflict === "update" && { updatesRows: true },
    overwrites: on_conflict === "update" && !version
      ? 'has on_conflict: update without "version", so a replayed record may overwrite a newer row'
      : undefined,
  };
}
