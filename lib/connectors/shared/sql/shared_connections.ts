/** Lets all tables of a stage share its connections, so it has no more of them than a stage with one table. */
import { type Code, hasCode } from "../../../base/errors.ts";
import type { Connections } from "../connection/pool.ts";
import {
  type Session,
  type SessionCall,
  sessionWrite,
} from "../connection/session_writer.ts";
import type { StageContext, Writer } from "../contract/contract.ts";
import type { TargetDriver } from "../placeholders/target_writer.ts";
import { unknownFault } from "../sink/unknown_fault.ts";
import { failureAt } from "../sink/write_encoded.ts";
import { FieldWarnings } from "./field_warnings.ts";
import type { Rows } from "./rows.ts";
import type { StoredColumn } from "./table.ts";
import { TableChanged, type TableKeeper } from "./table_keeper.ts";

export interface Tables<Options, Connection, C extends StoredColumn> {
  readonly connections: Connections<Connection>;
  /** As for `sessionWriter`. */
  readonly lateCode?: Code;
  readonly checkMs: number;
  /** As `check` of a driver. If the session's keeper reads the table, its first batch need not. */
  check(
    connection: Connection,
    options: Options,
    session: TableWrites<C>,
  ): Promise<readonly string[]>;
  session(
    connection: Connection,
    options: Options,
    warnings: FieldWarnings,
    stage: StageContext,
  ): TableWrites<C>;
  /** For a server that can write several tables in one transaction. */
  readonly transaction?: {
    commit(
      connection: Connection,
      parts: readonly TablePart<C>[],
      call: CommitCall,
    ): Promise<unknown>;
    /** True if the server has answered with this error, so nothing is written. */
    isRefusal(error: unknown): boolean;
  };
}

export interface TablePart<C extends StoredColumn> {
  readonly rows: Rows<C>;
  readonly indexes: readonly number[];
}

export type SharedDriver<Options> =
  & TargetDriver<Options>
  & Required<Omit<TargetDriver<Options>, "together">>;

export type CommitCall = Pick<SessionCall, "timeoutMs" | "checkLease">;

interface TableWrites<C extends StoredColumn> extends Pick<Session, "write"> {
  readonly keeper: TableKeeper<C>;
}

export function sharedConnections<
  Options extends object,
  Connection extends object,
  C extends StoredColumn,
>(
  given: Tables<Options, Connection, C>,
): SharedDriver<Options> {
  const { connections, lateCode, checkMs, check, session, transaction } = given;
  interface Table {
    readonly warnings: FieldWarnings;
    sessionOn(connection: Connection): TableWrites<C>;
  }
  /** By the options of a table, and by its writer. */
  const tables = new WeakMap<Options | Writer, Table>();
  const tableOf = (options: Options, stage: StageContext): Table => {
    const warnings = new FieldWarnings(stage);
    const sessions = new WeakMap<Connection, TableWrites<C>>();
    return tables.getOrInsert(options, {
      warnings,
      sessionOn: (each) =>
        sessions.getOrInsertComputed(
          each,
          () => session(each, options, warnings, stage),
        ),
    });
  };
  const together: TargetDriver<Options>["together"] = (
    parts,
    { timeoutMs, signal, checkLease, pulse },
  ) =>
    connections.use(async (connection, loan) => {
      const all: TablePart<C>[] = [];
      for (const { writer, batch } of parts) {
        const { keeper } = tables.get(writer)!.sessionOn(connection);
        const rows = await keeper.rowsAsBefore(batch());
        if (!rows) break;
        all.push({ rows, indexes: rows.accepted });
      }
      if (all.length < 2) return [];
      try {
        await transaction!.commit(connection, all, { ...loan, checkLease });
      } catch (error) {
        if (
          error instanceof TableChanged || transaction!.isRefusal(error) ||
          hasCode(error, unknownFault)
        ) return;
        throw error;
      }
      return all.map(({ rows }, n) => {
        tables.get(parts[n]!.writer)!.warnings.add(rows);
        return Array.from(rows.refusals, ([i, why]) => failureAt(i, why));
      });
    }, { timeoutMs, signal, lateCode, pulse });
  const unfinished = new Set<Writer>();
  return {
    check: (options, stage) =>
      connections.use(
        (each) => check(each, options, tableOf(options, stage).sessionOn(each)),
        { timeoutMs: checkMs, pulse: stage.pulse },
      ),
    open(options, stage) {
      const table = tableOf(options, stage);
      const writer: Writer = {
        write: sessionWrite(connections, table.sessionOn, lateCode),
        // The steps after the last table's rows need connections of their own.
        async finish() {
          unfinished.delete(writer);
          if (unfinished.size === 0) await connections.shrink?.();
        },
        close: () => void unfinished.delete(writer),
      };
      unfinished.add(writer);
      tables.set(writer, table);
      return writer;
    },
    ...transaction && { together },
    close: () => connections.close(),
  };
}

/** The writer of a stage with one table. It owns the connections. */
export async function openOneTable<Options>(
  tables: SharedDriver<Options>,
  options: Options,
  stage: StageContext,
): Promise<Writer> {
  try {
    await tables.check(options, stage);
    return { ...await tables.open(options, stage), close: tables.close };
  } catch (error) {
    await tables.close();
    throw error;
  }
}
