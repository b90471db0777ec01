/** What Avro, Protobuf and JSON Schema have in common. The code of each is loaded on first use. */
import type { BatchView } from "../../../core/records/batch_view.ts";
import type { ByteWriter } from "../../../core/records/byte_writer.ts";
import type { DataType } from "../column_types/data_type.ts";
import type { ByteReader, NoteSkipped } from "./byte_reader.ts";
import type { SchemaColumn } from "./cells/schema_cells.ts";

export const schemaTypes = ["avro", "protobuf", "json"] as const;
export type SchemaType = typeof schemaTypes[number];

export interface Schema {
  readonly type: SchemaType;
  readonly text: string;
  /** The schemas that the text refers to, by the name that it has for them. */
  readonly references: ReadonlyMap<string, Schema>;
  readonly mapping?: Mapping | undefined;
}

/** The options of `value_schema` that change how values and JSON correspond. */
export interface Mapping {
  readonly base64?: boolean | undefined;
  readonly first_branch?: boolean | undefined;
  readonly unpack?: boolean | undefined;
}

/** The metadata that names branches of Avro unions. `avro/branches.ts` has its form. */
export const branchesName = "avro.branches";

/** What a record says about its types beside its payload. An encoder asks only if the schema has a choice. */
export interface TypeNames {
  recordType(): string;
  branches(): string | undefined;
}

export function typeNamesOf(batch: BatchView, i: number): TypeNames {
  return {
    recordType: () => batch.recordType(i),
    branches: () => batch.metadata(i)[branchesName],
  };
}

export interface CodecOptions {
  /** True if messages have Confluent's framing. For Protobuf, the path of the type then comes first. */
  readonly isFramed: boolean;
  /** The type of a Protobuf message that has no path, or that is written. @default the type of the record, or the first */
  readonly message?: string | undefined;
  readonly noteSkipped?: NoteSkipped;
}

/**
 * Reads all of `input`, and appends its JSON. Returns the full name of its type, which can be empty.
 * Throws a Misfit, and then `out` has a part of the JSON.
 */
export type Decode = (
  input: ByteReader,
  out: ByteWriter,
  noteBranches?: (text: string) => void,
) => string;

/**
 * Appends the bytes for a JSON text. Throws a Misfit, or InvalidArgument if it is not JSON. The encoder of a
 * sink also gets the mark of a row of cells.
 */
export type Encode = (
  json: Uint8Array,
  out: ByteWriter,
  cells?: string,
  names?: TypeNames,
) => void;

/** The functions throw InvalidSchema. */
export interface MessageFormat {
  /** With `wanted`, the JSON has the form of that schema, and not of the writer's. */
  decoder(
    schema: Schema,
    options: CodecOptions,
    wanted?: Schema,
  ): Decode | Promise<Decode>;
  encoder(schema: Schema, options: CodecOptions): Encode | Promise<Encode>;
  /** The fields that `encoder` takes at the top of a value. */
  columns(schema: Schema, options: CodecOptions): readonly SchemaColumn[];
  /** The type of the JSON that `decoder` makes with this schema. */
  dataType?(schema: Schema, options: CodecOptions): DataType;
  /** The names of the files that a text imports, without the files that the format has itself. */
  imports?(text: string): readonly string[];
  /** In place of `imports`: one text that also has what `text` needs from other files. */
  withFiles?(text: string, read: ReadFile): Promise<string>;
}

/** Reads a file by its path from the folder of the schema. */
export type ReadFile = (path: string) => string;

const modules: Readonly<Record<SchemaType, URL>> = {
  avro: new URL("./avro/messages.ts", import.meta.url),
  protobuf: new URL("./protobuf/messages.ts", import.meta.url),
  json: new URL("./json_schema/messages.ts", import.meta.url),
};

export async function messageFormat(type: SchemaType): Promise<MessageFormat> {
  return (await import(modules[type].href)).format;
}

/** Each schema that `schema` needs, once and with its name. A schema comes after its references. */
export function referencesOf(schema: Schema): readonly [string, Schema][] {
  const found = new Map<string, Schema>(), seen = new Set<Schema>();
  const visit = (from: Schema): void => {
    if (seen.has(from)) return;
    seen.add(from);
    for (const [name, each] of from.references) {
      visit(each);
      if (!found.has(name)) found.set(name, each);
    }
  };
  visit(schema);
  return [...found];
}
