// deno-lint-ignore-file no-console -- it reports on the console
/**
 * `deno task kills strict [--seed N] [--minutes N | --seasons N] [--small] [--labels] [--tries N]` plays drawn
 * seasons, also after a failure. `--failures FOLDER` gets the details of each failure. `--tries` limits the replays
 * that shorten the first one. `--plan JSON` plays one given season, and `--log` prints the log of its processes.
 */
import { parseArgs } from "@std/cli";
import { configureLog } from "@conveyor/grpc";
import { shrink } from "../../simulation/shrink.ts";
import { drawSeasons, fullSeason, seasonsToMeetAll } from "./pairs.ts";
import type { PlaceName, SeasonPlan } from "./plan.ts";
import { describe, Report } from "./report.ts";
import { type Failure, playSeason } from "./season.ts";

/** A run of so many minutes must meet each pair. On a busy machine it takes longer for that. */
const longRunMinutes = 20;
const smallSeason = { lines: 8, stretch: 2, siteSteps: 1 };

const flags = parseArgs(Deno.args, {
  string: ["seed", "minutes", "seasons", "tries", "plan", "failures"],
  boolean: ["small", "labels", "log"],
});
const seed = numberOf("seed", 1);
const minutes = numberOf("minutes", 0);
const seasonsMin = numberOf("seasons", 1);
const tries = numberOf("tries", flags.plan ? 0 : 12);
const checksLabels = flags.labels;
const report = new Report(seed, flags.failures);

function numberOf(
  flag: "seed" | "minutes" | "seasons" | "tries",
  usual: number,
): number {
  const text = flags[flag] ?? `${usual}`;
  if (/^\d+$/.test(text)) return Number(text);
  throw new Error(`--${flag} must be a whole number, got "${text}"`);
}

function lacksPairs(): boolean {
  return minutes >= longRunMinutes && report.missedPairs.size > 0;
}

function isOver(): boolean {
  const seasons = Math.max(seasonsMin, lacksPairs() ? seasonsToMeetAll : 0);
  return report.seasons >= seasons && performance.now() >= minutes * 60_000;
}

async function play(plan: SeasonPlan): Promise<void> {
  const outcome = await playSeason(plan, {
    checksLabels,
    onFailure: (failure, log) => report.failed(plan, failure, log),
  });
  if (flags.log) console.log(outcome.log.join("\n"));
  report.played(plan.place, outcome);
}

/** Plays the line alone, with fewer and fewer steps. */
async function shortest(place: PlaceName, failure: Failure): Promise<Failure> {
  let last = failure;
  await shrink(failure.line.steps, async (steps) => {
    const lines = [{ ...failure.line, steps }];
    const { failures } = await playSeason({ place, lines }, { checksLabels });
    last = failures[0] ?? last;
    return failures.length > 0;
  }, tries);
  return last;
}

// The producers log each of their retries.
configureLog({ write() {} });
const plans: Iterable<SeasonPlan> = flags.plan
  ? [JSON.parse(flags.plan)]
  : drawSeasons(seed, flags.small ? smallSeason : fullSeason);
for (const plan of plans) {
  await play(plan);
  if (isOver()) break;
}
const [first] = report.failures;
if (first && tries > 0) {
  console.error("The shortest steps of the first failure:");
  const failure = await shortest(first.place, first.failure);
  console.error(describe(first.place, failure));
}
if (lacksPairs()) {
  console.error(
    `These pairs are missing: ${[...report.missedPairs].join(", ")}`,
  );
}
console.log(report.summary);
// grpc-js may still dial a router that is gone.
Deno.exit(first || lacksPairs() ? 1 : 0);
