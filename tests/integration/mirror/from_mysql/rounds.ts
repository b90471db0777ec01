// deno-lint-ignore-file no-console -- it reports on the console
/**
 * The random test with MySQL or MariaDB as the source. Each round kills each router, the source and the target, and
 * has a failover. In every second round the replica lacks transactions. Only then may the mirror report a gap.
 */
import { assertEquals } from "@std/assert";
import { seededRandom } from "../../../fixtures/seeded_random.ts";
import { onLoopback } from "../../../fixtures/routers/hosted_router.ts";
import { RouterCluster } from "../../../fixtures/routers/router_cluster.ts";
import { Chance } from "../../../simulation/chance.ts";
import type { Flavor } from "../../../fixtures/servers/mysql.ts";
import { Auditor, Bank } from "../bank.ts";
import { drawConditions } from "../conditions.ts";
import { RunningMirror, type Step } from "../running_mirror.ts";
import { targets } from "../targets.ts";
import { Primary } from "./primary.ts";
import { Workload } from "./workload.ts";

export interface Plan {
  readonly seed: number;
  readonly rounds: number;
  readonly rows: number;
  readonly routers: number;
  readonly kinds: RegExp;
}

const migrationsInRound = 6, missedMigrations = 4, lostTransactions = 20;
const transactionsBetweenMax = 60;

export async function runFromMySql(
  flavor: Flavor,
  name: string,
  plan: Plan,
): Promise<void> {
  const random = seededRandom(plan.seed);
  const drawn = drawConditions(random, name);
  await using source = await Primary.start(flavor, drawn.source);
  await using target = await targets[name]!(drawn.target);
  await using routers = await RouterCluster.start(plan.routers, {
    deno: onLoopback,
  });
  const processes = routers.nodes.map(({ process }) => process);
  const chance = new Chance(plan.seed, `${flavor} ${name}`);
  const workload = new Workload(flavor, chance, plan.rows, plan.kinds);
  for (const script of workload.create()) await source.insist(script);
  const bank = new Bank("mysql", random, drawn.cascades && !!target.firstRow);
  await source.insist(bank.tablesSql);
  const mirror = new RunningMirror("shop", source, target, {
    url: routers.urls,
  });
  await mirror.apply(target.firstRow && drawn.batch);
  // Changes from before the first stored cursor arrive only with the copy.
  let isBankCopied = false;
  const awaitBank = async (): Promise<void> => {
    await mirror.following("shop.accounts", "shop.entries");
    isBankCopied = true;
  };
  await using auditor = target.firstRow &&
    new Auditor(target, bank, () => !isBankCopied || mirror.mayHaveGap);
  const crashes = [
    ...routers.nodes.map((node) => async () => {
      await routers.restart([node], { deno: onLoopback });
      processes.push(node.process);
    }),
    () => source.crash(),
    () => target.crash(),
  ];

  for (let round = 1; round <= plan.rounds; round++) {
    const steps = stepsOf(workload, source, mirror, crashes, round % 2 === 0)
      .flatMap((step, at) =>
        at % 4 === 0 ? [step, bank.transaction(drawn.entriesMax)] : [step]
      );
    if (auditor) steps.splice(steps.length >> 2, 0, awaitBank);
    try {
      await mirror.play(steps, (script) => source.run(script));
      await mirror.equal();
      if (auditor) console.log(`${auditor.assertWhole()} states were whole`);
    } catch (error) {
      for (const { lines } of processes) console.error(lines.join("\n"));
      console.error((await routers.ctl("status", "shop")).stdout);
      console.error(workload.history.join("\n"));
      console.error(`SEED ${plan.seed}, round ${round}`);
      throw error;
    }
    console.log(
      `${name} from ${flavor}, round ${round}: equal after ${source.commits} commits`,
    );
    for (const stop of mirror.stops.splice(0)) console.log(`  ${stop}`);
  }
  const { stdout } = await routers.ctl("letters", "list", "-o", "json");
  assertEquals(JSON.parse(stdout), []);
}

function stepsOf(
  workload: Workload,
  source: Primary,
  mirror: RunningMirror,
  crashes: readonly Step[],
  losesChanges: boolean,
): Step[] {
  const { chance } = workload;
  const many = <T>(length: number, draw: () => T) =>
    Array.from({ length }, draw);
  const writes = (count: number) => many(count, () => workload.transaction());
  const migration = () => {
    const scripts = workload.migration(), later = writes(5);
    return async (): Promise<void> => {
      for (const script of scripts) await source.insist(script);
      for (const script of later) await source.run(script);
    };
  };
  const missed = (): Step => {
    const runs = many(missedMigrations, migration);
    return () =>
      mirror.behind(async () => {
        for (const run of runs) await run();
      });
  };
  const failover = (): Step => {
    const lost = writes(losesChanges ? lostTransactions : 0);
    return () => {
      mirror.mayHaveGap = losesChanges;
      return source.failOver(lost);
    };
  };
  const faults = [...crashes.map((crash) => () => crash), failover];
  return chance.shuffled<() => Step[]>([
    ...many(migrationsInRound, () => () => [migration()]),
    () => [missed()],
    // Many migrations start a copy, so many faults come during one.
    ...faults.map(
      (fault) => () => [migration(), ...writes(chance.below(20)), fault()],
    ),
  ]).flatMap((
    draw,
  ) => [...draw(), ...writes(chance.below(transactionsBetweenMax))]);
}
