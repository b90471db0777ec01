/**
 * Looks up the keys of a batch with a union of the user's query. If a key makes it fail, the keys go in halves
 * until that key fails alone.
 */
import type { FieldPacket } from "mysql2";
import { Code, ConveyorError } from "../../base/errors.ts";
import { type Log, warningOnce } from "../../base/log.ts";
import type {
  Found,
  LookupDriver,
  LookupKey,
} from "../shared/lookup/lookup_contract.ts";
import { inHalves } from "../shared/sql/halves.ts";
import { severalRows } from "../shared/sql/lookup_options.ts";
import { parametersIn, subquery } from "../shared/lookup/lookup_query.ts";
import { zeroDateWarning } from "./changed_values.ts";
import { type Connection, withConnection } from "./connection.ts";
import type { LookupOptions } from "./definition.ts";
import { isOfRow, mayBeOfRow, wordsOf } from "./faults.ts";
import { mysqlSetupTimeoutMs } from "./limits.ts";
import { joinDatabase } from "./pool.ts";
import {
  columnsOf,
  isZeroDate,
  queryMode,
  raw,
  type RawRow,
  type ResultColumn,
  textLiteral,
} from "./query/result_columns.ts";

/** Keys in one statement of a lookup. More go into the next one. */
const mysqlLookupKeys = 100;

export const driver: LookupDriver<LookupOptions> = {
  check: (options, { log }) =>
    withConnection(options, async (connection) => {
      await new LookupSession(connection, options.query, log.warn).find(
        [],
        mysqlSetupTimeoutMs,
      );
      return [];
    }),
  open(options, { log }) {
    const connections = joinDatabase(options), warnOnce = warningOnce(log);
    const sessions = new WeakMap<Connection, LookupSession>();
    return {
      find: (keys, { timeoutMs, signal }) =>
        connections.use((connection, loan) => {
          const session = sessions.get(connection) ??
            new LookupSession(connection, options.query, warnOnce);
          sessions.set(connection, session);
          return session.find(keys, loan.timeoutMs);
        }, { timeoutMs, signal, lateCode: Code.DeadlineExceeded }),
      close: () => connections.close(),
    };
  },
};

/** The server would compare "1x" as the number 1, so the session knows what each parameter takes. */
type Kind = "number" | "time" | "text";

/** The error for a key with a character that the charset of its column lacks. */
const mixedCollations = 1267;

class LookupSession {
  #kinds: readonly Kind[] | undefined;
  #columns: readonly ResultColumn[] = [];

  constructor(
    readonly connection: Connection,
    readonly query: string,
    readonly warnOnce: Log["warn"],
  ) {}

  async find(
    keys: readonly LookupKey[],
    timeoutMs: number,
  ): Promise<readonly Found[]> {
    const { connection } = this, found: Found[] = [];
    const timeout = connection.isMariaDb
      ? `max_statement_time = ${timeoutMs / 1_000}`
      : `max_execution_time = ${timeoutMs}`;
    await connection.query(`set sql_mode = ${queryMode}, ${timeout}`);
    await connection.query("start transaction read only");
    this.#columns = await columnsOf(
      connection,
      subquery(this.query, () => "nullif('', '')"),
    );
    this.#kinds ??= await this.#readKinds();
    for (let at = 0; at < keys.length; at += mysqlLookupKeys) {
      found.push(...await this.#inHalves(keys.slice(at, at + mysqlLookupKeys)));
    }
    await connection.query("commit");
    return found;
  }

  async #inHalves(keys: readonly LookupKey[]): Promise<readonly Found[]> {
    try {
      return await this.#rows(keys);
    } catch (error) {
      if (!mayBeOfRow(error)) throw error;
      if (!isOfRow(error) && error.errno !== mixedCollations) throw error;
      if (keys.length === 1) {
        return [
          new ConveyorError(
            Code.InvalidArgument,
            `MySQL refused the lookup: ${wordsOf(error)}`,
          ),
        ];
      }
    }
    return (await inHalves(keys, (half) => this.#inHalves(half))).flat();
  }

  async #rows(keys: readonly LookupKey[]): Promise<Found[]> {
    const { connection } = this, columns = this.#columns;
    const sql = keys.map((key, n) =>
      `(select ${n}, ${columns.map(({ sql }) => sql)} from ${
        subquery(
          this.query,
          (k) => `(${this.#literal(key[k - 1], this.#kinds![k - 1]!)})`,
        )
      } as q limit 2)`
    ).join(" union all ");
    const rows = await connection.call<RawRow[]>((done) =>
      connection.client.query({ sql, ...raw }, done)
    );
    const found = new Array<Found>(keys.length).fill(undefined);
    for (const [number, ...values] of rows) {
      const n = Number(`${number}`);
      found[n] = found[n] ? severalRows() : columns.map((column, k) => {
        const json = values[k] && column.json(values[k]);
        if (!json) return [column.name, null];
        if (!isZeroDate(column, json)) {
          return [column.name, json[0] === '"' ? JSON.parse(json) : json];
        }
        this.warnOnce(zeroDateWarning, { column: column.name });
        return [column.name, null];
      });
    }
    return found;
  }

  #literal(value: unknown, kind: Kind): string {
    const text = typeof value === "string" ? value : JSON.stringify(value);
    if (value === null || text === "" && kind !== "text") return "null";
    if (kind === "text" && text.isWellFormed()) return textLiteral(text);
    if (
      kind === "number" &&
      /^(-?\d+(\.\d+)?(e[+-]?\d\d?)?|true|false)$/i.test(text)
    ) return text;
    const time = kind === "time" ? inUtc(text) : "";
    if (/^[\d:. T-]+Z?$/.test(time)) return `'${time.replace("Z", "")}'`;
    this.warnOnce(
      "Key does not fit the type of its parameter, so it counts as a miss",
      { type: kind },
    );
    return "null";
  }

  /** MySQL describes the parameters of a prepared statement. MariaDB names a type only in an error. */
  async #readKinds(): Promise<readonly Kind[]> {
    const { connection, query } = this, kinds: Kind[] = [];
    for (const n of parametersIn(query)) {
      const withMark = (mark: string) =>
        `select 1 from ${
          subquery(query, (k) => k === n ? mark : "null")
        } as q limit 0`;
      if (connection.isMariaDb) {
        const words = await connection.query(withMark("row(1, 1)")).then(
          () => "",
          wordsOf,
        );
        const types =
          /^Illegal parameter data types (.*) for/.exec(words)?.[1] ?? "";
        kinds.push(
          /int|decimal|double|float|year/.test(types)
            ? "number"
            : /date|time/.test(types)
            ? "time"
            : "text",
        );
        continue;
      }
      const statement = await connection.call<{ parameters: FieldPacket[] }>((
        done,
      ) => connection.client.prepare(withMark("?"), done));
      connection.client.unprepare(withMark("?"));
      const id = statement.parameters[0]!.columnType!;
      kinds.push(
        [1, 2, 3, 4, 5, 8, 9, 13, 246].includes(id)
          ? "number"
          : [7, 10, 11, 12].includes(id)
          ? "time"
          : "text",
      );
    }
    return kinds;
  }
}

/** MariaDB reads no offset, so a time that has one is sent in the zone of the session. */
function inUtc(time: string): string {
  if (!/:[\d.]+[+-][\d:]+$/.test(time)) return time;
  try {
    return Temporal.Instant.from(time).toString();
  } catch {
    return time;
  }
}
