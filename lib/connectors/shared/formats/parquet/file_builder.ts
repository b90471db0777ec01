/** Makes a Parquet file of one row group from the rows of a RowEncoder. All its columns can have nulls. */
import { nextTurn } from "../../../../base/pause.ts";
import { ByteWriter } from "../../../../core/records/byte_writer.ts";
import type { PageCompression } from "../format.ts";
import { parquetPageRows, parquetPagesBytes } from "../limits.ts";
import {
  Converted,
  Logical,
  magic,
  Physical,
  Repetition,
  writerName,
} from "./codes.ts";
import { ValueType } from "./column_types.ts";
import { ColumnWriter } from "./column_writer.ts";
import { jsonType, type LeafType, stringType } from "./leaf_types.ts";
import { Tag } from "./row_encoder.ts";
import { type Fields, writeStruct } from "./thrift.ts";

/** What all files of a folder have in common, besides their columns. */
export interface FileStyle {
  readonly compression: PageCompression;
  /** The fields that are no columns, because the names of folders have their values. */
  readonly omitted?: readonly string[];
  /** The keys and values of the footer. */
  readonly notes?: Readonly<Record<string, string>> | undefined;
}

export async function parquetFile(
  type: ValueType,
  rows: readonly Uint8Array[],
  style: FileStyle,
): Promise<Uint8Array> {
  const file = new FileBuilder(type, style);
  let view: DataView | undefined;
  for (const { buffer, byteOffset, length } of rows) {
    if (buffer !== view?.buffer) view = new DataView(buffer);
    file.addRow(view, byteOffset, length);
    if (!file.isPageFull) continue;
    file.endPage();
    await nextTurn();
  }
  return file.end();
}

export function noteFields(notes: NonNullable<FileStyle["notes"]>): Fields[] {
  return Object.entries(notes).map(([key, text]) => ({ 1: key, 2: text }));
}

/** Ends a file, and returns all written bytes. */
export function appendFooter(file: ByteWriter, footer: Fields): Uint8Array {
  const start = file.length;
  writeStruct(file, footer).reserve(8);
  file.view.setUint32(file.length, file.length - start, true);
  file.length += 4;
  return file.raw(magic).written;
}

/** The place of a value in the file. */
export interface Slot {
  readonly kind: "leaf" | "object" | "list";
  /** Its levels if it is not null. */
  readonly defined: number;
  readonly repeated: number;
  readonly columns: readonly ColumnWriter[];
  /** The fields of an object, the item of a list, or the key and the value of a map. */
  readonly parts: readonly Slot[];
  readonly leaf: LeafType;
  /** The number of the last object that had this field. */
  seenIn: number;
}

const keyType = Object.assign(new ValueType(), { leaf: stringType });

/** Splits rows into columns, as Dremel does it. */
export class FileBuilder {
  readonly root: Slot;
  /** One for each field of a row. */
  readonly fields: readonly Slot[];
  readonly #columns: ColumnWriter[] = [];
  readonly #elements: Fields[];
  readonly #style: FileStyle;
  #view: DataView = new DataView(new ArrayBuffer(0));
  #objects = 0;
  #rows = 0;
  #pageRows = 0;
  #pageBytes = 0;

  constructor({ fields }: ValueType, style: FileStyle) {
    const { omitted = [] } = this.#style = style;
    const { length } = fields.filter(({ name }) => !omitted.includes(name));
    this.#elements = [{ 4: "schema", 5: length }];
    const parts = this.fields = fields.map(({ name, type }) => {
      const columns = this.#columns, elements = this.#elements;
      const before = [columns.length, elements.length] as const;
      const slot = this.#slot(type, [name], 1, 0);
      // The values of an omitted field go to columns that are never written.
      if (omitted.includes(name)) [columns.length, elements.length] = before;
      return slot;
    });
    this.root = {
      kind: "object",
      defined: 0,
      repeated: 0,
      columns: this.#columns,
      parts,
      leaf: jsonType,
      seenIn: 0,
    };
  }

  get isPageFull(): boolean {
    return this.#pageRows >= parquetPageRows ||
      this.#pageBytes >= parquetPagesBytes;
  }

  /** Adds a row of a RowEncoder. */
  addRow(view: DataView, at: number, size: number): void {
    this.#view = view;
    this.#add(this.root, at, 0);
    this.countRow(size);
  }

  /** Adds a value of a RowEncoder to a field. When each field has got one, `countRow` must follow. */
  addValue(field: Slot, view: DataView, repetition = 0): void {
    this.#view = view;
    this.#add(field, 0, repetition);
  }

  addNull(field: Slot): void {
    addAbsent(field, 0, 0);
  }

  countRow(size: number): void {
    this.#pageRows++;
    this.#pageBytes += size;
  }

