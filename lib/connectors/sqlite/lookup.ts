/**
 * Looks up keys in a SQLite file, which it opens read-only. The query is prepared once and runs for each
 * key, because a call costs no round trip.
 */
import type { SQLInputValue, StatementSync } from "node:sqlite";
import { systemClock } from "../../base/clock.ts";
import { Code, ConveyorError, messageOf } from "../../base/errors.ts";
import { nextTurn } from "../../base/pause.ts";
import type { StageContext, WriteCall } from "../shared/contract/contract.ts";
import type {
  Finder,
  Found,
  LookupDriver,
  LookupKey,
} from "../shared/lookup/lookup_contract.ts";
import { identifier } from "../shared/sql/clauses.ts";
import { severalRows } from "../shared/sql/lookup_options.ts";
import { subquery } from "../shared/lookup/lookup_query.ts";
import {
  Database,
  isFailedExpression,
  resultColumns,
  returnArrays,
} from "./database.ts";
import type { LookupOptions } from "./definition.ts";
import { exactNumber } from "./numbers.ts";

/** Time for which a lookup in SQLite runs queries in a row. Then the other stages of its Worker get a turn. */
const sqliteLookupSliceMs = 20;

export const driver: LookupDriver<LookupOptions> = {
  check: async (options, stage) => {
    const finder = new SqliteFinder(options, stage);
    await finder.check().finally(() => finder.close());
    return [];
  },
  open: (options, stage) => new SqliteFinder(options, stage),
};

interface Prepared {
  readonly version: string;
  readonly names: readonly string[];
  readonly statement: StatementSync;
}

class SqliteFinder implements Finder {
  readonly #database: Database;
  readonly #query: string;
  #prepared: Prepared | undefined;

  constructor({ path, query }: LookupOptions, stage: StageContext) {
    this.#database = new Database(path, stage, "read");
    this.#query = subquery(query, (n) => `?${n}`);
  }

  check(): Promise<void> {
    return this.#read(() => {});
  }

  async find(
    keys: readonly LookupKey[],
    { signal, deadlineMs, timeoutMs }: WriteCall,
  ): Promise<readonly Found[]> {
    const found: Found[] = [];
    for (;; await nextTurn()) {
      signal.throwIfAborted();
      await this.#read((prepared) => {
        const untilMs = systemClock.monotonicMs() + sqliteLookupSliceMs;
        do found.push(rowOf(prepared, keys[found.length]!)); while (
          found.length < keys.length && systemClock.monotonicMs() < untilMs
        );
      });
      if (found.length === keys.length) return found;
      if (systemClock.monotonicMs() < deadlineMs) continue;
      throw new ConveyorError(
        Code.DeadlineExceeded,
        `${this.#database.label} did not answer within ${timeoutMs} ms. Add an index for the query`,
      );
    }
  }

  close(): void {
    this.#database.close();
  }

  async #read(work: (prepared: Prepared) => void): Promise<void> {
    const database = this.#database;
    await database.read(() => {
      const version = database.version();
      if (this.#prepared?.version !== version) {
        this.#prepared = { version, ...prepare(database, this.#query) };
      }
      work(this.#prepared);
    }).catch((error) => Promise.reject(database.fault(error)));
  }
}

function prepare(database: Database, query: string): Omit<Prepared, "version"> {
  const names = resultColumns(database, `from ${query}`).map(({ name }) =>
    name
  );
  // The runtime reads a text only up to a zero byte, so texts cross as JSON.
  const values = names.map(identifier).map((name) =>
    `iif(typeof(${name}) = 'text', json_quote(${name} || ''), ${name})`
  );
  const statement = database.prepared(
    `select ${values} from ${query} limit 2`,
  );
  returnArrays(statement);
  return { names, statement };
}

function rowOf({ names, statement }: Prepared, key: LookupKey): Found {
  try {
    const rows = statement.all(...key.map(valueOf)) as unknown as unknown[][];
    if (rows.length > 1) return severalRows();
    return rows[0]?.map((value, n) => [names[n]!, textOf(value)]);
  } catch (error) {
    if (!isFailedExpression(error)) throw error;
    return new ConveyorError(
      Code.InvalidArgument,
      `SQLite refused the lookup: ${messageOf(error)}`,
    );
  }
}

/** The value that the sink would store in a column without a type. */
function valueOf(value: unknown): SQLInputValue {
  if (value === null) return null;
  // The runtime would replace half of a surrogate pair, and could find another row.
  if (typeof value === "string") return value.isWellFormed() ? value : null;
  if (typeof value === "boolean") return BigInt(value);
  const json = JSON.stringify(value);
  return /^[-\d]/.test(json) ? exactNumber(json) ?? json : json;
}

function textOf(value: unknown): string | null {
  if (typeof value === "string") return JSON.parse(value);
  if (value instanceof Uint8Array) return `\\x${value.toHex()}`;
  return value === null ? null : `${value}`;
}
