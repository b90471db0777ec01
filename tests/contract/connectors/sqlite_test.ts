/** `sqlite` on the local disk. In an outage, another connection holds the lock of the file. */
import { SqliteFile } from "../../integration/sqlite/file.ts";
import { bytesOf, textOf } from "../../fixtures/drivers/direct_stage.ts";
import { accept } from "../acceptance/accept.ts";
import {
  queryExemptions,
  queryLag,
  queryOptions,
} from "../acceptance/query_subject.ts";
import { rowOf } from "../acceptance/rows.ts";
import { lockOf, sqliteCopies } from "../mirrors/sqlite.ts";
import { mirrorSources } from "../mirrors/sources.ts";

accept({
  connector: "sqlite",
  source: {
    exempt: { ...queryExemptions, "hidden secrets": "a file has no login" },
    open({ stack }) {
      const file = stack.use(new SqliteFile()), { path } = file;
      file.exec(
        "pragma journal_mode = wal; create table rows (n integer primary key, amount real, text text)",
      );
      return {
        options: { path, ...queryOptions("rows") },
        outage: {
          kill: () => Deno.rename(path, `${path}.away`),
          restart: () => Deno.rename(`${path}.away`, path),
        },
        put(rows) {
          using database = file.open();
          database.prepare(
            "insert into rows select value ->> 'n', value ->> 'amount', value ->> 'text' from json_each(?)",
          ).run(`[${rows}]`);
          return Promise.resolve();
        },
        lag: queryLag(() =>
          Number(file.values("select count(*) from rows")[0]![0])
        ),
      };
    },
  },
  sink: {
    exempt: { "unknown failure": "each error of one row is a refusal" },
    open({ stack, name }) {
      const file = stack.use(new SqliteFile());
      file.exec(
        `create table ${name} (once text primary key, amount text, text text,
        n integer check (n <> -13))`,
      );
      return {
        options: {
          path: file.path,
          table: name,
          columns: {
            once: "idempotency_key",
            n: "json.n",
            amount: "json.amount",
            text: "json.text",
          },
          on_conflict: "nothing",
        },
        outage: lockOf(file),
        // The runtime reads a text only up to a zero byte.
        read: () =>
          file.values(
            `select n, amount, cast('.' || text as blob) from ${name} order by rowid`,
          ).map(([n, amount, text]) =>
            rowOf(
              `${n}`,
              `${amount}`,
              text === null ? null : textOf(text as Uint8Array).slice(1),
            )
          ),
        repeats: "dropped",
        bad: {
          record: { payload: bytesOf(rowOf(-13)) },
          reason: /CHECK constraint/,
        },
      };
    },
  },
  table: {
    exempt: { "rounded values": "a column of SQLite has no scale" },
    open({ stack }) {
      const file = stack.use(new SqliteFile());
      file.exec("create table target (n int, price numeric(9, 2))");
      return Promise.resolve({
        options: { path: file.path, table: "target" },
        read: () =>
          Promise.resolve(
            file.values("select * from target order by n")
              .map(([n, price]) => `${n} ${price}`),
          ),
      });
    },
  },
  created: {
    open({ stack, name }) {
      const file = stack.use(new SqliteFile());
      return {
        options: { path: file.path, table: name, create: true },
        query: (sql) =>
          Promise.resolve(
            file.values(sql).map((row) => row.map(String).join("|")),
          ),
      };
    },
  },
  mirror: {
    from: mirrorSources,
    open: ({ stack }) => sqliteCopies(stack.use(new SqliteFile())),
  },
  lookup: {
    open({ stack }) {
      const file = stack.use(new SqliteFile()), { path } = file;
      return {
        options: { path },
        outage: {
          kill: () => Deno.rename(path, `${path}.away`),
          restart: () => Deno.rename(`${path}.away`, path),
        },
        run: (statements) => file.exec(statements),
        failing: "json(iif(id = 2, '{', '1'))",
      };
    },
  },
});
