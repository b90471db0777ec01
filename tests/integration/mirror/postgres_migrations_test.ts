/** What a PostgreSQL target keeps through migrations: its own data and objects, and the rows of other tables. */
import { testOrSkip } from "../../fixtures/process/test_or_skip.ts";
import { EmbeddedRouter } from "../../fixtures/routers/embedded_router.ts";
import { shortenPolls } from "../../fixtures/time/short_polls.ts";
import {
  postgresMissing,
  PostgresServer,
} from "../../fixtures/servers/postgres.ts";
import { partitions } from "./postgres_scenarios/partitions.ts";
import { rebuilds } from "./postgres_scenarios/rebuilds.ts";
import { rules } from "./postgres_scenarios/rules.ts";
import { waits } from "./postgres_scenarios/waits.ts";
import { Trial } from "./trial.ts";

shortenPolls();

const scenarios = { ...rebuilds, ...rules, ...partitions, ...waits };

testOrSkip(postgresMissing, "at a PostgreSQL target", async (t) => {
  await using server = await PostgresServer.start();
  const count = Object.keys(scenarios).length;
  await server.restart(
    `max_replication_slots=${2 * count}`,
    `max_wal_senders=${2 * count}`,
    `max_connections=${15 * count}`,
  );
  await using router = await EmbeddedRouter.start();
  // Each migration waits for the source's next look at its catalog, so the scenarios run at once.
  const runs = Object.values(scenarios).map(async (scenario, at) => {
    await using trial = await Trial.start(server, router, `shop${at}`);
    await scenario(trial);
  });
  const results = await Promise.allSettled(runs);
  for (const [at, name] of Object.keys(scenarios).entries()) {
    const result = results[at]!;
    await t.step(name, () => {
      if (result.status === "rejected") throw result.reason;
    });
  }
});
