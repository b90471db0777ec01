/** Lets all tables of a stage share its connections, so it has no more of them than a stage with one table. */
import type { Code } from "../../base/errors.ts";
import { type Session, sessionWrite } from "../connection/session_writer.ts";
import { Sessions } from "../connection/sessions.ts";
import type { TargetDriver } from "../names/target_writer.ts";
import { FieldWarnings } from "./field_warnings.ts";

export interface Connections<Options> {
  /** As for `sessionWriter`. */
  readonly server: string;
  readonly lateCode?: Code;
  connect(): Connection<Options>;
}

export interface Connection<Options> {
  /** As `check` of a driver. */
  check(options: Options): Promise<readonly string[]>;
  session(options: Options, warnings: FieldWarnings): Session;
  close(): void | Promise<void>;
}

export function sharedConnections<Options>(
  { server, lateCode, connect }: Connections<Options>,
): TargetDriver<Options> {
  const connections = new Sessions(connect);
  return {
    check: (options) => connections.use((each) => each.check(options)),
    open(options, stage) {
      const warnings = new FieldWarnings(stage);
      const sessions = new WeakMap<Connection<Options>, Session>();
      const sessionOn = (connection: Connection<Options>): Session => {
        const session = sessions.get(connection) ??
          connection.session(options, warnings);
        sessions.set(connection, session);
        return session;
      };
      return {
        write: sessionWrite(server, {
          use: (work) => connections.use((each) => work(sessionOn(each))),
        }, lateCode),
      };
    },
    close: () => connections.close(),
  };
}
