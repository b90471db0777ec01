/** Folders as Hive names them, such as `country=DE/date=2026-01-31/`, from the parts of a record. */
import { Code, ConveyorError, quote } from "../../../base/errors.ts";
import type { BatchView } from "../../../core/records/batch_view.ts";
import { isNullCell } from "../../../core/records/cell_marks.ts";
import { fieldNamed } from "../../../core/records/field.ts";
import { type DataType, typeAt } from "../column_types/data_type.ts";
import {
  type RecordValue,
  recordValue,
} from "../placeholders/record_values.ts";
import { list, optional, parsed } from "../contract/option.ts";
import { partitionNameBytesMax } from "./limits.ts";

export interface Partition {
  /** Its entry in `partition_by`. */
  readonly text: string;
  /** The text before the `=` of its folders. */
  readonly name: string;
  /** True if the folders have the name and the values of a field at the top of the payload. */
  readonly isField: boolean;
  /** True if a record can lack its value. */
  readonly canLack: boolean;
  /** Throws InvalidArgument. */
  readonly read: RecordValue;
  /** The type of its values, for rows of this type. */
  typeIn(row: DataType): DataType;
}

export const partitionField = optional(
  list(parsed(
    "must be date, hour, a part such as json.country, or date(json.PATH), with an optional NAME= before it",
    (text) => typeof text === "string" ? partitionOf(text) : undefined,
    { kind: "text" },
  )),
  "[Folders as Hive names them](parquet.md#partitions), such as `[date, json.country]`.",
);

/** The folders of a record, with a slash after each. If its type is inferred as `row`, an empty cell can be a missing value. */
export function foldersOf(
  partitions: readonly Partition[],
  batch: BatchView,
  i: number,
  row?: DataType,
): string {
  let path = "";
  for (const partition of partitions) {
    const { text, name, read } = partition, value = read(batch, i);
    const isMissing = value === undefined ||
      value === "" && !!row && isNull(partition, row, batch, i);
    const folder = `${name}=${isMissing ? missing : escaped(value)}`;
    if (folder.length > partitionNameBytesMax) {
      throw new ConveyorError(
        Code.InvalidArgument,
        `The folder for "${text}" must have at most ${partitionNameBytesMax} bytes, found ${
          quote(folder)
        }`,
      );
    }
    path += `${folder}/`;
  }
  return path;
}

/** Decides on an empty text. In a column of another type, each empty cell is NULL. */
function isNull(
  { text, typeIn }: Partition,
  row: DataType,
  batch: BatchView,
  i: number,
): boolean {
  const field = /json\.([^)]*)/.exec(text)?.[1];
  return field !== undefined && batch.hasCells(i) &&
    (!/^(string|json|null)$/.test(typeIn(row).kind) ||
      isNullCell(batch, i, field));
}

const missing = "__HIVE_DEFAULT_PARTITION__";

/** The partition with a name that leaves room for a column of its usual name. */
export function renamed(partition: Partition): Partition {
  return { ...partition, name: `by_${partition.name}`, isField: false };
}

export function isFolderOf(partition: Partition, folder: string): boolean {
  return [partition, renamed(partition)]
    .some(({ name }) => folder.startsWith(`${name}=`));
}

function partitionOf(text: string): Partition | undefined {
  const [, given, unit, inner, plain] =
    /^(?:(\w+)=)?(?:(date|hour)(?:\((.+)\))?|(.+))$/.exec(text) ?? [];
  const part = plain ?? inner;
  const name = given ?? unit ?? escaped(part?.split(".").at(-1) ?? "");
  const field = plain === undefined ? undefined : fieldNamed(plain);
  if (plain !== undefined && !field) return undefined;
  const read = recordValue(
    plain ?? (inner === undefined ? `${unit}` : `${unit}(${inner})`),
  );
  const path = field?.jsonPath;
  return read && {
    text,
    name,
    isField: path?.length === 1 && path[0] === name,
    canLack: part !== undefined,
    read,
    typeIn(row) {
      if (unit === "date") return { kind: "time", form: "date", digits: 0 };
      if (unit === "hour") return { kind: "int" };
      return path ? typeAt(row, path) : { kind: "string" };
    },
  };
}

function escaped(text: string): string {
  return encodeURIComponent(text.toWellFormed()).replaceAll("*", "%2A");
}
