/**
 * What stays the same for all Parquet files of a folder. pyarrow refuses a file that has a column with the
 * name of one of its folders. So either the file omits the field, or the folder gets another name.
 */
import type { BatchView } from "../../../core/records/batch_view.ts";
import { payloadJson } from "../../../core/records/field.ts";
import type { FileStyle } from "../formats/parquet/file_builder.ts";
import { typeNote } from "../formats/parquet/file_facts.ts";
import { isMembers } from "../formats/typed_values.ts";
import { type DataType, isInteger } from "../column_types/data_type.ts";
import type { KnownFile } from "./folder_survey.ts";
import { type Partition, renamed } from "./partitions.ts";

export interface FolderForm {
  /** False for a folder whose files lack the `typeNote`, such as those of another program. */
  readonly isNew: boolean;
  /** For each partition: the files omit its field, or its folders are renamed, or neither. */
  readonly roles: readonly ("omitted" | "renamed" | "plain")[];
}

export function oldForm(partitions: readonly Partition[]): FolderForm {
  return { isNew: false, roles: partitions.map(() => "plain") };
}

/** There must be a file. A folder can have files with and without the `typeNote`. */
export function formOfFiles(
  files: readonly KnownFile[],
  partitions: readonly Partition[],
): FolderForm {
  const noted = files.filter(({ hasTypeNote }) => hasTypeNote);
  const models = noted.length > 0 ? noted : files;
  return {
    isNew: noted.length > 0,
    roles: partitions.map(({ name, isField }, n) => {
      if (!models[0]!.folders[n]!.startsWith(`${name}=`)) return "renamed";
      const isKept = models.some((each) => each.columnNames.includes(name));
      return isField && !isKept ? "omitted" : "plain";
    }),
  };
}

/** pyarrow reads such a name of a folder as a number, and spells it in another way: `007`, `-0`, `0x10`. */
const paddedNumber = /^(-?0\d+|-0|0x[\da-f]{1,16})$/i;

/** The form of a new folder, by its first batch. A folder is renamed if readers would not get its field back. */
export function formOfBatch(
  batch: BatchView,
  partitions: readonly Partition[],
): FolderForm {
  const names = new Set<string>(), padded = new Set<string>();
  for (let i = 0; partitions.length > 0 && i < batch.count; i++) {
    for (const [name, value] of membersOf(batch, i)) {
      names.add(name);
      if (typeof value === "string" && paddedNumber.test(value)) {
        padded.add(name);
      }
    }
  }
  const others = [...names].filter((name) =>
    !partitions.some((each) => each.isField && each.name === name)
  );
  return {
    isNew: true,
    roles: partitions.map(({ name, isField }) => {
      const isUnfit = name.startsWith("_") || isTaken(name, others) ||
        isField && (padded.has(name) || others.length === 0);
      return isUnfit ? "renamed" : isField ? "omitted" : "plain";
    }),
  };
}

function membersOf(batch: BatchView, i: number): [string, unknown][] {
  try {
    const json = payloadJson(batch, i);
    return isMembers(json) ? Object.entries(json) : [];
  } catch {
    return [];
  }
}

/** For DuckDB, the case of letters does not count. */
function isTaken(folder: string, columns: readonly string[]): boolean {
  const name = decodeURIComponent(folder).toLowerCase();
  return columns.some((column) => column.toLowerCase() === name);
}

/** Tells if a later batch, or the form of an old folder, keeps pyarrow from reading a partition's field. */
export function partitionFault(
  form: FolderForm,
  partitions: readonly Partition[],
  type: DataType,
  prefix: string,
): { readonly warning: string; readonly column: string } | undefined {
  if (partitions.length === 0 || !("fields" in type)) return undefined;
  const folders = prefix.split("/").slice(-1 - partitions.length, -1);
  const columns = type.fields.map(([name]) => name);
  for (const [n, { name }] of partitionsIn(form, partitions).entries()) {
    const isOmitted = form.roles[n] === "omitted";
    const what = isOmitted
      ? paddedNumber.test(folders[n]!.slice(name.length + 1)) &&
        "can drop the leading zeros in the name of a folder"
      : isTaken(name, columns) && "refuses a folder with the name of a column";
    if (!what) continue;
    return {
      warning:
        `Partition is unfit for pyarrow, which ${what}. Write to a new folder, with another name in "partition_by", such as "by_${name}=…"`,
      column: name,
    };
  }
}

/** The partitions with the names that their folders have. */
export function partitionsIn(
  { roles }: FolderForm,
  partitions: readonly Partition[],
): readonly Partition[] {
  return partitions.map((each, n) =>
    roles[n] === "renamed" ? renamed(each) : each
  );
}

export function styleIn(
  form: FolderForm,
  partitions: readonly Partition[],
  type: DataType,
): Omit<FileStyle, "compression"> {
  const omitted = partitions.filter((_, n) => form.roles[n] === "omitted")
    .map(({ name }) => name);
  // Parquet has no file without columns.
  const hasOthers = "fields" in type &&
    type.fields.some(([name]) => !omitted.includes(name));
  const pandas = pandasNote(partitionsIn(form, partitions), type);
  return {
    omitted: hasOthers ? omitted : [],
    notes: form.isNew
      ? { [typeNote]: JSON.stringify(type), ...pandas && { pandas } }
      : undefined,
  };
}

/** Without this note, pandas takes folders as categories, and refuses a missing value among them. */
function pandasNote(
  partitions: readonly Partition[],
  row: DataType,
): string | undefined {
  const columns = partitions.filter(({ canLack }) => canLack).map((each) => {
    const name = decodeURIComponent(each.name);
    const numpy_type = `${arrowName(each.typeIn(row))}[pyarrow]`;
    const pandas_type = "object";
    return { name, field_name: name, pandas_type, numpy_type, metadata: null };
  });
  return columns.length === 0
    ? undefined
    : JSON.stringify({ index_columns: [], column_indexes: [], columns });
}

function arrowName(type: DataType): string {
  if (isInteger(type)) return type.kind === "ulong" ? "uint64" : "int64";
  if (type.kind === "time" && type.form === "date") return "date32[day]";
  if (type.kind === "boolean") return "bool";
  return type.kind === "double" ? "double" : "large_string";
}
