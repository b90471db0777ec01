// deno-lint-ignore-file no-console -- it reports on the console
/**
 * Checks that the memory of a router stays flat while millions of records pass, and while its sink does not
 * answer. Each part runs in its own process. Exits with 1 if the median of the second half of either phase
 * is over 10 % above that of the first half. The median ignores garbage that is collected later.
 *
 * `deno task bench memory [--records 20000000] [--stall 30]`
 */
import { parseArgs } from "@std/cli";
import { median } from "./load.ts";
import { rssOf } from "./process_usage.ts";
import { installCommand, installPeer } from "./shapes/install.ts";
import { startRig } from "./shapes/rig.ts";
import { routerOf } from "./shapes/router.ts";
import { plain } from "./shapes/shapes.ts";

const turnSeconds = 5;
/** Records until the heap has its working size. It grows with the work, not with the time. */
const warmUpRecords = 25_000_000;
const growthMax = 1.1;

/** True if the second half of the samples is not higher than the first. */
function flat(what: string, samples: readonly number[]): boolean {
  const middle = samples.length >> 1;
  const early = median(samples.slice(0, middle));
  const late = median(samples.slice(middle));
  const all = samples.map((bytes) => bytes >> 20).join(" ");
  console.log(`${what}: ${early >> 20} MB, then ${late >> 20} MB: ${all}`);
  return late <= early * growthMax;
}

async function run(records: number, stallMs: number): Promise<boolean> {
  const subject = routerOf(await installCommand());
  await using router = await startRig(await installPeer(), subject, plain);
  const passing: number[] = [];
  for (let passed = -warmUpRecords; passed < records;) {
    const report = await router.push(turnSeconds);
    passed += report.records;
    if (passed > 0) passing.push(rssOf(router.pid));
  }
  const passes = flat(`${records} records`, passing);
  await router.stall(true);
  const pushing = router.push(stallMs / 1_000);
  const stalled: number[] = [];
  for (let n = 0; n < 20; n++) {
    await new Promise((resolve) => setTimeout(resolve, stallMs / 20));
    stalled.push(rssOf(router.pid));
  }
  await router.stall(false);
  await pushing;
  return flat(`a sink that stalls for ${stallMs / 1_000} s`, stalled) && passes;
}

const { records, stall } = parseArgs(Deno.args, {
  default: { records: 20_000_000, stall: 30 },
});
if (!await run(Number(records), 1_000 * Number(stall))) Deno.exit(1);