  endPage(): void {
    for (const column of this.#columns) column.endPage();
    this.#rows += this.#pageRows;
    this.#pageRows = this.#pageBytes = 0;
  }

  /** Returns the whole file. */
  end(): Uint8Array {
    if (this.#pageRows > 0) this.endPage();
    const columns = this.#columns, { notes } = this.#style;
    const file = new ByteWriter().raw(magic), count = BigInt(this.#rows);
    file.reserve(columns.reduce((sum, it) => sum + it.packedBytes + 512, 0));
    const size = columns.reduce((sum, each) => sum + each.unpackedBytes, 0);
    const group = {
      1: columns.map((each) => each.moveTo(file)),
      2: BigInt(size),
      3: count,
    };
    return appendFooter(file, {
      1: 1,
      2: this.#elements,
      3: count,
      4: count > 0n ? [group] : [],
      5: notes && noteFields(notes),
      6: writerName,
      7: columns.map(() => ({ 1: {} })),
    });
  }

  #slot(
    type: ValueType,
    path: readonly string[],
    defined: number,
    repeated: number,
  ): Slot {
    const { kind, fields, item } = type, from = this.#columns.length;
    const own = {
      3: type === keyType ? Repetition.Required : Repetition.Optional,
      4: path.at(-1),
    };
    // Parquet has no group without fields.
    const leaf = kind === "object" ? jsonType : type.leaf;
    const slot = (kind: Slot["kind"], parts: readonly Slot[]): Slot => (
      {
        kind,
        defined,
        repeated,
        columns: this.#columns.slice(from),
        parts,
        leaf,
        seenIn: 0,
      }
    );
    if (kind === "object" && fields.length > 0) {
      this.#elements.push({ ...own, 5: fields.length });
      return slot(
        kind,
        fields.map(({ name, type }) =>
          this.#slot(type, [...path, name], defined + 1, repeated)
        ),
      );
    }
    if (kind === "list" || kind === "map") {
      const isMap = kind === "map", middle = isMap ? "key_value" : "list";
      this.#elements.push(
        {
          ...own,
          5: 1,
          6: isMap ? Converted.Map : Converted.List,
          10: { [isMap ? Logical.Map : Logical.List]: {} },
        },
        { 3: Repetition.Repeated, 4: middle, 5: isMap ? 2 : 1 },
      );
      const part = (type: ValueType, name: string, levels: number): Slot =>
        this.#slot(
          type,
          [...path, middle, name],
          defined + levels,
          repeated + 1,
        );
      return slot(
        "list",
        isMap
          ? [part(keyType, "key", 1), part(item!, "value", 2)]
          : [part(item!, "element", 2)],
      );
    }
    this.#elements.push({ ...own, 1: leaf.physical, ...leaf.element });
    this.#columns.push(
      new ColumnWriter(
        { type: leaf, path, defined, repeated },
        this.#style.compression,
      ),
    );
    return slot("leaf", []);
  }

  /** Adds the value at `at`, and returns the position after it. */
  #add(slot: Slot, at: number, repetition: number): number {
    const view = this.#view, tag = view.getUint8(at++), { parts } = slot;
    if (tag === Tag.Null) {
      addAbsent(slot, slot.defined - 1, repetition);
      return at;
    }
    if (slot.kind === "leaf") {
      const column = slot.columns[0]!;
      column.addLevels(slot.defined, repetition);
      return addValue(slot.leaf, tag, view, at, column.values);
    }
    if (slot.kind === "list") {
      const count = view.getInt32(at, true);
      at += 4;
      if (count === 0) addAbsent(slot, slot.defined, repetition);
      for (let n = 0; n < count; n++) {
        for (const part of parts) {
          at = this.#add(part, at, n === 0 ? repetition : slot.repeated + 1);
        }
      }
      return at;
    }
    const number = ++this.#objects;
    let count = 0;
    for (let index; (index = view.getUint16(at, true)) > 0; count++) {
      const part = parts[index - 1]!;
      part.seenIn = number;
      at = this.#add(part, at + 2, repetition);
    }
    if (count < parts.length) {
      for (const part of parts) {
        if (part.seenIn !== number) addAbsent(part, slot.defined, repetition);
      }
    }
    return at + 2;
  }
}

export function addAbsent(
  { columns }: Slot,
  definition: number,
  repetition: number,
): void {
  for (const column of columns) column.addLevels(definition, repetition);
}

function addValue(
  leaf: LeafType,
  tag: number,
  view: DataView,
  at: number,
  out: ByteWriter,
): number {
  if (tag === Tag.Object) {
    out.text("\x02\0\0\0{}");
    return at + 2;
  }
  const end = at + 4 + view.getInt32(at, true);
  out.range(view, leaf.physical === Physical.Bytes ? at : at + 4, end);
  return end;
}
