/**
 * Reads the next rows of a table, or single rows by their keys. Only the server orders and compares
 * keys. Each query is a transaction of its own, and its size follows the size of the rows before it.
 *
 * Several connections read a large table. With 1,000 rows in a chunk, after the key 5000:
 *
 *   borders        the index has 6000 and 7000 at the distances of a chunk
 *   connection 1   key > 5000, the first 1,064 rows, and of these key <= 6000
 *   connection 2   key > 6000, the first 1,064 rows, and of these key <= 7000
 *   connection 3   key > 7000, the first 1,000 rows
 *
 * If connection 2 gets all 1,064 rows, inserts have filled its range. The step then ends with its last row.
 */
import { Buffer } from "node:buffer";
import { systemClock } from "../../../base/clock.ts";
import { ChunkSizes } from "../../shared/mirror/backfill/chunk_sizes.ts";
import type { Key, Running } from "../../shared/mirror/backfill/progress.ts";
import { chunkBytesMax } from "../../shared/mirror/limits.ts";
import { identifier } from "../../shared/sql/clauses.ts";
import type { Settings } from "../database.ts";
import type { ServerOptions } from "../definition.ts";
import { FurtherConnections } from "../further_connections.ts";
import { loginPlanOf } from "../login/login_plan.ts";
import { literal } from "../mirror/sql_names.ts";
import { columnOf } from "../wire/pgoutput.ts";
import type { CatalogTable } from "./catalog_tables.ts";
import { Chunk, keyOf } from "./chunk.ts";
import { type Answer, RowConnection } from "./row_connection.ts";

/** Time for which a chunk waits for a lock, and the changes with it. Then it is tried again. */
const postgresChunkLockTimeoutMs = 100;
/** The connection for omitted values closes after this time without a query. */
const postgresOmittedIdleMs = 30_000;
/** The neighbouring chunks of one step, at their full size. With more connections, each chunk is smaller. */
const stepChunksMax = 4;

const planning = {
  lock_timeout: `${postgresChunkLockTimeoutMs}`,
  // With one snapshot from before its lock, a query would miss the rows of a rewritten table.
  default_transaction_isolation: "read committed",
  // A policy then causes an error, and cannot hide rows.
  row_security: "off",
  // Without statistics, the server may sort the whole table for each chunk.
  enable_sort: "off",
  jit: "off",
};

interface Start {
  readonly known: CatalogTable;
  readonly of: Pick<Running, "partition" | "after">;
}

interface Range {
  /** Each has the rows that follow those of the one before it. */
  readonly parts: readonly Answer[];
  readonly isLast: boolean;
}

export class ChunkReader {
  /** True if the rows may be lines of COPY. The first chunk of a table never is. */
  wantsLines = false;
  readonly #options: ServerOptions;
  readonly #settings: Settings;
  readonly #sizes: ChunkSizes;
  /** Blocks and the texts of queries must be UTF-8. */
  readonly #isUtf8: boolean;
  readonly #further: FurtherConnections<RowConnection>;
  readonly #paths = new WeakMap<RowConnection, string>();
  #connection: RowConnection | undefined;
  #keptUntilMs = 0;

  /** `settings` are those of the stream, so that a value has the same text in both. */
  constructor(
    options: ServerOptions,
    settings: Settings,
    { rowsMax, connections = 1 }: { rowsMax?: number; connections?: number },
  ) {
    this.#sizes = new ChunkSizes(rowsMax);
    this.#options = options;
    this.#settings = { ...settings, ...planning };
    this.#isUtf8 = { ...loginPlanOf(options.url).settings, ...settings }
      .client_encoding === "UTF8";
    // Only the first connection takes a very large row, so two are not held at once.
    this.#further = new FurtherConnections(
      connections - 1,
      () => new RowConnection(options, this.#settings, 0),
    );
  }

