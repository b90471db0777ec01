// deno-lint-ignore-file no-console -- it reports on the console
/**
 * `deno task kills mirror [--seed N] [--rounds N] [--rows N] [--target NAME]`: a mirror equals its source
 * after each round of random writes, changes of keys, truncates, migrations and crashes. It runs on
 * Debian's PostgreSQL and on 18. The first round starts with the first copy.
 */
import { parseArgs } from "node:util";
import { assertEquals } from "@std/assert";
import { seededRandom } from "../../../lib/base/random.ts";
import { HostedRouter } from "../../fixtures/routers/hosted_router.ts";
import { until } from "../../fixtures/time/until.ts";
import { postgresMissing, PostgresServer } from "../servers/postgres.ts";
import { postgres18Missing } from "../servers/postgres18.ts";
import { difference, targets } from "./targets.ts";
import { Workload } from "./workload.ts";

const { values: flags } = parseArgs({
  options: {
    seed: { type: "string", default: `${Math.floor(Math.random() * 1e9)}` },
    rounds: { type: "string", default: "2" },
    rows: { type: "string", default: "12000" },
    target: { type: "string" },
  },
});
const transactionsInRound = 600;
const writers = 3;

const missing = postgresMissing ?? postgres18Missing;
if (missing) throw new Error(missing);
console.log(`SEED ${flags.seed}`);
for (const name of flags.target ? [flags.target] : Object.keys(targets)) {
  await run(name, undefined);
  await run(name, 18);
}

async function run(name: string, version: 18 | undefined): Promise<void> {
  const random = seededRandom(Number(flags.seed) + (version ?? 0));
  await using source = await PostgresServer.start(version);
  await using target = await targets[name]!(version);
  await using router = await HostedRouter.start();
  const workload = new Workload(source.sql, random, Number(flags.rows));
  await workload.create();
  const postgres = {
    url: source.url,
    tables: ["public.*"],
    existing_rows: true,
  };
  await router.apply(JSON.stringify({
    id: "shop",
    enabled: true,
    stages: [
      { id: "read", connector: { postgres } },
      { id: "copy", connector: target.connector },
    ],
    edges: ["read -> copy"],
  }));
  const crashes = [
    () => router.restart(),
    () => source.crash(),
    () => target.crash(),
  ];

  for (let round = 1; round <= Number(flags.rounds); round++) {
    const steps: (string | (() => Promise<void>))[] = Array.from(
      { length: transactionsInRound },
      () => workload.transaction(),
    );
    // A migration starts a copy, so most crashes come during one.
    for (const crash of crashes) {
      const at = Math.floor(random() * steps.length);
      steps.splice(at + Math.floor(random() * 20), 0, crash);
      steps.splice(at, 0, workload.migration());
    }
    const queue = steps.values();
    let crashing = Promise.resolve();
    await Promise.all(Array.from({ length: writers }, async () => {
      for (const step of queue) {
        if (typeof step !== "string") {
          await (crashing = crashing.then(step));
          continue;
        }
        await workload.run(step);
        // Without this wait, the writes would be over before a crashed part is back.
        await crashing;
        await until(() => isStreaming(source));
      }
    }));
    let differs: string | undefined;
    try {
      await until(async () =>
        !(differs = await difference(source.sql, target))
      );
    } catch (error) {
      console.error(router.process.lines.join("\n"));
      console.error((await router.ctl("status")).stdout);
      console.error(`SEED ${flags.seed}, round ${round}: ${differs}`);
      throw error;
    }
    console.log(
      `${name} from ${
        version ?? "Debian's"
      }, round ${round}: equal after ${workload.commits} commits`,
    );
  }
  const { stdout } = await router.ctl("letters", "list", "-o", "json");
  assertEquals(JSON.parse(stdout), []);
}

function isStreaming({ sql }: PostgresServer): Promise<boolean> {
  return sql`select from pg_replication_slots where active`
    .then(({ length }) => length > 0, () => false);
}
