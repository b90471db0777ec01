/**
 * The columns that a data set keeps in the names of its folders, such as `year=2026/country=DE/`. All folders
 * of a listing decide the type of a column together, so `10` is a text beside `007`.
 */
import { Buffer } from "node:buffer";
import { sharedFields } from "../../../core/records/batch_builder.ts";
import { ByteWriter } from "../../../core/records/byte_writer.ts";
import { fieldJson } from "../../../core/records/field.ts";
import {
  JsonFlag,
  type JsonLayout,
  JsonParts,
  scanJson,
} from "../../../core/records/json/json_scan.ts";
import type { DataType } from "../column_types/data_type.ts";
import { TypeSample } from "../column_types/inference.ts";
import { writeTyped } from "../column_types/typed_json.ts";
import { folderColumnsName } from "../sink/folder_fields.ts";

/** Names of columns in folders whose types a source infers. Further columns are texts. */
const folderColumnsMax = 100;

/** The name and the value of each folder, decoded. */
export type Pairs = ReadonlyMap<string, string>;

interface Column {
  readonly name: string;
  readonly type: DataType;
  readonly json: string;
}

const hiveNull = "__HIVE_DEFAULT_PARTITION__";
/** DuckDB up to 1.4 writes this for NULL. The tools that write `hiveNull` mean a text by it. */
const duckNull = "NULL";
const text: DataType = { kind: "string" };

export function isPair(folder: string): boolean {
  return /^[^=.][^=]*=[^=]*$/.test(folder);
}

/** Of a repeated name, the inner folder counts. */
export function pairsOf(folders: readonly string[]): Pairs {
  return new Map(
    folders.filter(isPair).map((folder) =>
      folder.split("=").map(decoded) as [string, string]
    ),
  );
}

/** Hive leaves `+` as it is. Not all writers escape a `%`. */
function decoded(text: string): string {
  return text.replace(/(%[\da-f]{2})+/gi, (escapes) => {
    try {
      return decodeURIComponent(escapes);
    } catch {
      return escapes;
    }
  });
}

/** What the folders of a source have shown of each column. */
export class FolderTypes {
  readonly #samples = new Map<string, TypeSample>();
  readonly #withHiveNull = new Set<string>();

  add(pairs: Pairs): void {
    const samples = this.#samples;
    for (const [name, value] of pairs) {
      if (!samples.has(name)) {
        if (samples.size >= folderColumnsMax) continue;
        samples.set(name, new TypeSample());
      }
      if (value === hiveNull) this.#withHiveNull.add(name);
      if (value === hiveNull || value === duckNull) continue;
      const cell = Buffer.from(JSON.stringify(value));
      samples.get(name)!.add(cell, 0, cell.length, true);
    }
  }

  /** With `isOptional`, the columns are not added to a target that was there before. */
  columnsOf(pairs: Pairs, isOptional: boolean): FolderColumns {
    this.add(pairs);
    const columns = Array.from(pairs, ([name, value]): Column => {
      const type = columnType(this.#samples.get(name)?.type ?? text);
      const mayBeText = type === text && this.#withHiveNull.has(name);
      if (value === hiveNull || value === duckNull && !mayBeText) {
        return { name, type, json: "null" };
      }
      const cell = Buffer.from(JSON.stringify(value)), out = new ByteWriter();
      writeTyped(out, type.kind === "null" ? text : type, cell, 0, cell.length);
      return { name, type, json: Buffer.from(out.written).toString() };
    });
    return new FolderColumns(columns, isOptional);
  }
}

/** As in pyarrow and DuckDB, a fraction is a text: `version=1.10` is not `version=1.1`. */
function columnType(shown: DataType): DataType {
  if (shown.kind === "number") return shown.isInteger ? { kind: "long" } : text;
  return /^(null|boolean|time)$/.test(shown.kind) ? shown : text;
}

/** The columns of one file. A field of the file wins over a folder of its name, in any case of letters. */
export class FolderColumns {
  readonly #columns: readonly Column[];
  readonly #isOptional: boolean;
  readonly #parts = new JsonParts();
  /** For the rows with this layout: the members to add, each after a comma, and the metadata. */
  #layout: JsonLayout | undefined;
  #added: { members: Uint8Array; fields: Uint8Array } | undefined;
  #addedNames = "";

  constructor(columns: readonly Column[], isOptional: boolean) {
    this.#columns = columns;
    this.#isOptional = isOptional;
  }

  /** The columns as text, for `withFolders`. */
  get text(): string {
    return JSON.stringify(this.#columns.map(({ name, json }) => [name, json]));
  }

  /** The type of the records whose rows have this type. */
  typeWith(row: DataType): DataType {
    if (row.kind !== "object") return row;
    const added = this.#lackedBy(row.fields.map(([name]) => name))
      .map(({ name, type }) => [name, type] as const);
    return { ...row, fields: [...row.fields, ...added] };
  }

  /** Adds the columns to the row from `start` to the end of `payload`, if that row is an object. */
  addTo(payload: ByteWriter, start: number, fields: ByteWriter): void {
    const parts = this.#parts;
    const flags = scanJson(payload.view, start, payload.length, parts);
    if (!(flags & JsonFlag.Object)) return;
    if (!parts.layout || parts.layout !== this.#layout) this.#choose(payload);
    const { members, fields: metadata } = this.#added!;
    if (members.length === 0) return;
    payload.length = payload.bytes.lastIndexOf(0x7d, payload.length - 1);
    payload.raw(parts.count > 0 ? members : members.subarray(1)).byte(0x7d);
    fields.raw(metadata);
  }

  #choose(payload: ByteWriter): void {
    const { count, nameStarts, nameEnds, layout } = this.#parts;
    const columns = this.#lackedBy(Array.from(
      { length: count },
      (_, k) => fieldJson(payload, nameStarts[k]! - 1, nameEnds[k]! + 1),
    ) as string[]);
    const names = JSON.stringify(columns.map(({ name }) => name));
    this.#layout = layout;
    if (names === this.#addedNames) return;
    this.#addedNames = names;
    const members = columns
      .map(({ name, json }) => `,${JSON.stringify(name)}:${json}`).join("");
    const metadata = this.#isOptional ? { [folderColumnsName]: names } : {};
    this.#added = {
      members: Buffer.from(members),
      fields: sharedFields({ metadata }),
    };
  }

  #lackedBy(names: readonly string[]): readonly Column[] {
    const own = new Set(names.map((name) => name.toLowerCase()));
    return this.#columns.filter(({ name }) => !own.has(name.toLowerCase()));
  }
}

/** Adds the columns to a corrected row. `columns` is the `text` of the columns of its file. */
export function withFolders(row: Uint8Array, columns: string): Uint8Array {
  const pairs: [string, string][] = JSON.parse(columns);
  const payload = new ByteWriter().raw(row);
  new FolderColumns(
    pairs.map(([name, json]) => ({ name, json, type: text })),
    false,
  )
    .addTo(payload, 0, new ByteWriter());
  return payload.written;
}
