/** `mysql` against MySQL and MariaDB. An outage is a crash of the server. MariaDB needs the argument `long`. */
import {
  flavors,
  mysqlMissing,
  MySqlServer,
} from "../../fixtures/servers/mysql.ts";
import { bytesOf } from "../../fixtures/drivers/direct_stage.ts";
import { accept } from "../acceptance/accept.ts";
import {
  queryExemptions,
  queryLag,
  queryOptions,
} from "../acceptance/query_subject.ts";
import { rowOf } from "../acceptance/rows.ts";
import type { Place, Subject } from "../acceptance/subject.ts";

const columns =
  "n bigint check (n <> -13), amount decimal(40, 9), text longtext";

function placeOf(server: MySqlServer, options: object): Place {
  const url = server.url.replace("admin:dolphin", "ada:lovelace");
  return {
    options: { url: server.url, ...options },
    outage: server,
    login: { password: "lovelace", options: { url } },
  };
}

/** A decimal has zeros up to its scale. */
function bare(decimal: unknown): string {
  return `${decimal}`.replace(/\.?0*$/, "");
}

async function lines(server: MySqlServer, query: string): Promise<string[]> {
  const rows = await server.query(query);
  return Array.isArray(rows)
    ? rows.map((row) => Object.values(row).map(String).join("|"))
    : [];
}

const subject: Subject<MySqlServer> = {
  connector: "mysql",
  source: {
    exempt: queryExemptions,
    async open({ name }, server) {
      await server.query(
        `create table ${name} (n bigint primary key, amount varchar(40), text longtext)`,
      );
      const valuesOf = (row: string): string => {
        const [, n, amount] = /^\{"n":(.*?),"amount":(.*?),/.exec(row)!,
          { text } = JSON.parse(row);
        return `(${n}, '${amount}', ${
          text === null ? null : `x'${bytesOf(text).toHex()}'`
        })`;
      };
      return {
        ...placeOf(server, {
          ...queryOptions(name),
          query:
            `select n, cast(amount as decimal(40, 9)) as amount, text from ${name}`,
        }),
        put: (rows) =>
          server.query(`insert into ${name} values ${rows.map(valuesOf)}`),
        rowsIn: (payload) => [
          new TextDecoder().decode(payload).replace(
            /(?<="amount":)[^,]*/,
            bare,
          ),
        ],
        lag: queryLag(() => server.count(name)),
      };
    },
  },
  sink: {
    async open({ name }, server) {
      await server.query(
        `create table ${name} (once varchar(300) collate utf8mb4_bin unique, arrival int auto_increment primary key, ${columns})`,
        `create trigger ${name} before insert on ${name} for each row
          if new.n = -7 then signal sqlstate '42000' set message_text = 'odd row'; end if`,
      );
      return {
        ...placeOf(server, {
          table: name,
          columns: {
            once: "idempotency_key",
            n: "json.n",
            amount: "json.amount",
            text: "json.text",
          },
          on_conflict: "nothing",
        }),
        read: async () =>
          (await server.query<{ n: string; amount: string; text: string }>(
            `select * from ${name} order by arrival`,
          ))
            .map(({ n, amount, text }) => rowOf(n, bare(amount), text)),
        repeats: "dropped",
        unexplained: { row: rowOf(-7), reason: /odd row/ },
        bad: {
          record: { payload: bytesOf(rowOf(-13)) },
          reason: /constraint/i,
        },
      };
    },
  },
  table: {
    async open({ name }, server) {
      await server.query(`create table ${name} (n int, price decimal(9, 2))`);
      return {
        options: { url: server.url, table: name },
        read: async () =>
          (await lines(server, `select * from ${name} order by n`)).map((row) =>
            row.replace("|", " ")
          ),
      };
    },
  },
  created: {
    open: ({ name }, server) => ({
      options: { url: server.url, table: name, create: true },
      query: (text) => lines(server, text),
    }),
  },
  lookup: {
    async open({ name }, server) {
      await server.query(`create database ${name}`);
      return {
        options: { url: server.url.replace(/shop$/, name) },
        outage: server,
        // A TEXT of MySQL has at most 64 KiB.
        run: (statements) =>
          server.query(
            `use ${name}`,
            ...statements.replaceAll(" text", " longtext").split(";"),
          ),
        failing: "exp(if(id = 2, 1000, 0))",
      };
    },
  },
};

for (
  const flavor of Deno.args.includes("long")
    ? flavors.slice(1)
    : flavors.slice(0, 1)
) {
  accept({
    ...subject,
    ...flavor !== "mysql" && { variant: flavor },
    missing: mysqlMissing(flavor),
    async start() {
      const server = await MySqlServer.start(flavor);
      await server.query(
        "create user ada identified by 'lovelace'",
        "grant all on *.* to ada",
      );
      return server;
    },
  });
}
