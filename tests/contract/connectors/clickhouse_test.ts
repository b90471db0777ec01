/** `clickhouse` against chdb, the engine of ClickHouse. An outage cuts the network. */
import {
  pythonMissing,
  PythonServer,
} from "../../fixtures/servers/python_server.ts";
import { bytesOf } from "../../fixtures/drivers/direct_stage.ts";
import { TcpProxy } from "../../fixtures/net/tcp_proxy.ts";
import { accept } from "../acceptance/accept.ts";
import { linesOf, rowOf } from "../acceptance/rows.ts";
import { clickHouseCopies, sqlAt } from "../mirrors/clickhouse.ts";
import { mirrorSources } from "../mirrors/sources.ts";

const sorted = "a table keeps its rows in the order of its sorting key";
const password = "lovelace";

accept({
  connector: "clickhouse",
  missing: pythonMissing,
  async start() {
    const server = new PythonServer("clickhouse_server.py");
    await server.restart();
    return server;
  },
  table: {
    async open({ name }, server) {
      const sql = sqlAt(server.url);
      await sql(
        `CREATE TABLE ${name} (n Nullable(Int32), price Nullable(Decimal(9, 2))) ENGINE Memory`,
      );
      return {
        options: { url: server.url, table: name },
        read: async () =>
          linesOf(await sql(`SELECT * FROM ${name} ORDER BY n`)).map((line) =>
            line.replace("\t", " ").replaceAll("\\N", "null")
          ),
      };
    },
  },
  sink: {
    exempt: { "order": sorted, "order of each key": sorted },
    async open({ name, stack }, server) {
      const sql = sqlAt(server.url);
      await sql(
        `CREATE TABLE ${name} (id String, n Int64, amount Decimal(38, 9), text Nullable(String),
        CONSTRAINT lucky CHECK n != -13,
        CONSTRAINT odd CHECK match('a', if(n = -7, '(', 'a'))) ENGINE ReplacingMergeTree ORDER BY id`,
      );
      const proxy = stack.use(new TcpProxy(server.port));
      return {
        options: { url: proxy.url, table: name, id_column: "id" },
        outage: proxy,
        login: { password, options: { username: "ada", password } },
        read: async () =>
          linesOf(
            await sql(
              `SELECT toString(n), toString(amount), text FROM ${name} FINAL FORMAT JSONCompactEachRow`,
            ),
          )
            .map((line) =>
              rowOf(...JSON.parse(line) as Parameters<typeof rowOf>)
            ),
        repeats: "dropped",
        bad: { record: { payload: bytesOf(rowOf(-13)) }, reason: /lucky/ },
        unexplained: { row: rowOf(-7), reason: /CANNOT_COMPILE_REGEXP/ },
      };
    },
  },
  mirror: {
    from: mirrorSources,
    open({ stack }, { url, port }) {
      const outage = stack.use(new TcpProxy(port));
      return { ...clickHouseCopies(url), options: { url: outage.url }, outage };
    },
  },
});
