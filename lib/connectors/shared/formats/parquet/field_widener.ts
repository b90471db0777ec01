/**
 * Gives a Parquet file of this writer a wider schema, and reads only the fields that change. So a key that comes late
 * in a large input costs little.
 *
 *   in the file       in the schema        its pages are
 *   id: long          id: long             copied
 *   user: {a}         user: {a, b}         read and written again
 *                     late: text           nulls
 */
import { sameBytes } from "../../../../base/same_bytes.ts";
import { ByteWriter } from "../../../../core/records/byte_writer.ts";
import { type DataType, isSameType } from "../../column_types/data_type.ts";
import type { BinaryInput } from "../binary_format.ts";
import { codecNames, magic } from "./codes.ts";
import { widerColumn } from "./column_choice.ts";
import { valueTypeOf } from "./column_types.ts";
import { appendFooter, FileBuilder, type FileStyle } from "./file_builder.ts";
import { type Footer, footerOf, groupFiles, RowGroup } from "./file_joiner.ts";
import { TooNarrow, widenedFiles } from "./file_widener.ts";
import { type Fields, writeStruct } from "./thrift.ts";

/** An outermost field of a row group: its part of the schema, and the pages of its leaves. */
interface StoredField {
  readonly name: string;
  readonly elements: readonly Fields[];
  readonly columns: RowGroup["columns"];
}

const decoder = new TextDecoder("utf-8", { ignoreBOM: true });

/** As `widenedFiles`, for a file of the type `own`. Each file that it yields is valid until the next one. */
export async function* widenedGroups(
  input: BinaryInput,
  own: DataType,
  type: DataType,
  style: FileStyle,
): AsyncGenerator<Uint8Array> {
  const footer = footerOf(nullRows(type, 0, style));
  const wanted = new Map(fieldsIn(footer, []).map((it) => [it.name, it]));
  const before = typesIn(own), after = typesIn(type);
  const stays = ({ name, elements, columns }: StoredField): boolean =>
    wanted.has(name) && isSameType(before.get(name)!, after.get(name)!) &&
    sameBytes(bytesOf(elements), bytesOf(wanted.get(name)!.elements)) &&
    columns.every(({ column }) => codecNames[column[4]] === style.compression);
  for await (const file of groupFiles(input)) {
    using old = new RowGroup(), made = new RowGroup();
    const stored = addFile(old, file), { rows } = old;
    const fields = new Map(stored.filter(stays).map((it) => [it.name, it]));
    const changed = stored.filter(({ name }) => !fields.has(name));
    const rest: DataType = {
      kind: "object",
      fields: [...after].filter(([name]) => !fields.has(name)),
    };
    const out = new ByteWriter();
    const pieces = changed.length > 0
      ? widenedFiles(
        inputOf(writeFile(out, footer, changed, rows)),
        rest,
        style,
      )
      : [nullRows(rest, Number(rows), style)];
    try {
      for await (const piece of pieces) {
        for (const field of addFile(made, piece)) fields.set(field.name, field);
      }
    } catch (error) {
      throw error instanceof TooNarrow
        ? new TooNarrow(widerColumn(type, error.needed))
        : error;
    }
    yield writeFile(
      out,
      footer,
      Array.from(wanted.keys(), (it) => fields.get(it)!),
      rows,
    );
    out.free();
  }
}

/** Returns the fields of the group. */
function addFile(group: RowGroup, file: Uint8Array): StoredField[] {
  const footer = footerOf(file);
  group.add(file, footer);
  return fieldsIn(footer, group.columns);
}

/** The schema is a list, in which each element is followed by its children. */
function fieldsIn(
  { 2: schema }: Footer,
  columns: RowGroup["columns"],
): StoredField[] {
  const fields: StoredField[] = [];
  for (let at = 1, leaves = 0; at < schema.length;) {
    const start = at, firstLeaf = leaves;
    for (let open = 1; open > 0; at++) {
      const children = schema[at]![5] ?? 0;
      if (children === 0) leaves++;
      open += children - 1;
    }
    fields.push({
      name: decoder.decode(schema[start]![4]),
      elements: schema.slice(start, at),
      columns: columns.slice(firstLeaf, leaves),
    });
  }
  return fields;
}

/** Replaces the content of `out` with a file of these fields. */
function writeFile(
  out: ByteWriter,
  footer: Footer,
  fields: readonly StoredField[],
  rows: bigint,
): Uint8Array {
  const columns = fields.flatMap((it) => it.columns);
  out.length = 0;
  out.raw(magic).reserve(
    columns.reduce((sum, it) => sum + Number(it.column[7]) + 512, 0),
  );
  const chunks = columns.map(({ column, pages }) => {
    const start = BigInt(out.length);
    for (const each of pages) out.raw(each);
    return { 2: 0n, 3: { ...column, 9: start } };
  });
  const unpackedBytes = columns.reduce((sum, it) => sum + it.column[6], 0n);
  return appendFooter(out, {
    ...footer,
    2: [
      { ...footer[2][0], 5: fields.length },
      ...fields.flatMap((it) => it.elements),
    ],
    3: rows,
    4: rows > 0n ? [{ 1: chunks, 2: unpackedBytes, 3: rows }] : [],
  });
}

function nullRows(type: DataType, count: number, style: FileStyle): Uint8Array {
  const file = new FileBuilder(valueTypeOf(type), style);
  for (let row = 0; row < count; row++) {
    file.addNull(file.root);
    file.countRow(0);
    if (file.isPageFull) file.endPage();
  }
  return file.end();
}

function typesIn(type: DataType): ReadonlyMap<string, DataType> {
  return new Map("fields" in type ? type.fields : []);
}

function bytesOf(elements: readonly Fields[]): Uint8Array {
  return writeStruct(new ByteWriter(), { 1: elements }).written;
}

function inputOf(file: Uint8Array): BinaryInput {
  return {
    size: file.length,
    readAt: (at, length) => file.subarray(at, at + length),
  };
}
