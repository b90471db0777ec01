/** MySQL behind the interface of `databases.ts`. */
import { withConnection } from "../../../lib/connectors/mysql/connection.ts";
import { mysqlSink } from "../../../lib/connectors/mysql/definition.ts";
import { driver } from "../../../lib/connectors/mysql/sink.ts";
import type { MySqlServer } from "../../fixtures/servers/mysql.ts";
import { type Database, open, rowText } from "./databases.ts";

/** Its disposal ends the server. */
export function mysqlDatabase(server: MySqlServer): Database {
  const options = { url: server.url };
  const rows = (query: string) =>
    withConnection(
      options,
      async (each) => (await each.lists<unknown[]>(query)).map(rowText),
    );
  return {
    connector: "mysql",
    options,
    idColumn: "id int auto_increment primary key",
    run: (statements) => server.query(...statements.split(";")),
    rows,
    drafts: () => rows("show tables like '_conv%'"),
    open: (own) => open(mysqlSink, driver, { ...options, ...own }),
    [Symbol.asyncDispose]: () => server[Symbol.asyncDispose](),
  };
}
