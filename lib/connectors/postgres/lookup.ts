/**
 * Looks up the keys of a batch with one statement, which joins the user's query to the list of keys. If
 * a key makes the statement fail, the keys go in halves until that key fails alone.
 */
import postgres from "postgres";
import { Code, ConveyorError } from "../../base/errors.ts";
import { type Log, warningOnce } from "../../base/log.ts";
import type {
  Found,
  LookupDriver,
  LookupKey,
} from "../shared/lookup/lookup_contract.ts";
import { inHalves } from "../shared/sql/halves.ts";
import { requireDistinct, severalRows } from "../shared/sql/lookup_options.ts";
import { subquery } from "../shared/lookup/lookup_query.ts";
import {
  lockTimeoutOf,
  serverFault,
  type Sql,
  textParameter,
  withDatabase,
  wordsOf,
} from "./database.ts";
import type { LookupOptions } from "./definition.ts";
import { postgresSetupTimeoutMs } from "./limits.ts";
import { joinDatabase } from "./pool.ts";
import { isOfValues } from "./value_errors.ts";

export const driver: LookupDriver<LookupOptions> = {
  check: (options, { log }) =>
    withDatabase(options, async (sql) => {
      await new LookupSession(sql, options, log.warn).find(
        [],
        postgresSetupTimeoutMs,
      );
      return [];
    }),
  open: (options, { log }) => {
    const connections = joinDatabase(options);
    const sessions = new WeakMap<Sql, LookupSession>();
    const warnOnce = warningOnce(log);
    return {
      find: (keys, { timeoutMs, signal }) =>
        connections.use(({ sql }, loan) => {
          const session = sessions.get(sql) ??
            new LookupSession(sql, options, warnOnce);
          sessions.set(sql, session);
          return session.find(keys, loan.timeoutMs);
        }, { timeoutMs, signal, lateCode: Code.DeadlineExceeded }),
      close: () => connections.close(),
    };
  },
};

interface Statements {
  /** Converts the keys to the types of the parameters. */
  readonly keys: string;
  readonly rows: string;
}

class LookupSession {
  readonly #options: LookupOptions;
  readonly #warnOnce: Log["warn"];
  readonly #sql: Sql;
  #statements: Statements | undefined;

  constructor(sql: Sql, options: LookupOptions, warnOnce: Log["warn"]) {
    this.#options = options;
    this.#warnOnce = warnOnce;
    this.#sql = sql;
  }

  async find(
    keys: readonly LookupKey[],
    timeoutMs: number,
  ): Promise<readonly Found[]> {
    try {
      // After an error the types are read again, because a migration may have changed them.
      const found = this.#statements &&
        await this.#rows(keys, timeoutMs).catch((error) => {
          if (!(error instanceof postgres.PostgresError)) throw error;
          if (serverFault(this.#options, error).code === Code.Unavailable) {
            throw error;
          }
        });
      if (found) return found;
      this.#statements = await statementsOf(this.#sql, this.#options.query);
      return await this.#inHalves(keys, timeoutMs);
    } catch (error) {
      throw serverFault(this.#options, error);
    }
  }

  async #inHalves(
    keys: readonly LookupKey[],
    timeoutMs: number,
  ): Promise<readonly Found[]> {
    try {
      return await this.#rows(keys, timeoutMs);
    } catch (error) {
      if (keys.length === 0 || !isOfKey(error)) throw error;
      if (keys.length === 1) return [await this.#verdict(keys, error)];
    }
    return (await inHalves(keys, (half) => this.#inHalves(half, timeoutMs)))
      .flat();
  }

  /** No row has a key that its type cannot hold, so that is a miss. */
  async #verdict(keys: readonly LookupKey[], fault: unknown): Promise<Found> {
    try {
      await this.#query(this.#statements!.keys, keys);
    } catch (error) {
      if (!isOfKey(error)) throw error;
      return void this.#warnOnce(
        "Key does not fit the type of its parameter, so it counts as a miss",
        { reason: wordsOf(error) },
      );
    }
    return new ConveyorError(
      Code.InvalidArgument,
      `PostgreSQL refused the lookup: ${wordsOf(fault)}`,
    );
  }

  async #rows(keys: readonly LookupKey[], timeoutMs: number): Promise<Found[]> {
    const sql = this.#sql;
    // A batch of queries is one transaction, so the settings end with it.
    const [, rows] = await sql.batch([
      sql`select set_config('transaction_read_only', 'on', true),
        set_config('statement_timeout', ${
          textParameter(sql, `${timeoutMs}`)
        }, true)`,
      this.#query(this.#statements!.rows, keys),
    ]);
    const found = new Array<Found>(keys.length).fill(undefined);
    for (const { n, texts } of rows) {
      found[n] = found[n] ? severalRows() : Object.entries(JSON.parse(texts));
    }
    return found;
  }

  #query(text: string, keys: readonly LookupKey[]): ReturnType<Sql["unsafe"]> {
    const sql = this.#sql;
    return sql.unsafe(text, [textParameter(sql, JSON.stringify(keys))]);
  }
}

function isOfKey(error: unknown): boolean {
  return error instanceof postgres.PostgresError && isOfValues(error);
}

async function statementsOf(sql: Sql, query: string): Promise<Statements> {
  const { types, columns } = await sql.begin(async (sql) => {
    await lockTimeoutOf(sql);
    return await sql.unsafe(query).describe();
  });
  requireDistinct(columns?.map(({ name }) => name) ?? []);
  const parameters = await sql`
    select format_type(t.oid, -1) as type, typcategory = 'S' as "isText"
    from unnest(${
      textParameter(sql, `{${types}}`)
    }::oid[]) with ordinality as given (id, n)
      join pg_type t on t.oid = id
    order by n`;
  // As in the sink, an empty cell of CSV is NULL.
  const values = parameters.map(({ type, isText }, k) =>
    `${
      isText ? `(key ->> ${k})` : `nullif(key ->> ${k}, '')`
    }::${type} as conveyor_${k + 1}`
  );
  const keys = `select n::int - 1 as conveyor_n, ${values}
    from json_array_elements($1::json) with ordinality as given (key, n)`;
  const rows = `with conveyor_keys as materialized (${keys})
    select conveyor_keys.conveyor_n as n, (
      select coalesce(json_object_agg(key, value), '{}')::text from json_each_text(to_json(conveyor_row.*))
    ) as texts
    from conveyor_keys, lateral (
      select * from ${
        subquery(query, (n) => `(conveyor_keys.conveyor_${n})`)
      } as found limit 2
    ) as conveyor_row`;
  return { keys, rows };
}