  /** Answers the first of them in one request. It throws only if the first one fails. */
  async ranges(ranges: readonly Start[]): Promise<Range[]> {
    const ids = ranges.map(({ known }) => `${known.id}`);
    const limits = this.#sizes.limits(ids), answers: Range[] = [];
    if (
      this.#further.max > 0 && this.#sizes.isLarge(ids[0]!) &&
      this.#sizes.hasSmallRows(ids[0]!)
    ) {
      return [await this.#neighbours(ranges[0]!, limits[0]!)];
    }
    const asked = limits.map((limit, n) =>
      this.#range(this.#own(), ranges[n]!, limit)
    );
    for (const each of asked) each.catch(() => {});
    try {
      for (let n = 0, bytes = 0; asked[n] && bytes < chunkBytesMax; n++) {
        const answer = await asked[n]!;
        const size = { ...answer, count: answer.starts.length };
        const isLast = this.#sizes.note(ids[n]!, limits[n]!, size);
        answers.push({ parts: [answer], isLast });
        bytes += answer.bytes;
      }
    } catch (error) {
      if (answers.length === 0) throw error;
    } finally {
      // Nothing else stops the server from sending the rest.
      if (asked.length > Math.max(1, answers.length)) await this.close();
    }
    return answers;
  }

  /** Answers the first of the keys, each with one row. Its last value is NULL if the table lacks the key. */
  async keys(table: CatalogTable, keys: readonly Key[]): Promise<Answer> {
    const values = table.columns.map(({ name }) => {
      const column = identifier(name), n = table.key.indexOf(name);
      return n < 0 ? `t.${column}` : `coalesce(t.${column}, k.k${n})`;
    });
    const asked = keys.map((_, i) =>
      `(${i}, ${parametersOf(table, i * table.key.length)})`
    );
    const own = table.key.map((name) => `t.${identifier(name)}`);
    const given = table.key.map((_, n) => `k${n}`);
    return await this.#query(
      this.#own(),
      table,
      `select ${values}, ${own[0]} from (values ${asked}) k (n, ${given})
        left join ${rowsOf(table)}
        on (${own}) = (${given.map((name) => `k.${name}`)}) order by k.n`,
      keys.flat(),
    );
  }

  /** Spares the first connection from `rest` for a while, because the stream needs it too. */
  keepOpen(): void {
    this.#keptUntilMs = systemClock.monotonicMs() + postgresOmittedIdleMs;
  }

