/**
 * Reads the next rows of a table, or single rows by their keys. Each query is a transaction of its own, and its size
 * follows the size of the rows before it. An answer that grows too large is cut, so that size need not be known.
 */
import type { Buffer } from "node:buffer";
import { ByteWriter, viewOf } from "../../../core/records/byte_writer.ts";
import { ChunkSizes } from "../../shared/mirror/backfill/chunk_sizes.ts";
import type { Key, Running } from "../../shared/mirror/backfill/progress.ts";
import { chunkBytesMax } from "../../shared/mirror/limits.ts";
import { nameKey } from "../../shared/placeholders/table_patterns.ts";
import { Connection, quoted } from "../connection.ts";
import { isServerError } from "../faults.ts";
import { mysqlKeylessRowsMax } from "../limits.ts";
import type { ServerOptions } from "../server_options.ts";
import type { CatalogTable } from "./catalog.ts";
import { Chunk, keyJson } from "./chunk.ts";
import { selected } from "./columns.ts";
import { numberColumn } from "./keyless.ts";
import { behind, boundOf, equalTo, type KeyPart, recordText } from "./keys.ts";

/** Time for which a chunk waits for a lock, and the changes with it. Then it is tried again. */
const mysqlChunkLockSeconds = 1;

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

/** A query, and the further values that it selects behind the table's. */
interface Query {
  readonly table: CatalogTable;
  readonly more: readonly string[];
  readonly rest: string;
}

interface Answer {
  readonly chunk: Chunk;
  /** The further values of the last row. */
  readonly last: Key | undefined;
  readonly isCut: boolean;
}

export class ChunkReader {
  readonly #options: ServerOptions;
  readonly #sizes: ChunkSizes;
  /** Requests take turns, so the chunks of one stay valid during the next. */
  readonly #memory = [new ByteWriter(), new ByteWriter()];
  #connection: Connection | undefined;

  /** The rows must come from the server of `control`, which connects them with the binlog. */
  constructor(
    readonly control: Connection,
    options: ServerOptions,
    rowsMax?: number,
  ) {
    this.#options = options;
    this.#sizes = new ChunkSizes(rowsMax);
  }

  /** Answers the first of them in one request. It throws only if the first one fails. */
  async ranges(
    ranges: readonly { known: CatalogTable; of: Pick<Running, "after"> }[],
  ): Promise<Range[]> {
    const names = ranges.map(({ known }) => nameKey(known));
    const limits = this.#sizes.limits(names).map((limit, n) =>
      ranges[n]!.known.keyless ? mysqlKeylessRowsMax + 1 : limit
    );
    const answers = await this.#request(
      limits.map((it, n) => rangeOf(ranges[n]!.known, ranges[n]!.of.after, it)),
    );
    return answers.map(({ chunk, last, isCut }, n) => {
      const size = { count: chunk.count, bytes: chunk.bytes, isCut };
      const isLast = this.#sizes.note(names[n]!, limits[n]!, size);
      return { chunk, last: last?.length ? last : undefined, isLast };
    });
  }

  async rows(
    table: CatalogTable,
    after: Key | undefined,
    limit: number,
  ): Promise<Chunk> {
    return (await this.#request([rangeOf(table, after, limit)]))[0]!.chunk;
  }

  /** Answers the first of the keys, each with one row. `keyTexts` must have given them. */
  async keys(table: CatalogTable, keys: readonly Key[]): Promise<Chunk> {
    const key = keyOf(table);
    const rest = `where ${
      keys.map((texts) => equalTo(key, texts)).join(" or ") || "false"
    }`;
    const [answer] = await this.#request([
      table.keyless ? rangeOf(table) : { table, more: [], rest },
    ]);
    const { chunk, isCut } = answer!;
    if (isCut && keys.length > 1 && !table.keyless) {
      // The next request takes the memory of this one.
      this.#memory.reverse();
      return await this.keys(table, keys.slice(0, Math.ceil(keys.length / 4)));
    }
    chunk.arrange(keys.map((texts) => keyJson(table, texts)));
    return chunk;
  }

  close(): void {
    this.#disconnect();
    for (const out of this.#memory) out.free();
  }

  /** If a statement fails, the server skips the later statements. */
  async #request(queries: readonly Query[]): Promise<Answer[]> {
    const db = this.#connection ?? await this.#connect();
    const out = this.#memory.reverse()[0]!, answers: Answer[] = [];
    if (out.length > 2 * chunkBytesMax) out.free();
    out.length = 0;
    let chunk = new Chunk(queries[0]!.table, out), isCut = false;
    let bytes: Buffer | undefined, view: DataView, moreAt = 0;
    const end = (): void => {
      const { length } = queries[answers.length]!.more;
      const last = bytes && textsAt(bytes, moreAt, length);
      if (!isCut || bytes) answers.push({ chunk, last, isCut });
      const next = queries[answers.length];
      if (next) chunk = new Chunk(next.table, out);
      bytes = undefined;
    };
    await db.call((done) => {
      const script = queries.map(selectOf).join(";");
      const query = db.client.query(script, done) as unknown as {
        row: RowHandler;
      };
      const handleEnd = query.row.bind(query);
      query.row = (packet, connection) => {
        if (packet.isEOF()) {
          if (!isCut) end();
          return handleEnd(packet, connection);
        }
        if (out.length < chunkBytesMax) {
          if (bytes !== packet.buffer) view = viewOf(bytes = packet.buffer);
          moreAt = chunk.add(view, packet.offset);
        } else if (!isCut) {
          isCut = true;
          end();
          done(null);
        }
        return query.row;
      };
    }).catch((error) => {
      if (answers.length === 0 || !isServerError(error)) throw error;
    });
    if (isCut) this.#disconnect();
    // A table without a key must come whole, so it gets a request that it begins.
    if (
      answers[1] && answers.at(-1)!.isCut &&
      queries[answers.length - 1]!.table.keyless
    ) answers.pop();
    answers.forEach(({ chunk }, n) =>
      queries[n]!.table.keyless && chunk.number()
    );
    return answers;
  }

  #disconnect(): void {
    this.#connection?.close();
    this.#connection = undefined;
  }

  async #connect(): Promise<Connection> {
    const db = this.#connection = new Connection(
      this.#options,
      { lock_wait_timeout: mysqlChunkLockSeconds },
      true,
    );
    try {
      await db.ready();
      db.requireServer(this.control.serverId);
      await db.query("set session transaction isolation level read committed");
    } catch (error) {
      this.#disconnect();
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

function rangeOf(
  table: CatalogTable,
  after?: Key,
  limit = mysqlKeylessRowsMax + 1,
): Query {
  if (table.keyless) return { table, more: [], rest: `limit ${limit}` };
  const key = keyOf(table);
  const rest = `${after ? `where ${behind(key, after)}` : ""} order by ${
    key.map(([, sql]) => sql)
  } limit ${limit}`;
  return { table, more: key.map(boundOf), rest };
}

function selectOf({ table, more, rest }: Query): string {
  const values = table.columns.map((it) =>
    it === numberColumn ? 0 : selected(it, quoted(it.name))
  );
  return `select ${[...values, ...more]} from ${
    quoted(table.schema, table.name)
  } ${rest}`;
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
