// deno-lint-ignore-file no-console -- it reports on the console
/**
 * `deno task kills year [--routers 3] [--seed N] [--rounds N] [--steps A,B] [--release COMMIT]`. The year begins
 * with each harmless step once. Then each round has all steps. `--steps` plays only those, in the given order.
 */
import { parseArgs } from "@std/cli";
import { harmlessSteps, riskySteps } from "./steps.ts";
import { play } from "./year.ts";

const flags = parseArgs(Deno.args, {
  string: ["routers", "seed", "rounds", "steps", "release"],
});
const harmless = Object.keys(harmlessSteps);
const all = [...harmless, ...Object.keys(riskySteps)];
const chosen = flags.steps?.split(",");
const unknown = chosen?.find((step) => !all.includes(step));
if (unknown) throw new Error(`Unknown step "${unknown}": choose from ${all}`);

const seed = Number(flags.seed ?? 1);
const rounds = chosen?.map((step) => [step]) ??
  [harmless, ...Array(Number(flags.rounds ?? 2)).fill(all)];
const routers = Number(flags.routers ?? 1), { release } = flags;
let week = 0;
for await (const report of play({ seed, routers, rounds, release })) {
  console.log(`Week ${++week}: ${report.step}, ${report.acked} acked`);
  if (report.faults.length === 0) continue;
  console.error([...report.told, ...report.faults, `Seed ${seed}`].join("\n"));
  Deno.exitCode = 1;
  break;
}
// grpc-js may still dial a router that is gone.
Deno.exit();
