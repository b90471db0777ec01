/**
 * `deno task bench pairs [--from A,B] [--to A,B] [--rows N]`: the CPU time of `copy` for a row, from each source into
 * each target. The time of the same copy with a few rows is subtracted, and the servers' time does not count. Totals
 * are compared at each target. Exits with 1 if a pair takes more than three times the median.
 */
import { parseArgs } from "node:util";
import { assert, assertEquals } from "@std/assert";
import { print } from "../../lib/base/platform.ts";
import { chosen } from "./chosen.ts";
import { median } from "./load.ts";
import { sources, type Target, targets } from "./pairs/ends.ts";
import { Site } from "./pairs/site.ts";

const { values: flags } = parseArgs({
  options: {
    from: { type: "string" },
    to: { type: "string" },
    rows: { type: "string", default: "300000" },
  },
});

const fewRows = 10, timesMedianMax = 3;
const rows = Number(flags.rows);
assert(rows > fewRows, `--rows must be above ${fewRows}`);
const froms = chosen(sources, flags.from), tos = chosen(targets, flags.to);

await using site = await Site.start();
const costs = new Map<string, number>();
printRow("CPU µs a row", tos.map(([name]) => name));
for (const [from, source] of froms) {
  const few = await source(site, fewRows), all = await source(site, rows);
  const cells: string[] = [];
  // The first run fills the caches of the runtime.
  if (costs.size === 0) await cpuSeconds(few, tos[0]![1], fewRows);
  for (const [to, target] of tos) {
    const start = await cpuSeconds(few, target, fewRows);
    const cost = 1e6 * (await cpuSeconds(all, target, rows) - start) /
      (rows - fewRows);
    costs.set(`${from} to ${to}`, cost);
    cells.push(cost.toFixed(1));
  }
  printRow(from, cells);
}

const usual = median([...costs.values()]);
const seconds = Math.round(performance.now() / 1_000);
print(
  "stdout",
  `The median is ${usual.toFixed(1)}. The bench took ${seconds} s.\n`,
);
for (const [pair, cost] of costs) {
  if (cost <= timesMedianMax * usual) continue;
  print("stdout", `${pair}: ${(cost / usual).toFixed(1)} times the median\n`);
  Deno.exitCode = 1;
}

function printRow(head: string, cells: readonly string[]): void {
  print(
    "stdout",
    `${head.padEnd(16)}${cells.map((it) => it.padStart(10)).join("")}\n`,
  );
}

async function cpuSeconds(
  from: string,
  target: Target,
  count: number,
): Promise<number> {
  const line = `${from} ${await target.emptied(site)}`;
  const seconds = await site.copy(line);
  assertEquals(
    await target.totals(site),
    await site.totalsOf(await site.table(count)),
    line,
  );
  return seconds;
}
