/** Readers see whole transactions of both sources, through a buffer, and through a function that drops and splits rows. */
import { assert, assertEquals } from "@std/assert";
import { seededRandom } from "../../fixtures/seeded_random.ts";
import { testOrSkip } from "../../fixtures/process/test_or_skip.ts";
import { HostedRouter } from "../../fixtures/routers/hosted_router.ts";
import { until } from "../../fixtures/time/until.ts";
import { mysqlMissing, MySqlServer } from "../../fixtures/servers/mysql.ts";
import { natsMissing, NatsServer } from "../../fixtures/servers/nats.ts";
import {
  postgresMissing,
  PostgresServer,
} from "../../fixtures/servers/postgres.ts";
import { Auditor, Bank } from "./bank.ts";
import { sqliteTarget } from "./stores.ts";

/** Each transaction ends with a note. */
const code = `export default (record) => {
  const { table, before, after } = record.json;
  if (table.endsWith(".notes")) return null;
  if (!table.endsWith(".entries")) return record;
  const rows = (row) => row ? [{ ...row, amount: (row.amount ?? 0) + 5 }, { ...row, id: -1 - row.id, amount: -5 }] : [null, null];
  return [0, 1].map((n) => ({ ...record, json: { ...record.json, before: rows(before)[n], after: rows(after)[n] } }));
}`;

const missing = postgresMissing ?? natsMissing ?? mysqlMissing("mariadb");

testOrSkip(missing, "readers see whole transactions", async (t) => {
  await using server = await PostgresServer.start();
  await using mariadb = await MySqlServer.start("mariadb");
  await using nats = await NatsServer.start();
  await using router = await HostedRouter.start();
  await server.sql`create database copy`;
  const copy = server.clientOf("copy");
  const postgres = {
    connector: {
      postgres: { url: server.url.replace(/postgres$/, "copy"), mirror: true },
    },
    firstRow: async (query: string) => (await copy.unsafe(query).values())[0],
  };
  const sources = {
    postgres: {
      url: server.url,
      run: (script: string) => server.sql.unsafe(script),
      buffer: {
        jetstream: { servers: [nats.address], stream: "bank", partitions: 1 },
      },
    },
    mysql: {
      url: mariadb.url,
      run: (script: string) => mariadb.query(...script.split(";")),
      buffer: undefined,
    },
  };

  for (const id of ["postgres", "mysql"] as const) {
    await t.step(`from ${id}`, async () => {
      await using sqlite = sqliteTarget();
      const { url, run, buffer } = sources[id], targets = [postgres, sqlite];
      const bank = new Bank(id, seededRandom(1), false), { schema } = bank;
      await run(`${bank.tablesSql}; create table notes (id int primary key)`);
      await copy.unsafe(`create table ${id}_types (type text)`);
      const read = { url, tables: [`${schema}.*`], existing_rows: true };
      const plain = {
        url: postgres.connector.postgres.url,
        table: `${id}_types`,
        columns: { type: "type" },
      };
      await router.apply(JSON.stringify({
        id,
        enabled: true,
        buffer,
        stages: [
          { id: "read", connector: { [id]: read } },
          { id: "shape", function: code },
          { id: "plain", connector: { postgres: plain } },
          ...targets.map(({ connector }, n) => ({
            id: `copy${n}`,
            connector,
            batch: { max_records: 7 },
          })),
        ],
        edges: ["read -> shape -> copy0", "shape -> copy1", "shape -> plain"],
      }));
      await until(
        async () =>
          (await router.ctl("status", id)).stdout.includes(
            "3 of 3 tables copied",
          ),
        200,
      );
      await using first = new Auditor(postgres, bank);
      await using second = new Auditor(sqlite, bank);
      let notes = 0;
      const note = () => `insert into notes values (${notes++})`;
      /** The last transaction of a call ends with a dropped row, and no later one can end it. */
      const book = async (count: number): Promise<void> => {
        for (let n = 0; n < count; n++) {
          await run(note());
          await run(bank.transaction(60, note()));
        }
      };
      const arrival = async (): Promise<void> => {
        for (const { firstRow } of targets) {
          await until(async () => {
            const row = await firstRow!(
              `select coalesce(sum(balance), 0) from ${schema}.accounts`,
            ).catch(() => undefined);
            return Number(row?.[0]) === bank.total;
          }).catch(async (error) => {
            const { stdout } = await router.ctl("status", id);
            throw new Error([stdout, ...router.process.lines].join("\n"), {
              cause: error,
            });
          });
        }
      };
      for (let n = 0; n < 3; n++) await book(1).then(arrival);
      await book(15);
      await router.restart();
      await book(15).then(arrival);
      first.assertWhole();
      second.assertWhole();
      const types = await copy.unsafe(`select distinct type from ${id}_types`);
      assert(types.length > 0);
      assertEquals(types.filter(({ type }) => !type.startsWith(schema)), []);
      await router.ctl("delete", id, "--force");
    });
  }
  await copy.end();
});
