/** Reads the copy of a result in pages. A page has three lines for each row: payload, key and cursor value. */
import {
  queryEventBytes,
  queryEventRows,
} from "../../shared/sql/query/limits.ts";
import type { QueryOptions } from "../../shared/sql/query/options.ts";
import { markedBlobStart } from "../blob_mark.ts";
import type { Database } from "../database.ts";
import {
  cellOf,
  concatOf,
  type CopiedColumn,
  jsonOf,
  objectOf,
  sizeOf,
} from "./value_sql.ts";

export interface PageOptions extends Pick<QueryOptions, "key" | "cursor"> {
  readonly mark_blobs: boolean | undefined;
}

export class Pages {
  readonly #database: Database;
  /** The statements that measure and read the rows after one row id, up to another. */
  readonly #exactSize: string;
  readonly #roughSize: string;
  readonly #lines: string;
  #fetched = 0;
  #mayReadAhead = false;
  #ahead: ArrayBuffer | undefined;

  constructor(
    database: Database,
    table: string,
    columns: readonly CopiedColumn[],
    { key, cursor, mark_blobs }: PageOptions,
  ) {
    const named = (name: string) => columns.find((it) => it.name === name)!;
    const blobStart = mark_blobs ? markedBlobStart : undefined;
    const object = (columns: readonly CopiedColumn[]) =>
      objectOf(columns.map((it) => [it.name, cellOf(it, blobStart)]));
    const line = concatOf([
      object(columns),
      key ? object(key.map(named)) : [],
      cursor ? [jsonOf(named(cursor).copy)] : [],
    ].flatMap((parts) => [...parts, "'\n'"]));
    const [{ encoding } = {}] = database.all<{ encoding?: string }>(
      "pragma encoding",
    );
    // As a blob, a text that is not UTF-8 keeps its bytes.
    const form = encoding === "UTF-8" ? "blob" : "text";
    const rows = `from ${table} where rowid > ? and rowid <= ?`;
    this.#database = database;
    this.#exactSize = `select total(${sizeOf(columns, true)}) as v ${rows}`;
    this.#roughSize = `select total(${sizeOf(columns, false)}) as v ${rows}`;
    this.#lines =
      `select cast(group_concat(${line}, '') as ${form}) as v ${rows}`;
  }

  /** Empty at the end. */
  next(): ArrayBuffer {
    const page = this.#ahead ?? this.#read();
    this.#ahead = undefined;
    return page;
  }

  /** Makes the next page while the source works on the last one, unless rows are so large that each is a page. */
  readAhead(): void {
    try {
      if (this.#mayReadAhead) this.#ahead ??= this.#read();
    } catch {
      // `next` reads the same rows again, and reports the error.
    }
  }

  #read(): ArrayBuffer {
    const from = this.#fetched;
    const resultOf = <T>(statement: string, count: number): T =>
      this.#database.all<{ v: T }>(statement, from, from + count)[0]!.v;
    // The first pages are the sample of `types`. With other rows, it could read a column in another way.
    const size = from < queryEventRows ? this.#exactSize : this.#roughSize;
    let count = queryEventRows;
    while (count > 1 && resultOf<number>(size, count) > queryEventBytes) {
      count >>= 1;
    }
    const text =
      resultOf<Uint8Array<ArrayBuffer> | string | null>(this.#lines, count) ??
        "";
    const bytes = typeof text === "string"
      ? new TextEncoder().encode(text)
      : text;
    this.#fetched += count;
    this.#mayReadAhead = count > 1;
    const isWhole = bytes.length === bytes.buffer.byteLength;
    return (isWhole ? bytes : bytes.slice()).buffer;
  }
}