  async rest(): Promise<void> {
    const isKept = systemClock.monotonicMs() < this.#keptUntilMs;
    await (isKept ? this.#further.close() : this.close());
  }

  async close(): Promise<void> {
    const connection = this.#connection;
    this.#connection = undefined;
    await Promise.all([connection?.close(), this.#further.close()]);
  }

  /** Reads neighbouring ranges at once, and returns their rows up to the first hole. */
  async #neighbours({ known, of }: Start, chunkRows: number): Promise<Range> {
    const further = this.#further, id = `${known.id}`;
    const rows = Math.ceil(
      chunkRows * Math.min(1, stepChunksMax / (1 + further.max)),
    );
    const borders = await this.#borders({ known, of }, rows);
    return await further.use(borders.length, async (others) => {
      const limitOf = (n: number): number =>
        n < others.length ? rows + 2 + (rows >> 4) : rows;
      const starts = [of.after, ...borders.slice(0, others.length)];
      const results = await Promise.allSettled(
        [this.#own(), ...others].map((connection, n) => {
          const start = { known, of: { ...of, after: starts[n] } };
          return this.#range(connection, start, limitOf(n), starts[n + 1]);
        }),
      );
      for (const each of others) if (each.isClosed) further.drop(each);
      const parts: Answer[] = [];
      let isWhole = true;
      for (const [n, result] of results.entries()) {
        if (result.status === "rejected") {
          if (n === 0) throw result.reason;
          isWhole = false;
        } else if (!isWhole) result.value.release();
        else {
          const { starts: { length: count }, bytes, isCut } = result.value;
          parts.push(result.value);
          const hasSmallRows = parts.every((it) => it.hasSmallRows);
          isWhole = !isCut && count < limitOf(n);
          if (count === 0) continue;
          this.#sizes.note(id, chunkRows, {
            count,
            bytes,
            isCut: true,
            hasSmallRows,
          });
        }
      }
      if (isWhole) this.#sizes.forget(id);
      return { parts, isLast: isWhole };
    });
  }

  /** The keys at the distance of `rows` from each other, one for each further connection that would get rows. */
  async #borders({ known, of }: Start, rows: number): Promise<Key[]> {
    const key = listOf(known.key), names = known.key.map((_, n) => `k${n}`);
    const next = (after: string | undefined): string =>
      `(${rowsAfter(known, of.partition, after, key)} offset ${
        rows - 1
      } limit 1)`;
    const answer = await this.#query(
      this.#own(),
      known,
      `with recursive border (${names}) as (${
        next(of.after && parametersOf(known, 0))
      } union all select n.* from border b, lateral ${
        next(names.map((name) => `b.${name}`).join())
      } n) select * from border limit ${this.#further.max}`,
      of.after ?? [],
    );
    const columns = names.map((name, n) =>
      columnOf(n, { name, type: 0, modifier: 0 })
    );
    const chunk = new Chunk([answer], { columns, key: columns });
    return answer.starts.map((_, i) =>
      keyOf(chunk.read(i)!, columns, chunk.row)
    );
  }

  /** A scan of an index would not stop at `last` if the key has several columns, so it has the limit. */
  #range(
    connection: RowConnection,
    { known, of: { partition, after } }: Start,
    limit: number,
    last?: Key,
  ): Promise<Answer> {
    const isCopy = this.wantsLines && this.#isUtf8 &&
      this.#sizes.hasSmallRows(`${known.id}`);
    const values: string[] = [], key = listOf(known.key);
    // COPY takes no parameters.
    const sqlOf = (texts: Key): string =>
      typed(
        known,
        (n) =>
          isCopy
            ? literal(Buffer.from(texts[n]!, "latin1").toString())
            : `$${values.push(texts[n]!)}`,
      );
    const first = `${
      rowsAfter(known, partition, after && sqlOf(after))
    } limit ${limit}`;
    const query = last
      ? `select * from (${first}) t where (${key}) <= (${
        sqlOf(last)
      }) order by ${key}`
      : first;
    return this.#query(connection, known, query, isCopy ? "lines" : values);
  }

  #own(): RowConnection {
    if (this.#connection?.isClosed === false) return this.#connection;
    // The server may have only one connection left.
    void (this.#connection && this.close());
    return this.#connection = new RowConnection(this.#options, this.#settings);
  }

  /** The queries of one tick share a request. */
  async #query(
    connection: RowConnection,
    { keySchemas }: CatalogTable,
    text: string,
    values: readonly string[] | "lines",
  ): Promise<Answer> {
    // ORDER BY finds the operators of a type such as citext by itself, but ">" needs their schema.
    const path = [...new Set(["pg_catalog", ...keySchemas])].join();
    const setting = path !== (this.#paths.get(connection) ?? "pg_catalog") &&
      connection.query(`set search_path = ${path}`);
    this.#paths.set(connection, path);
    const answer = values === "lines"
      ? connection.lines(text)
      : connection.query(text, values);
    return (await Promise.all([setting, answer]))[1];
  }
}

function rowsAfter(
  table: CatalogTable,
  partition: number | undefined,
  after: string | undefined,
  columns = "*",
): string {
  const key = listOf(table.key);
  return `select ${columns} from ${rowsOf(table, partition)} ${
    after ? `where (${key}) > (${after})` : ""
  } order by ${key}`;
}

/** The published rows and columns, with the name `t`. */
export function rowsOf(table: CatalogTable, partition?: number): string {
  const { columns, filter, from, partitions } = table;
  return `(select ${listOf(columns.map(({ name }) => name))} from ${
    partitions.find(({ id }) => id === partition)?.from ?? from
  } where ${filter ?? "true"}) t`;
}

function parametersOf(table: CatalogTable, first: number): string {
  return typed(table, (n) => `$${first + n + 1}`);
}

/** The values of a key, each with its type. */
function typed(
  { key, columns }: CatalogTable,
  valueOf: (n: number) => string,
): string {
  return key.map((name, n) =>
    `${valueOf(n)}::${columns.find((it) => it.name === name)!.typeName}`
  ).join();
}

function listOf(names: readonly string[]): string {
  return names.map(identifier).join();
}
