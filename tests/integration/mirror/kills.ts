// deno-lint-ignore-file no-console -- it reports on the console
/**
 * `deno task kills mirror [--seed N] [--rounds N] [--rows N] [--scenes N] [--target NAME]`: a mirror equals its source
 * after each round of random writes, changes of keys, truncates, migrations and crashes. It runs on
 * Debian's PostgreSQL and on 18. The first round starts with the first copy. A PostgreSQL target has half
 * of the tables from `pg_dump`, and must never stop. At another target the test takes the advice of a stop.
 *
 * At PostgreSQL, each part then crashes in the first copy of a table that is large enough for four connections.
 *
 * At PostgreSQL and SQLite, a reader must never see a part of a transaction. The seed draws the conditions.
 *
 * Each round has `--scenes` groups of tables, and five kinds of migration for each.
 * With `--kinds PATTERN [--dumped] [--behind] [--18]`, each kind of migration whose name matches runs alone
 * and without crashes.
 *
 * `--source mysql` or `mariadb` reads that server instead, and adds failovers. It takes `--routers N`, and
 * `--kinds PATTERN` limits its migrations.
 */
import { parseArgs } from "node:util";
import { assertEquals } from "@std/assert";
import type { Random } from "../../../lib/base/random.ts";
import { seededRandom } from "../../fixtures/seeded_random.ts";
import { HostedRouter } from "../../fixtures/routers/hosted_router.ts";
import { flavors, mysqlMissing } from "../../fixtures/servers/mysql.ts";
import {
  postgresMissing,
  PostgresServer,
} from "../../fixtures/servers/postgres.ts";
import { postgres18Missing } from "../../fixtures/servers/postgres18.ts";
import { Auditor, Bank } from "./bank.ts";
import { drawConditions } from "./conditions.ts";
import { runFromMySql } from "./from_mysql/rounds.ts";
import { killFirstCopy } from "./killed_copy.ts";
import { runEachKind } from "./migrations/each_kind.ts";
import { churnSql, drawScenes, type Scene } from "./migrations/scene.ts";
import { postgresSource, RunningMirror, type Step } from "./running_mirror.ts";
import { targets } from "./targets.ts";
import { Workload } from "./workload.ts";

const { values: flags } = parseArgs({
  options: {
    seed: { type: "string", default: `${Math.floor(Math.random() * 1e9)}` },
    rounds: { type: "string", default: "2" },
    rows: { type: "string", default: "12000" },
    scenes: { type: "string", default: "4" },
    source: { type: "string", default: "postgres" },
    routers: { type: "string", default: "1" },
    target: { type: "string" },
    kinds: { type: "string" },
    dumped: { type: "boolean", default: false },
    behind: { type: "boolean", default: false },
    18: { type: "boolean", default: false },
  },
});
const transactionsInRound = 600;

const flavor = flavors.find((it) => it === flags.source);
if (!flavor && flags.source !== "postgres") {
  throw new Error(
    `--source must be postgres, mysql or mariadb, not "${flags.source}"`,
  );
}
if (!flavor && flags.routers !== "1") {
  throw new Error("--routers needs --source mysql or mariadb");
}
const missing = flavor
  ? mysqlMissing(flavor)
  : postgresMissing ?? postgres18Missing;
if (missing) throw new Error(missing);
console.log(`SEED ${flags.seed}`);
for (const name of flags.target ? [flags.target] : Object.keys(targets)) {
  if (flavor) {
    await runFromMySql(flavor, name, {
      seed: Number(flags.seed),
      rounds: Number(flags.rounds),
      rows: Number(flags.rows),
      routers: Number(flags.routers),
      kinds: new RegExp(flags.kinds ?? ""),
    });
  } else if (flags.kinds) await runKinds(name, flags[18] ? 18 : undefined);
  else for (const version of [undefined, 18] as const) await run(name, version);
}

async function runKinds(name: string, version: 18 | undefined): Promise<void> {
  await using source = await PostgresServer.start(version);
  await using target = await targets[name]!({ version });
  await using router = await HostedRouter.start();
  const failed = await runEachKind(source, target, router, {
    pattern: new RegExp(flags.kinds!),
    isDumped: flags.dumped,
    isBehind: flags.behind,
  });
  console.log(
    router.process.lines.filter((line) =>
      /(WARN|ERROR).*stage=(\w+\/)?copy/.test(line)
    )
      .join("\n"),
  );
  assertEquals(failed, []);
}

