/**
 * Goal: this version and release dbc4ea43 share a ledger of totals. Method: they take turns, and each reads the whole
 * file again, which has one more order. The keys of a file depend on its inode, so the release itself runs.
 */
import { appendFileSync } from "node:fs";
import { testOrSkip } from "../fixtures/process/test_or_skip.ts";
import {
  aggregate,
  order,
  totalsQuery,
  totalsUpTo,
} from "../fixtures/releases/dbc4ea43/sales.ts";
import { chain, file } from "../fixtures/releases/pipelines.ts";
import {
  releaseMissing,
  type Versions,
  withVersions,
} from "../fixtures/releases/released_source.ts";
import { said, untilEqual } from "../fixtures/releases/watching.ts";
import { on } from "../fixtures/routers/chains.ts";
import { HostedRouter } from "../fixtures/routers/hosted_router.ts";
import { mysqlMissing, MySqlServer } from "../fixtures/servers/mysql.ts";
import {
  postgresMissing,
  PostgresServer,
} from "../fixtures/servers/postgres.ts";
import {
  mysqlSite,
  postgresSite,
  type Site,
  sqliteSite,
} from "../integration/upkeep/sites.ts";

async function takeTurns(
  { folder, released, present }: Versions,
  connector: string,
  { url, query }: Site,
): Promise<void> {
  const totals = (table: string, id = "idempotency_key") =>
    on(connector, {
      [connector === "sqlite" ? "path" : "url"]: url,
      table,
      create: true,
      aggregate: { ...aggregate, id },
    });
  const path = `${folder}/orders.jsonl`;
  const pipeline = {
    ...chain("sales", {
      in: file({ path, follow: true }),
      named: totals("named", "json.id"),
      keyed: totals("keyed"),
      split: { function: "export default (r) => [r, { json: {} }]" },
      parts: totals("parts"),
    }),
    edges: ["in -> named", "in -> keyed", "in -> split", {
      from_stage: "split",
      to_stage: "parts",
      condition: { expression: "has(record.json.id)" },
    }],
  };
  // The sink creates its table after its start.
  const rowsOf = (table: string) =>
    Promise.try(query, totalsQuery(table)).then(
      (rows) => rows.map((row) => Object.values(row).map(Number)),
      String,
    );
  let last = 0;
  for (const version of [released, present, present]) {
    appendFileSync(path, `${JSON.stringify(order(++last))}\n`);
    await using router = await HostedRouter.start(version);
    await router.apply(JSON.stringify(pipeline));
    for (const table of ["named", "keyed", "parts"]) {
      await untilEqual(router, () => rowsOf(table), [totalsUpTo(last)]);
    }
    await said(router, "disable", "sales", "--drain");
    await said(
      router,
      "offsets",
      "reset",
      "sales/in",
      "--to=earliest",
      "--yes",
    );
  }
}

const missing = await releaseMissing("dbc4ea43");

testOrSkip(
  missing,
  "each event counts once across the update in SQLite",
  () =>
    withVersions("dbc4ea43", async (versions) => {
      await takeTurns(versions, "sqlite", await sqliteSite(versions.folder));
    }),
);

testOrSkip(
  missing ?? postgresMissing,
  "each event counts once across the update in PostgreSQL",
  () =>
    withVersions("dbc4ea43", async (versions) => {
      await using server = await PostgresServer.start();
      await takeTurns(versions, "postgres", await postgresSite(server));
    }),
);

testOrSkip(
  missing ?? mysqlMissing("mysql"),
  "each event counts once across the update in MySQL",
  () =>
    withVersions("dbc4ea43", async (versions) => {
      await using server = await MySqlServer.start("mysql");
      await takeTurns(versions, "mysql", await mysqlSite(server));
    }),
);
