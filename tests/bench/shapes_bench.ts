// deno-lint-ignore-file no-console -- it reports on the console
/**
 * `deno task bench shapes [SHAPE…] [--rounds N] [--seconds N] [--warm SECONDS]` measures the installed command
 * beside the OpenTelemetry Collector, and prints the tables of the README and of the page on performance.
 * It fails if the count or the sum at the sinks is wrong, or if the plain shape misses its bar.
 */
import { parseArgs } from "node:util";
import { chosen, countOf } from "./chosen.ts";
import { collectorOf } from "./shapes/collector.ts";
import {
  installCollector,
  installCommand,
  installPeer,
} from "./shapes/install.ts";
import { startRig } from "./shapes/rig.ts";
import { routerOf } from "./shapes/router.ts";
import { plain, type Shape, shapes } from "./shapes/shapes.ts";
import {
  cellsOf,
  ratioOf,
  type Result,
  type Round,
  tablesOf,
} from "./shapes/tables.ts";

/** The router's CPU time in the plain shape, as a multiple of the Collector's. */
const plainRatioMax = 1.25;
/** Enough for a program that compiles nothing to open its connections and to grow its heap. */
const briefSeconds = 0.5;

const { values, positionals } = parseArgs({
  options: {
    rounds: { type: "string", default: "3" },
    seconds: { type: "string", default: "3" },
    warm: { type: "string", default: "5" },
  },
  allowPositionals: true,
});
const roundCount = countOf("rounds", values.rounds);
const seconds = countOf("seconds", values.seconds);
const warmSeconds = countOf("warm", values.warm);
const selected = chosen(shapes, positionals.join() || undefined);

const collector = collectorOf(await installCollector());
const router = routerOf(await installCommand());
const peer = await installPeer();

/** The first start after an install fills Deno's caches, and takes more memory than later ones. */
async function fillCaches(): Promise<void> {
  await using rig = await startRig(peer, router, plain);
  await rig.push(briefSeconds);
}

async function measure(shape: Shape): Promise<Round[]> {
  await using theirs = await startRig(peer, collector, shape);
  await using ours = await startRig(peer, router, shape);
  await theirs.push(briefSeconds);
  await ours.push(warmSeconds);
  const rounds: Round[] = [];
  while (rounds.length < roundCount) {
    rounds.push({
      router: await ours.push(seconds),
      collector: await theirs.push(seconds),
    });
  }
  return rounds;
}

await fillCaches();
const results: Result[] = [];
for (const [name, shape] of selected) {
  const result = { name, text: shape.text, rounds: await measure(shape) };
  results.push(result);
  console.error(`${name}: ${cellsOf(result).join(" | ")}`);
  if (shape === plain && ratioOf(result, "cpuUs") > plainRatioMax) {
    console.error(`plain misses its bar of ${plainRatioMax} × the CPU time`);
    Deno.exitCode = 1;
  }
}
console.log(tablesOf(results));