async function run(name: string, version: 18 | undefined): Promise<void> {
  const random = seededRandom(Number(flags.seed) + (version ?? 0));
  const drawn = drawConditions(random, name);
  await using source = await PostgresServer.start({ version, ...drawn.source });
  await using target = await targets[name]!({
    version,
    ...drawn.target,
  });
  await using router = await HostedRouter.start();
  const workload = new Workload(source.sql, random, Number(flags.rows));
  const crashes = [
    () => router.restart(),
    () => source.crash(),
    () => target.crash(),
  ];
  const inRound = Number(flags.scenes);
  // Both versions draw from one deck, so a short run repeats no kind.
  const count = Number(flags.rounds) * inRound;
  const scenes = drawScenes(seededRandom(Number(flags.seed)), 2 * count)
    .splice(version ? count : 0, count);
  const create = async (parity: number): Promise<void> => {
    for (const [at, scene] of scenes.entries()) {
      if (at % 2 === parity) await workload.insist(scene.setupSql);
    }
  };
  await workload.insist(churnSql);
  await create(0);
  await target.restore?.(await source.dumpSchema());
  await create(1);
  await workload.create();
  const bank = new Bank("postgres", random, drawn.cascades);
  await workload.insist(bank.tablesSql);
  const mirror = new RunningMirror(
    "shop",
    postgresSource(source),
    target,
    router,
  );
  await mirror.apply(target.firstRow && drawn.batch);
  await mirror.begun();
  await using auditor = target.firstRow && new Auditor(target, bank);

  for (let round = 1; round <= Number(flags.rounds); round++) {
    const playing = scenes.splice(0, inRound);
    const steps = stepsOf(random, workload, playing, crashes, mirror)
      .flatMap((step, at) =>
        at % 6 === 0 ? [step, bank.transaction(drawn.entriesMax)] : [step]
      );
    try {
      await mirror.play(steps, (text) => workload.run(text));
      await mirror.equal();
      if (auditor) console.log(`${auditor.assertWhole()} states were whole`);
    } catch (error) {
      console.error(router.process.lines.join("\n"));
      console.error((await router.ctl("status")).stdout);
      console.error(`SEED ${flags.seed}, round ${round}`, playing);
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
  // One version in each run is enough.
  if (name === "postgres" && Number(flags.seed) % 2 === (version ? 0 : 1)) {
    const backends = "pgbouncer" in drawn.target ? 2 : 4;
    const scene = { source, target, router, workload, random };
    await mirror.delete();
    await killFirstCopy(scene, crashes, backends);
    console.log("A large table is equal after crashes in its first copy");
  }
}

function stepsOf(
  random: Random,
  workload: Workload,
  scenes: readonly Scene[],
  crashes: readonly Step[],
  mirror: RunningMirror,
): Step[] {
  const below = (end: number): number => Math.floor(random() * end);
  const steps: Step[] = Array.from(
    { length: transactionsInRound },
    (_, at) => scenes[at % 16]?.churn(below(1e6)) ?? workload.transaction(),
  );
  for (const scene of scenes) {
    const migrations = scene.kindNames.map((kind) =>
      scene.migrate(kind).flatMap((step) => [step, scene.churn(below(1e6))])
    );
    const runOf = (texts: readonly string[]) => async (): Promise<void> => {
      for (const text of texts) await workload.insist(text);
    };
    // The mirror misses some migrations in a row.
    const from = below(migrations.length);
    const missed = migrations.splice(from, below(migrations.length + 1)).flat();
    const runs = migrations.map(runOf);
    if (missed.length > 0) {
      runs.splice(from, 0, () => mirror.behind(runOf(missed)));
    }
    const places = runs.map(() => below(steps.length)).sort((a, b) => a - b);
    for (const [n, at] of places.entries()) steps.splice(at + n, 0, runs[n]!);
  }
  // A migration starts a copy, so most crashes come during one.
  for (const crash of crashes) {
    const at = below(steps.length);
    steps.splice(at + below(20), 0, crash);
    steps.splice(at, 0, workload.migration());
  }
  return steps;
}
