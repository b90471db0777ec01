// deno-lint-ignore-file no-console -- it reports on the console
/**
 * `deno task bench shapes [SHAPE…] [--rounds N] [--seconds N] [--warm SECONDS] [--pushes N]` measures the
 * installed command beside the OpenTelemetry Collector, and prints the table of the page on
 * performance. The rounds run at the top rate. Then `--pushes` at a fixed rate give the latency.
 * It fails if the count or the sum at a sink is wrong, or if the plain shape misses its bar.
 */
import { parseArgs } from "node:util";
import { chosen, countOf } from "./chosen.ts";
import { collectorOf, skippedIn } from "./shapes/collector.ts";
import {
  installCollector,
  installCommand,
  installPeer,
} from "./shapes/install.ts";
import {
  type Figures,
  type Latency,
  type Rig,
  startRig,
} from "./shapes/rig.ts";
import { routerOf } from "./shapes/router.ts";
import { plain, pushesPerSecond, type Shape, shapes } from "./shapes/shapes.ts";
import {
  cellsOf,
  type Measured,
  type Pair,
  ratioOf,
  type Result,
  tableOf,
} from "./shapes/tables.ts";

/** The router's CPU time in the plain shape, as a multiple of the Collector's. */
const plainRatioMax = 1.25;
/** Enough for a program that compiles nothing to open its connections and to grow its heap. */
const briefSeconds = 0.5;

const { values, positionals } = parseArgs({
  options: {
    rounds: { type: "string", default: "3" },
    seconds: { type: "string", default: "2" },
    warm: { type: "string", default: "4" },
    pushes: { type: "string", default: "2400" },
  },
  allowPositionals: true,
});
const roundCount = countOf("rounds", values.rounds);
const seconds = countOf("seconds", values.seconds);
const warmSeconds = countOf("warm", values.warm);
const pushes = countOf("pushes", values.pushes);
const selected = chosen(shapes, positionals.join() || undefined);

const collector = collectorOf(await installCollector());
const router = routerOf(await installCommand());
const peer = await installPeer();

/** The first start after an install fills Deno's caches, and takes more memory than later ones. */
async function fillCaches(): Promise<void> {
  await using rig = await startRig(peer, router, plain);
  await rig.push(briefSeconds);
}

/** The first pushes do not count, because the subject may still collect the garbage of the top rate. */
async function latencyOf(rig: Rig): Promise<Latency> {
  await rig.pace(Math.ceil(briefSeconds * pushesPerSecond));
  return await rig.pace(pushes);
}

async function measure(shape: Shape): Promise<Measured> {
  await using theirs = await startRig(peer, collector, shape);
  await using ours = await startRig(peer, router, shape);
  await theirs.push(briefSeconds);
  await ours.push(warmSeconds);
  const rounds: Pair<Figures>[] = [];
  while (rounds.length < roundCount) {
    rounds.push({
      router: await ours.push(seconds),
      collector: await theirs.push(seconds),
    });
  }
  const latency = {
    router: await latencyOf(ours),
    collector: await latencyOf(theirs),
  };
  return { rounds, latency };
}

await fillCaches();
const results: Result[] = [];
for (const [name, shape] of selected) {
  const result = {
    name,
    text: shape.text,
    skipped: skippedIn(shape),
    ...await measure(shape),
  };
  results.push(result);
  console.error(`${name}: ${cellsOf(result).join(" | ")}`);
  if (shape === plain && ratioOf(result.rounds, "cpuUs") > plainRatioMax) {
    console.error(`plain misses its bar of ${plainRatioMax} × the CPU time`);
    Deno.exitCode = 1;
  }
}
console.log(tableOf(results));
