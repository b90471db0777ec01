/** Lets all tables of a stage share its connections, so it has no more of them than a stage with one table. */
import type { Code } from "../../base/errors.ts";
import type { Connections } from "../connection/pool.ts";
import { type Session, sessionWrite } from "../connection/session_writer.ts";
import type { StageContext, Writer } from "../contract.ts";
import type { TargetDriver } from "../names/target_writer.ts";
import { FieldWarnings } from "./field_warnings.ts";

export interface Tables<Options, Connection> {
  readonly connections: Connections<Connection>;
  /** As for `sessionWriter`. */
  readonly lateCode?: Code;
  readonly checkMs: number;
  /** As `check` of a driver. */
  check(connection: Connection, options: Options): Promise<readonly string[]>;
  session(
    connection: Connection,
    options: Options,
    warnings: FieldWarnings,
  ): TableWrites;
}

type TableWrites = Pick<Session, "write">;

export function sharedConnections<Options, Connection extends object>(
  { connections, lateCode, checkMs, check, session }: Tables<
    Options,
    Connection
  >,
): Required<TargetDriver<Options>> {
  return {
    check: (options) =>
      connections.use((each) => check(each, options), { timeoutMs: checkMs }),
    open(options, stage) {
      const warnings = new FieldWarnings(stage);
      const sessions = new WeakMap<Connection, TableWrites>();
      const sessionOn = (connection: Connection): TableWrites => {
        const own = sessions.get(connection) ??
          session(connection, options, warnings);
        sessions.set(connection, own);
        return own;
      };
      return { write: sessionWrite(connections, sessionOn, lateCode) };
    },
    close: () => connections.close(),
  };
}

/** The writer of a stage with one table. It owns the connections. */
export async function openOneTable<Options>(
  tables: Required<TargetDriver<Options>>,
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
