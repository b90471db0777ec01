/** Goal: this version goes on with a table that release e73374b7 has copied. */
import { testOrSkip } from "../fixtures/process/test_or_skip.ts";
import { Nights } from "../fixtures/releases/e73374b7/nights.ts";
import {
  releaseMissing,
  withVersions,
} from "../fixtures/releases/released_source.ts";
import { mysqlMissing, MySqlServer } from "../fixtures/servers/mysql.ts";
import {
  postgresMissing,
  PostgresServer,
} from "../fixtures/servers/postgres.ts";
import {
  mysqlSite,
  postgresSite,
  sqliteSite,
} from "../integration/upkeep/sites.ts";

testOrSkip(
  postgresMissing ?? mysqlMissing("mysql") ??
    await releaseMissing("e73374b7"),
  "a copied table keeps its dropped and its refused rule",
  (t) =>
    withVersions("e73374b7", async ({ folder, released, present }) => {
      await using postgres = await PostgresServer.start();
      await using mysql = await MySqlServer.start("mysql");
      const sites = {
        sqlite: () => sqliteSite(folder),
        postgres: () => postgresSite(postgres),
        mysql: () => mysqlSite(mysql),
      };
      for (const [name, site] of Object.entries(sites)) {
        await t.step(name, async () => {
          const nights = new Nights(await site(), await site());
          await nights.begin(released);
          await nights.assertGoesOn(present);
        });
      }
    }),
);
