/** The source of changes of `mysql`, against both servers. An outage is a crash of the server. */
import {
  flavors,
  mysqlMissing,
  MySqlServer,
} from "../../fixtures/servers/mysql.ts";
import { textOf } from "../../fixtures/drivers/direct_stage.ts";
import { accept } from "../acceptance/accept.ts";

// MySQL starts slowly after each crash, so it needs the arguments `long source`.
for (const flavor of Deno.args.includes("long") ? flavors : flavors.slice(1)) {
  accept({
    connector: "mysql",
    variant: `changes of ${flavor}`,
    missing: mysqlMissing(flavor),
    start: () => MySqlServer.start(flavor),
    source: {
      exempt: { "unreadable input": "the server sends typed values" },
      async open(trial, server) {
        const { name } = trial, { url } = server;
        await server.query(
          `create table ${name} (n bigint primary key, amount decimal(9, 1), text text)`,
        );
        const insert = (rows: readonly string[]) =>
          server.query(
            `insert ${name} values ${
              rows.map((row) => JSON.parse(row)).map(({ n, amount, text }) =>
                `(${n}, ${amount}, '${text}')`
              )
            }`,
          );
        const executed = () =>
          server.value(
            `select @@global.${
              flavor === "mysql" ? "gtid_executed" : "gtid_binlog_pos"
            }`,
          );
        return {
          options: { url, tables: [name] },
          outage: server,
          login: { password: "dolphin" },
          keepsAfterRead: true,
          put: insert,
          // Each read asks for the binlog on a connection of its own.
          async putWithoutRouter(rows) {
            await trial.until(async () =>
              await server.count(
                "information_schema.processlist where command like 'Binlog Dump%' and time < 2",
              ) > 0
            );
            await insert(rows);
          },
          lag: {
            unit: "transactions",
            figure: async () => Number(/\d+$/.exec(await executed())),
            resumes: async () =>
              new RegExp(`^after the GTIDs ${await executed()}$`),
          },
          async lose(rows) {
            await insert(rows);
            await server.purge();
          },
          rowsIn: (payload) => [/"after":(.*)\}$/s.exec(textOf(payload))![1]!],
        };
      },
    },
  });
}
