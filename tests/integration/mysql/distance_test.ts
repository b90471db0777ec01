/** The numbers of round trips to a distant MySQL. */
import { assertEquals } from "@std/assert";
import { mysqlSink } from "../../../lib/connectors/mysql/definition.ts";
import { assertTrips } from "../../fixtures/net/link.ts";
import { testOrSkip } from "../../fixtures/process/test_or_skip.ts";
import {
  flavors,
  mysqlMissing,
  MySqlServer,
} from "../../fixtures/servers/mysql.ts";
import { trialOf } from "../sql/created_tables.ts";
import { distanceSteps, statementTrips } from "../sql/distance_steps.ts";

for (const flavor of flavors) {
  testOrSkip(mysqlMissing(flavor), `a distant ${flavor}`, async (t) => {
    await using server = await MySqlServer.start({ flavor, roundTripMs: 2 });
    const url = `${server.url}?ssl-mode=disabled&allowPublicKeyRetrieval=true`;
    const trial = await trialOf(mysqlSink, { url }, async (text) => {
      const rows = await server.query(text);
      return Array.isArray(rows) ? rows.map((row) => Object.values(row)) : [];
    });

    await distanceSteps(t, trial, server.link);

    await t.step("a batch of a megabyte takes two round trips", async () => {
      await trial.rows("create table large (note text)");
      await using sink = await trial.open("large", { create: false });
      const batch = Array(1_000).fill(`{"note":"${"x".repeat(1_000)}"}`);
      assertTrips(
        await statementTrips(server.link, () => sink.write(batch)),
        2,
      );
      assertEquals(await trial.rows("select count(*) from large"), ["1000"]);
    });
  });
}
