/** The driver of an SQL sink with `aggregate`. */
import { Code } from "../../../../base/errors.ts";
import type { Connections } from "../../connection/pool.ts";
import { sessionWrite } from "../../connection/session_writer.ts";
import type { SinkDriver, StageContext } from "../../contract/contract.ts";
import { EmptyColumns } from "./empty_columns.ts";
import type { AggregateOptions } from "./options.ts";
import { TotalsSession } from "./session.ts";
import { checkTables, hasRows } from "./setup.ts";
import type { Store } from "./store.ts";

/** Time for a database to check or create the tables of `aggregate`. Then the sink tries again. */
const aggregateSetupMs = 20_000;

export function aggregateDriver<
  Options extends AggregateOptions,
  Connection extends object,
>(
  connect: (options: Options, stage: StageContext) => Connections<Connection>,
  storeOn: (
    connection: Connection,
    options: Options,
    stage: StageContext,
  ) => Store,
): SinkDriver<Options> {
  async function withStore<T>(
    options: Options,
    stage: StageContext,
    work: (store: Store) => Promise<T>,
  ): Promise<T> {
    const connections = connect(options, stage);
    try {
      return await connections.use(
        (each) => work(storeOn(each, options, stage)),
        { timeoutMs: aggregateSetupMs },
      );
    } finally {
      await connections.close();
    }
  }
  return {
    async check(options, stage) {
      await withStore(options, stage, (it) => checkTables(it, options));
      return [];
    },
    hasData: (options, stage) =>
      withStore(options, stage, async (it) => hasRows(it, await it.find())),
    open(options, stage) {
      const connections = connect(options, stage);
      const empty = new EmptyColumns(options, stage);
      const sessions = new WeakMap<Connection, TotalsSession>();
      const newSession = (each: Connection) =>
        new TotalsSession(storeOn(each, options, stage), options, stage, empty);
      const sessionOn = (each: Connection) =>
        sessions.getOrInsertComputed(each, newSession);
      return {
        write: sessionWrite(connections, sessionOn, Code.DeadlineExceeded),
        close: () => connections.close(),
      };
    },
  };
}
