/** `postgres` against Debian's PostgreSQL and version 18. An outage is a crash of the server. */
import {
  postgresMissing,
  PostgresServer,
} from "../../fixtures/servers/postgres.ts";
import { postgres18Missing } from "../../fixtures/servers/postgres18.ts";
import { bytesOf, textOf } from "../../fixtures/drivers/direct_stage.ts";
import { accept } from "../acceptance/accept.ts";
import {
  queryExemptions,
  queryLag,
  queryOptions,
} from "../acceptance/query_subject.ts";
import { rowOf } from "../acceptance/rows.ts";
import type { Origin, Place, Subject } from "../acceptance/subject.ts";
import { postgresCopies } from "../mirrors/postgres.ts";
import { mirrorSources } from "../mirrors/sources.ts";

const columns = "n bigint check (n <> -13), amount numeric, text text";

async function start(version?: 18): Promise<PostgresServer> {
  const server = await PostgresServer.start(version);
  await server.sql`create user ada superuser password 'lovelace'`;
  return server;
}

function placeOf(server: PostgresServer, options: object): Place {
  const url = server.url.replace("postgres:elephant", "ada:lovelace");
  return {
    options: { url: server.url, ...options },
    outage: server,
    login: { password: "lovelace", options: { url } },
  };
}

function inserter({ sql }: PostgresServer, table: string): Origin["put"] {
  return (rows) =>
    sql.unsafe(
      `insert into ${table} select * from json_populate_recordset(null::${table}, $1::text::json)`,
      [`[${rows}]`],
    );
}

const subject: Subject<PostgresServer> = {
  connector: "postgres",
  source: {
    exempt: {
      "unreadable input": "the server sends typed values",
      "applied again": "no slot keeps the changes in between, which is a gap",
    },
    async open(trial, server, { partitions: length = 1 }) {
      const { sql } = server;
      const { name, id: slot } = trial;
      const tables = Array.from({ length }, (_, at) => `${name}${at || ""}`);
      for (const table of tables) {
        await sql.unsafe(`create table ${table} (${columns}, primary key (n))`);
      }
      const insert = inserter(server, name);
      return {
        ...placeOf(server, { tables, slot }),
        keepsAfterRead: true,
        async put(rows) {
          await trial.until(async () =>
            (await sql`select from pg_replication_slots
              where slot_name = ${slot} and confirmed_flush_lsn is not null`)
              .length > 0
          );
          await insert(rows);
        },
        lag: {
          unit: "bytes",
          figure: async () =>
            (await sql`select (pg_current_wal_flush_lsn() - confirmed_flush_lsn)::float8 as bytes
              from pg_replication_slots where slot_name = ${slot}`)[0]!.bytes,
          knowsSettled: true,
          resumes: () => new RegExp(`^at LSN 0/[\\dA-F]+ of slot ${slot}$`),
        },
        async lose(rows) {
          await trial.until(async () =>
            (await sql`select pg_drop_replication_slot(slot_name) from pg_replication_slots
              where slot_name = ${slot} and not active`).length > 0
          );
          await insert(rows);
        },
        rowsIn: (payload) => [/"after":(.*)\}$/s.exec(textOf(payload))![1]!],
      };
    },
  },
  sink: {
    async open({ name }, server) {
      const { sql } = server;
      await sql.unsafe(
        `create table ${name} (once text primary key, arrival serial, ${columns},
        check (case when n = -7 then current_setting('odd.' || n::text) = '' else true end))`,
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
          (await sql`select * from ${sql(name)} order by arrival`).map((
            { n, amount, text },
          ) => rowOf(n, amount, text)),
        repeats: "dropped",
        unexplained: { row: rowOf(-7), reason: /odd\.-7/ },
        bad: {
          record: { payload: bytesOf(rowOf(-13)) },
          reason: /check constraint/,
        },
      };
    },
  },
  table: {
    async open({ name }, { sql, url }) {
      await sql.unsafe(`create table ${name} (n int, price numeric(9, 2))`);
      return {
        options: { url, table: name },
        read: async () =>
          (await sql`select * from ${sql(name)} order by n`).map((
            { n, price },
          ) => `${n} ${price}`),
      };
    },
  },
  created: {
    open: ({ name }, { sql, url }) => ({
      options: { url, table: name, create: true },
      query: async (text) =>
        (await sql.unsafe(text).values()).map((row) =>
          row.map(String).join("|")
        ),
    }),
  },
  faults: {
    async open(trial, server) {
      const { name } = trial, { sql } = server;
      const target = await subject.sink!.open(trial, server);
      // A sequence counts the writes, because a rollback does not change it.
      await sql.unsafe(`create sequence ${name}_writes minvalue -100 start 1;
        create function ${name}() returns trigger language plpgsql as $$ begin
          if nextval('${name}_writes') < 1 then execute 'table nowhere'; end if;
          perform pg_sleep(case new.n when -8 then 100 when -9 then 0.05 else 0 end);
          return new; end $$;
        create trigger faults before insert on ${name} for each row execute function ${name}();
        create user ${name} superuser password 'elephant'`);
      const setPassword = async (password: string): Promise<void> => {
        await sql.unsafe(`alter user ${name} password '${password}'`);
        await sql`select pg_terminate_backend(pid, 5000) from pg_stat_activity where usename = ${name}`;
      };
      const url = server.url.replace("//postgres", `//${name}`);
      return {
        ...target,
        options: { ...target.options, url },
        // The sink tries each write twice, as the table may have changed.
        failNext: (writes) =>
          sql.unsafe(`select setval('${name}_writes', ${-2 * writes})`),
        lockOut: {
          kill: () => setPassword("other"),
          restart: () => setPassword("elephant"),
        },
      };
    },
  },
};

accept({
  ...subject,
  missing: postgresMissing,
  start,
  mirror: {
    from: mirrorSources,
    open: (_, server) => postgresCopies(server),
  },
  lookup: {
    async open({ name }, server) {
      const { sql } = server;
      await sql.unsafe(`create schema ${name};
        create user ${name} superuser password 'elephant'`);
      return {
        // The search path of a user starts with the schema of the same name.
        options: { url: server.url.replace("//postgres", `//${name}`) },
        outage: server,
        run: (statements) =>
          sql.unsafe(`set local role ${name}; ${statements}`),
        failing: "1 / (id - 2)",
      };
    },
  },
});
// This variant needs the arguments `18 source sink lookup`.
if (Deno.args.includes("18")) {
  accept({
    ...subject,
    variant: "18",
    missing: postgres18Missing,
    start: () => start(18),
  });
}
// This variant needs the arguments `long source`.
if (Deno.args.includes("long")) {
  accept({
    connector: "postgres",
    variant: "query",
    missing: postgresMissing,
    start,
    source: {
      exempt: queryExemptions,
      async open({ name }, server) {
        await server.sql.unsafe(
          `create table ${name} (${columns}, primary key (n))`,
        );
        return {
          ...placeOf(server, queryOptions(name)),
          put: inserter(server, name),
          lag: queryLag(() => server.count(name)),
        };
      },
    },
  });
}
