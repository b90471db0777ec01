/**
 * Reads the next rows of a table, or single rows by their keys. Only the server orders and compares
 * keys. Each query is a transaction of its own, and its size follows the size of the rows before it.
 */
import {
  type Key,
  nextChunkRows,
  type Running,
} from "../../../../mirror/copy/progress.ts";
import { chunkFirstRows, chunkRowsMax } from "../../../../mirror/limits.ts";
import { identifier } from "../../../sql/clauses.ts";
import type { Settings } from "../database.ts";
import type { ServerOptions } from "../definition.ts";
import { postgresChunkLockTimeoutMs } from "../limits.ts";
import type { CatalogTable } from "./catalog_tables.ts";
import type { Rows } from "./chunk.ts";
import { type Answer, RowConnection } from "./row_connection.ts";

const planning = {
  lock_timeout: `${postgresChunkLockTimeoutMs}`,
  // A policy then causes an error, and cannot hide rows.
  row_security: "off",
  // Without statistics, the server may sort the whole table for each chunk.
  enable_sort: "off",
  jit: "off",
};

export class ChunkReader {
  readonly #options: ServerOptions;
  readonly #settings: Settings;
  readonly #rowsMax: number;
  #connection: RowConnection | undefined;
  #answer: Answer | undefined;
  #path = "";
  /** The number of rows for the next query of this table. */
  #next = { table: 0, rows: 0 };

  /** `settings` are those of the stream, so that a value has the same text in both. */
  constructor(
    options: ServerOptions,
    settings: Settings,
    rowsMax: number = chunkRowsMax,
  ) {
    this.#rowsMax = rowsMax;
    this.#options = options;
    this.#settings = { ...settings, ...planning };
  }

  async range(
    table: CatalogTable,
    { partition, after }: Pick<Running, "partition" | "after">,
  ): Promise<Rows & { readonly isLast: boolean }> {
    const limit = this.#next.table === table.id
      ? this.#next.rows
      : chunkFirstRows;
    const key = listOf(table.key);
    const answer = await this.#query(
      table,
      `select * from ${rowsOf(table, partition)} ${
        after ? `where (${key}) > (${parametersOf(table, 0)})` : ""
      } order by ${key} limit ${limit}`,
      after ?? [],
    );
    const count = answer.starts.length;
    const rows = nextChunkRows(limit, count, answer.bytes, this.#rowsMax);
    this.#next = { table: table.id, rows };
    return { ...answer, isLast: !answer.isCut && count < limit };
  }

  /** Answers the first of the keys, each with one row. Its last value is NULL if the table lacks the key. */
  async keys(table: CatalogTable, keys: readonly Key[]): Promise<Rows> {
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

  /** The rows of the last answer are no longer needed. */
  release(): void {
    this.#answer?.release();
  }

  async close(): Promise<void> {
    const connection = this.#connection;
    this.#connection = undefined;
    await connection?.close();
  }

  async #query(
    { keySchemas }: CatalogTable,
    text: string,
    values: readonly string[],
  ): Promise<Answer> {
    if (this.#connection?.isClosed !== false) {
      await this.close();
      this.#connection = new RowConnection(this.#options, this.#settings);
      this.#path = "pg_catalog";
    }
    const connection = this.#connection;
    // ORDER BY finds the operators of a type such as citext by itself, but ">" needs their schema.
    const path = [...new Set(["pg_catalog", ...keySchemas])].join();
    if (path !== this.#path) {
      await connection.query(`set search_path = ${path}`);
    }
    this.#path = path;
    this.release();
    return this.#answer = await connection.query(text, values);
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
