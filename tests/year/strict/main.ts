// deno-lint-ignore-file no-console -- it reports on the console
/**
 * `deno task kills strict [--seed N] [--minutes N | --seasons N] [--small] [--labels] [--tries N]` plays drawn
 * seasons, until the first that fails, or with `--keep-going` to the end. `--tries` limits the replays that shorten
 * a failure. `--plan JSON` plays one given season, and `--log` prints the log of its processes.
 */
import { parseArgs } from "@std/cli";
import { configureLog } from "@conveyor/grpc";
import { shrink } from "../../simulation/shrink.ts";
import {
  allPairs,
  drawSeasons,
  fullSeason,
  pairsOfLine,
  seasonsToMeetAll,
} from "./pairs.ts";
import type { PlaceName, SeasonPlan } from "./plan.ts";
import { type Failure, playSeason } from "./season.ts";

/** A run of so many minutes must meet each pair. On a busy machine it takes longer for that. */
const longRunMinutes = 20;
const smallSeason = { lines: 8, stretch: 2, siteSteps: 1 };
const attemptsOfSeason = 3;

const flags = parseArgs(Deno.args, {
  string: ["seed", "minutes", "seasons", "tries", "plan"],
  boolean: ["small", "labels", "log", "keep-going"],
});
const seed = numberOf("seed", 1);
const minutes = numberOf("minutes", 0);
const isLong = minutes >= longRunMinutes;
const seasonsMin = numberOf("seasons", isLong ? seasonsToMeetAll : 1);
const tries = numberOf("tries", 12);

function numberOf(
  flag: "seed" | "minutes" | "seasons" | "tries",
  usual: number,
): number {
  const text = flags[flag] ?? `${usual}`;
  if (/^\d+$/.test(text)) return Number(text);
  throw new Error(`--${flag} must be a whole number, got "${text}"`);
}

/** Undefined if a router has lost its lease by itself in each attempt. */
async function failuresOf(
  plan: SeasonPlan,
): Promise<readonly Failure[] | undefined> {
  for (let count = 0; count < attemptsOfSeason; count++) {
    const { failures, isVoid, log } = await playSeason(plan, {
      checksLabels: flags.labels,
    });
    if (flags.log) console.log(log.join("\n"));
    if (failures.length === 0 || !isVoid) return failures;
    console.log("A router has lost its lease, so these lines have no verdict:");
    for (const failure of failures) report(plan.place, failure);
  }
  return undefined;
}

function report(place: PlaceName, { name, line, fault }: Failure): void {
  const plan = JSON.stringify({ place, lines: [line] });
  console.error(`${name}: ${fault}\n  deno task kills strict --plan '${plan}'`);
}

/** Plays the line alone, with fewer and fewer steps. */
async function shortest(place: PlaceName, failure: Failure): Promise<Failure> {
  let last = failure;
  await shrink(failure.line.steps, async (steps) => {
    const lines = [{ ...failure.line, steps }];
    const [found] = await failuresOf({ place, lines }) ?? [];
    last = found ?? last;
    return found !== undefined;
  }, tries);
  return last;
}

async function passes(): Promise<boolean> {
  const plans: Iterable<SeasonPlan> = flags.plan
    ? [JSON.parse(flags.plan)]
    : drawSeasons(seed, flags.small ? smallSeason : fullSeason);
  let met = new Set<string>();
  let count = 0;
  let isClean = true;
  for (const plan of plans) {
    const { place, lines } = plan;
    const failures = await failuresOf(plan);
    if (failures === undefined) continue;
    for (const line of lines) met = met.union(pairsOfLine(place, line));
    const missed = allPairs.difference(met);
    console.log(
      `Season ${++count} (${place}): ${failures.length} of ${lines.length} lines have failed.`,
      `${allPairs.size - missed.size} of ${allPairs.size} pairs are met.`,
    );
    for (const failure of failures) report(place, failure);
    if (failures[0] && !flags.plan && tries > 0) {
      console.error(`Seed ${seed}. The shortest steps of the first failure:`);
      report(place, await shortest(place, failures[0]));
    }
    isClean &&= failures.length === 0;
    if (!isClean && !flags["keep-going"]) return false;
    if (count < seasonsMin || performance.now() < minutes * 60_000) continue;
    if (!isLong || missed.size === 0) break;
    console.error(`These pairs are missing: ${[...missed].join(", ")}`);
    return false;
  }
  return isClean;
}

// The producers log each of their retries.
configureLog({ write() {} });
const isClean = await passes();
if (!isClean) console.error(`Seed ${seed}`);
// grpc-js may still dial a router that is gone.
Deno.exit(isClean ? 0 : 1);
