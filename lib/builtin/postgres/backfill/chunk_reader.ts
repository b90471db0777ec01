/**
 * Reads the next rows of a table, or single rows by their keys. Only the server orders and compares
 * keys. Each query is a transaction of its own, and its size follows the size of the rows before it.
 */
import { ChunkSizes } from "../../../mirror/backfill/chunk_sizes.ts";
import type { Key, Running } from "../../../mirror/backfill/progress.ts";
import { chunkBytesMax } from "../../../mirror/limits.ts";
import { identifier } from "../../../sql/clauses.ts";
import type { Settings } from "../database.ts";
import type { ServerOptions } from "../definition.ts";
import { postgresChunkLockTimeoutMs } from "../limits.ts";
import type { CatalogTable } from "./catalog_tables.ts";
import { type Answer, RowConnection } from "./row_connection.ts";

const planning = {
  lock_timeout: `${postgresChunkLockTimeoutMs}`,
  // A policy then causes an error, and cannot hide rows.
  row_security: "off",
  // Without statistics, the server may sort the whole table for each chunk.
  enable_sort: "off",
  jit: "off",
};

type Start = Pick<Running, "partition" | "after">;
type Range = Answer & { readonly isLast: boolean };

export class ChunkReader {
  readonly #options: ServerOptions;
  readonly #settings: Settings;
  readonly #sizes: ChunkSizes;
  #connection: RowConnection | undefined;
  #path = "";

  /** `settings` are those of the stream, so that a value has the same text in both. */
  constructor(options: ServerOptions, settings: Settings, rowsMax?: number) {
    this.#sizes = new ChunkSizes(rowsMax);
    this.#options = options;
    this.#settings = { ...settings, ...planning };
  }

  /** Answers the first of them in one request. It throws only if the first one fails. */
  async ranges(
    ranges: readonly { known: CatalogTable; of: Start }[],
  ): Promise<Range[]> {
    const ids = ranges.map(({ known }) => `${known.id}`);
    const limits = this.#sizes.limits(ids), answers: Range[] = [];
    const asked = limits.map((limit, n) => {
      const { known, of: { partition, after } } = ranges[n]!;
      const key = listOf(known.key);
      return this.#query(
        known,
        `select * from ${rowsOf(known, partition)} ${
          after ? `where (${key}) > (${parametersOf(known, 0)})` : ""
        } order by ${key} limit ${limit}`,
        after ?? [],
      );
    });
    for (const each of asked) each.catch(() => {});
    try {
      for (let n = 0, bytes = 0; asked[n] && bytes < chunkBytesMax; n++) {
        const answer = await asked[n]!;
        const size = { ...answer, count: answer.starts.length };
        const isLast = this.#sizes.note(ids[n]!, limits[n]!, size);
        answers.push({ ...answer, isLast });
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
      table,
      `select ${values}, ${own[0]} from (values ${asked}) k (n, ${given})
        left join ${rowsOf(table)}
        on (${own}) = (${given.map((name) => `k.${name}`)}) order by k.n`,
      keys.flat(),
    );
  }

  async close(): Promise<void> {
    const connection = this.#connection;
    this.#connection = undefined;
    await connection?.close();
  }

  /** The queries of one tick share a request. */
  async #query(
    { keySchemas }: CatalogTable,
    text: string,
    values: readonly string[],
  ): Promise<Answer> {
    if (this.#connection?.isClosed !== false) {
      void this.close();
      this.#connection = new RowConnection(this.#options, this.#settings);
      this.#path = "pg_catalog";
    }
    const connection = this.#connection;
    // ORDER BY finds the operators of a type such as citext by itself, but ">" needs their schema.
    const path = [...new Set(["pg_catalog", ...keySchemas])].join();
    const setting = path !== this.#path &&
      connection.query(`set search_path = ${path}`);
    this.#path = path;
    return (await Promise.all([setting, connection.query(text, values)]))[1];
  }
}

function rowsOf(table: CatalogTable, partition?: number): string {
  const { columns, filter, from, partitions } = table;
  return `(select ${listOf(columns.map(({ name }) => name))} from ${
    partitions.find(({ id }) => id === partition)?.from ?? from
  } where ${filter ?? "true"}) t`;
}

function parametersOf({ key, columns }: CatalogTable, first: number): string {
  return key.map((name, n) =>
    `$${first + n + 1}::${columns.find((it) => it.name === name)!.typeName}`
  ).join();
}

function listOf(names: readonly string[]): string {
  return names.map(identifier).join();
}
