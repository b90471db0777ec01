/** What the footer of a Parquet file tells a writer that adds files beside it. */
import { type DataType, isSameType } from "../../column_types/data_type.ts";
import type { NotedType } from "../../column_types/usual_type.ts";
import type { BinaryInput } from "../binary_format.ts";
import { ByteReader } from "../byte_reader.ts";
import { columnFor } from "./column_choice.ts";
import { valueTypeOf } from "./column_types.ts";
import { parquetDataType } from "./data_type.ts";
import { damagedFooter, footerOf } from "./file_reader.ts";
import { fileSchema, isOwnFooter } from "./file_schema.ts";
import { Struct } from "./thrift.ts";

/** The note with the type of the rows, as JSON. It also has the omitted fields. A sink's existing files can lack it. */
export const typeNote = "conveyor.type";
/** The note of a file that is a target by itself: the names of the parts that it has got last, as JSON. */
export const partsNote = "conveyor.parts";

/** The note of a run that replaces files: pairs of a column and its `NotedType`, as JSON. */
export const usualNote = "conveyor.usual";

export interface FileFacts {
  readonly type: DataType;
  readonly columnNames: readonly string[];
  /** True if this program has written the file. */
  readonly isOwn: boolean;
  readonly hasTypeNote: boolean;
  readonly notes: ReadonlyMap<string, string>;
}

/** Throws DamagedFile. */
export function factsOf(input: BinaryInput): Promise<FileFacts> {
  return footerOf(input).then(factsIn).catch(damagedFooter);
}

function factsIn(bytes: Uint8Array): FileFacts {
  const footer = new Struct(new ByteReader(bytes), 4);
  const { row, leaves } = fileSchema(footer);
  const isOwn = isOwnFooter(footer);
  // Another program copies the notes when it changes a file.
  const notes = new Map(
    (isOwn && footer.has(5) ? footer.structs(5) : [])
      .map((note) => [note.text(1), note.text(2)]),
  );
  const noted = columnsIn(notes.get(typeNote));
  return {
    type: noted ?? columnFor(parquetDataType(row, leaves)),
    columnNames: row.kind === "object" ? row.names : [],
    isOwn,
    hasTypeNote: noted !== undefined,
    notes,
  };
}

/** The columns of a file, and the earlier columns in its `usualNote`. */
export function notedColumns(file?: FileFacts): Map<string, NotedType> {
  let noted = new Map<string, NotedType>();
  try {
    noted = new Map(JSON.parse(file?.notes.get(usualNote) ?? "[]"));
  } catch {
    // Each column then has its usual type.
  }
  const fields = file && "fields" in file.type ? file.type.fields : [];
  for (const [name, type] of fields) {
    noted.set(name, { ...noted.get(name), type });
  }
  return noted;
}

/** Undefined if the note is missing or damaged. */
function columnsIn(note = ""): DataType | undefined {
  try {
    const type = JSON.parse(note);
    return isSameType(columnFor(type), type) && isWritable(type) &&
        type.kind === "object"
      ? type
      : undefined;
  } catch {
    return undefined;
  }
}

function isWritable(type: DataType): boolean {
  if ("fields" in type) return type.fields.every(([, of]) => isWritable(of));
  return "item" in type ? isWritable(type.item) : !!valueTypeOf(type).leaf;
}
