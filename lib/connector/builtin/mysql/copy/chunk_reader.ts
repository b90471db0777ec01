/**
 * Reads the next rows of a table, or single rows by their keys. Each query is a transaction of its own, and its size
 * follows the size of the rows before it. An answer that grows too large is cut, so that size need not be known.
 */
import type { Buffer } from "node:buffer";
import { ByteWriter, viewOf } from "../../../../data/byte_writer.ts";
import { type Key, nextChunkRows } from "../../../../mirror/copy/progress.ts";
import { chunkBytesMax, chunkFirstRows } from "../../../../mirror/limits.ts";
import { Connection, quoted } from "../connection.ts";
import { mysqlChunkLockSeconds } from "../limits.ts";
import type { ServerOptions } from "../server_options.ts";
import type { CatalogTable } from "./catalog.ts";
import { Chunk, keyJson } from "./chunk.ts";
import { selected } from "./columns.ts";
import { behind, boundOf, equalTo, type KeyPart, recordText } from "./keys.ts";

export interface Range {
  readonly chunk: Chunk;
  readonly last: Key | undefined;
  readonly isLast: boolean;
}

/** The library's packet, and its handler of one. The library would make an object of each value. */
interface Packet {
  readonly buffer: Buffer;
  readonly offset: number;
  isEOF(): boolean;
}
type RowHandler = (packet: Packet, connection: unknown) => unknown;

export class ChunkReader {
  readonly #options: ServerOptions;
  readonly #rowsMax: number;
  readonly #out = new ByteWriter();
  #connection: Connection | undefined;
  /** The number of rows for the next query of this table. */
  #next = { table: "", rows: 0 };

  /** The rows must come from the server of `control`, which connects them with the binlog. */
  constructor(
    readonly control: Connection,
    options: ServerOptions,
    rowsMax: number,
  ) {
    this.#options = options;
    this.#rowsMax = rowsMax;
  }

  /** The next query reuses the memory of the chunk. */
  async range(table: CatalogTable, after: Key | undefined): Promise<Range> {
    const name = quoted(table.schema, table.name), key = keyOf(table);
    const limit = this.#next.table === name ? this.#next.rows : chunkFirstRows;
    const { chunk, last, isCut } = await this.#query(
      table,
      key.map(boundOf),
      `${after ? `where ${behind(key, after)}` : ""} order by ${
        key.map(([, sql]) => sql)
      } limit ${limit}`,
    );
    this.#next = {
      table: name,
      rows: nextChunkRows(limit, chunk.count, chunk.bytes, this.#rowsMax),
    };
    return { chunk, last, isLast: !isCut && chunk.count < limit };
  }

  /** Answers the first of the keys, each with one row. `keyTexts` must have given them. */
  async keys(table: CatalogTable, keys: readonly Key[]): Promise<Chunk> {
    const key = keyOf(table);
    const { chunk, isCut } = await this.#query(
      table,
      [],
      `where ${
        keys.map((texts) => equalTo(key, texts)).join(" or ") || "false"
      }`,
    );
    if (isCut && keys.length > 1) {
      return await this.keys(table, keys.slice(0, Math.ceil(keys.length / 4)));
    }
    chunk.arrange(keys.map((texts) => keyJson(table, texts)));
    return chunk;
  }

  close(): void {
    this.#connection?.close();
    this.#connection = undefined;
    this.#out.free();
  }

  /** `last` has the values of `more` in the last row. */
  async #query(table: CatalogTable, more: readonly string[], rest: string) {
    const db = this.#connection ?? await this.#connect();
    const chunk = new Chunk(table, this.#out);
    const values = table.columns.map((it) => selected(it, quoted(it.name)));
    const sql = `select ${[...values, ...more]} from ${
      quoted(table.schema, table.name)
    } ${rest}`;
    let bytes: Buffer | undefined, view: DataView, moreAt = 0;
    const isCut = await db.call<unknown>((done) => {
      const query = db.client.query(sql, done) as unknown as {
        row: RowHandler;
      };
      const handleEnd = query.row.bind(query);
      query.row = (packet, connection) => {
        if (packet.isEOF()) return handleEnd(packet, connection);
        if (chunk.bytes >= chunkBytesMax) done(null, true);
        else {
          if (bytes !== packet.buffer) view = viewOf(bytes = packet.buffer);
          moreAt = chunk.add(view, packet.offset);
        }
        return query.row;
      };
    }) === true;
    if (isCut) {
      db.close();
      this.#connection = undefined;
    }
    return { chunk, isCut, last: bytes && textsAt(bytes, moreAt, more.length) };
  }

  async #connect(): Promise<Connection> {
    const db = this.#connection = new Connection(this.#options, {
      lock_wait_timeout: mysqlChunkLockSeconds,
    });
    try {
      await db.ready();
      db.requireServer(this.control.serverId);
      await db.query("set session transaction isolation level read committed");
    } catch (error) {
      this.close();
      throw error;
    }
    return db;
  }
}

/** The texts that records have for a key. Undefined if the table can have no such key. */
export function keyTexts(table: CatalogTable, key: Key): Key | undefined {
  if (key.length !== table.key.length) return undefined;
  const texts = keyOf(table).map(([column], n) => recordText(column, key[n]!));
  return texts.every((it) => it !== undefined) ? texts : undefined;
}

function keyOf({ key, columns }: CatalogTable): KeyPart[] {
  return key.map((
    name,
  ) => [columns.find((it) => it.name === name)!, quoted(name)]);
}

/** Reads values that are not NULL, and have less than 16 MiB. */
function textsAt(bytes: Buffer, start: number, count: number): string[] {
  let at = start;
  return Array.from({ length: count }, () => {
    const first = bytes[at++]!, width = Math.max(0, first - 250);
    const size = width > 0 ? bytes.readUIntLE(at, width) : first;
    at += width + size;
    return bytes.toString("latin1", at - size, at);
  });
}
