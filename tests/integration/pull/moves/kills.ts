// deno-lint-ignore-file no-console -- it reports on the console
/**
 * `deno task kills moves [--seed N] [--seeds N] [--rounds N] [--fault TEXT]... [--package FOLDER]`: each key
 * ends with its last value in PostgreSQL, in OpenSearch, in a compacted topic and at a gRPC sink, while
 * faults move the partitions between three routers. A round has each fault once, in a random order.
 *
 * `--fault` keeps the faults with one of these texts in their name. `--package` runs the routers of another
 * checkout. The seed decides faults, victims and pipelines, but not the timing of the processes.
 */
import { resolve } from "node:path";
import { parseArgs } from "node:util";
import { assertEquals } from "@std/assert";
import { onLoopback } from "../../../fixtures/routers/hosted_router.ts";
import { until } from "../../../fixtures/time/until.ts";
import { Chance } from "../../../simulation/chance.ts";
import { kafkaMissing, KafkaServer } from "../../../fixtures/servers/kafka.ts";
import {
  OpenSearch,
  openSearchMissing,
} from "../../../fixtures/servers/opensearch.ts";
import {
  postgresMissing,
  PostgresServer,
} from "../../../fixtures/servers/postgres.ts";
import { faults } from "./faults.ts";
import { Trial } from "./trial.ts";

const { values: flags } = parseArgs({
  options: {
    seed: { type: "string", default: `${Math.floor(Math.random() * 1e9)}` },
    seeds: { type: "string", default: "1" },
    rounds: { type: "string", default: "1" },
    fault: { type: "string", multiple: true, default: [""] },
    package: { type: "string" },
  },
});
const names = flags.fault.flatMap((text) => {
  const found = Object.keys(faults).filter((name) => name.includes(text));
  if (found.length === 0) throw new Error(`No fault is named "${text}"`);
  return found;
});

const missing = kafkaMissing ?? postgresMissing ?? openSearchMissing;
if (missing) throw new Error(missing);
await using openSearch = await OpenSearch.start();
await using postgres = await PostgresServer.start();
await using kafka = await KafkaServer.start();

const failed: number[] = [];
for (let at = 0; at < Number(flags.seeds); at++) {
  const seed = Number(flags.seed) + at;
  console.log(`SEED ${seed}`);
  await using trial = new Trial({
    deno: onLoopback,
    package: flags.package && `${resolve(flags.package)}/`,
  });
  const chance = new Chance(seed, "pipelines");
  await trial.open({ kafka, openSearch, postgres }, `orders${seed}`, chance);
  try {
    await run(trial, seed);
  } catch (error) {
    failed.push(seed);
    for (const [{ id }, { lines }] of trial.processes) {
      console.error(lines.map((line) => `router ${id}: ${line}`).join("\n"));
    }
    console.error(`SEED ${seed} failed:`, error);
  }
}
assertEquals(failed, [], "the seeds that failed");

async function run(trial: Trial, seed: number): Promise<void> {
  const order = new Chance(seed, "order");
  const script = Array.from(
    { length: Number(flags.rounds) },
    () => order.shuffled(names),
  ).flat();
  await trial.progress();
  for (const [at, name] of script.entries()) {
    const chance = new Chance(seed, `fault ${at}`);
    const victim = chance.pick(trial.routers);
    const time = new Date().toISOString(), id = trial.orders.nextId;
    console.log(`${time} order ${id}, router ${victim.id}: ${name}`);
    await faults[name]!(trial, victim, chance);
    // Otherwise the next fault hits a cluster that is still recovering.
    if (chance.happens(0.5)) await trial.progress();
  }
  await trial.progress();
  await trial.orders.stop();
  await verify(trial);
  const lines = trial.processes.flatMap(([, { lines }]) => lines);
  const logged = (text: string) =>
    lines.filter((line) => line.includes(text)).length;
  console.log(
    `${trial.orders.steps.size} orders have their last step, after ${
      logged("Lease ended")
    } lost leases and ${logged("Reading records again")} rereads`,
  );
}

/** A reread can set rows back for a moment, so only an idle cluster is judged. */
async function verify(trial: Trial): Promise<void> {
  let wrong: readonly string[] = [];
  await until(
    async () =>
      await trial.isIdle() && (wrong = await differences(trial)).length === 0,
    { progress: async () => (await differences(trial)).join() },
  ).catch((cause) => {
    throw new Error(wrong.join("\n") || "Records stay in flight", { cause });
  });
  for (const command of [["letters", "list"], ["gaps"]]) {
    const { stdout } = await trial.cluster.ctl(...command, "-o", "json");
    assertEquals(JSON.parse(stdout), [], command[0]);
  }
}

/** A line for each target in which orders lack their last step. */
async function differences({ targets, orders }: Trial): Promise<string[]> {
  const lines: string[] = [];
  for (const { name, read } of targets) {
    const stored = new Map((await read(0)).map(({ id, step }) => [id, step]));
    const ids = [...new Set([...orders.steps.keys(), ...stored.keys()])]
      .filter((id) => stored.get(id) !== orders.steps.get(id));
    if (ids.length === 0) continue;
    const list = ids.slice(0, 200).map((id) => `${id}=${stored.get(id)}`);
    lines.push(`${name} has ${ids.length} wrong orders: ${list.join(" ")}`);
  }
  return lines;
}
