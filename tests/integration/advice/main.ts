// deno-lint-ignore-file no-console -- it reports on the console
/**
 * Goal: a user who follows our advice ends with a right table. Method: each seed plays one story of `story.ts`.
 *
 *   deno task kills advice [--seed N] [--minutes M] [--seeds COUNT]
 *
 * Eighteen seeds in a row pair each source with each target, with and without a key. The run goes on after a failed
 * seed, and ends at the first of both limits.
 */
import { parseArgs } from "@std/cli";
import { inTime } from "../../../lib/base/pause.ts";
import { MySqlServer } from "../../fixtures/servers/mysql.ts";
import { type Database, startSqlite } from "../replace/databases.ts";
import { mysqlDatabase } from "../replace/mysql.ts";
import { startPostgres } from "../replace/postgres.ts";
import { Story } from "./story.ts";
import { type Setting, sourceKinds } from "./user.ts";

/** A story that takes longer hangs. It still uses the tables, so the run ends. */
const storyMsMax = 1_200_000;

const args = parseArgs(Deno.args, { string: ["seed", "minutes", "seeds"] });
const first = Number(args.seed ?? Math.floor(Math.random() * 2 ** 31));
const count = Number(args.seeds ?? (args.minutes ? Infinity : 18));
const endMs = performance.now() + Number(args.minutes ?? Infinity) * 60_000;
if (![first, count, endMs].every((value) => value >= 0) || count < 1) {
  console.error(
    "--seed, --minutes and --seeds must be numbers, and --seeds at least 1",
  );
  Deno.exit(64);
}

const failed: number[] = [];
/** How often the users have taken each kind of step. */
const stepCounts = new Map<string, number>();
const played = await playAll();
console.log(
  `Steps: ${Array.from(stepCounts, ([step, n]) => `${step} ${n}`).join(", ")}`,
);
console.log(
  `${played} seeds from ${first} on, ${failed.length} failed. ${
    failed.join(" ")
  }`,
);
Deno.exit(failed.length > 0 ? 1 : 0);

/** Returns the number of seeds that it has played. */
async function playAll(): Promise<number> {
  await using postgres = await startPostgres();
  await using sqlite = await startSqlite();
  await using mysql = mysqlDatabase(await MySqlServer.start("mysql"));
  const targets = [postgres, sqlite, mysql];
  let seed = first;
  do {
    const round = Math.floor(seed / targets.length);
    const hasEnded = await play(seed, postgres, {
      target: targets[seed % targets.length]!,
      kind: sourceKinds[round % sourceKinds.length]!,
      appends: seed % 2 === 0,
    });
    seed++;
    if (!hasEnded) break;
  } while (seed < first + count && performance.now() < endMs);
  return seed - first;
}

/** Prints the result of a seed. Returns false if its story hangs. */
async function play(
  seed: number,
  source: Database,
  setting: Setting,
): Promise<boolean> {
  const { kind, target, appends } = setting;
  const title = `SEED ${seed}: ${kind} to ${target.connector} ${
    appends ? "without" : "with"
  } a key`;
  const story = new Story(seed, source, setting);
  const work = async () => {
    await using own = story;
    await own.play();
  };
  const ended = await inTime(storyMsMax, Promise.allSettled([work()]));
  for (const step of story.steps) {
    const name = step.replace(/ c\d+$/, " a column");
    stepCounts.set(name, (stepCounts.get(name) ?? 0) + 1);
  }
  if (ended?.[0].status === "fulfilled") {
    const steps = story.steps.join(", ") || "none";
    console.log(`${title} is right, after the steps: ${steps}`);
    return true;
  }
  failed.push(seed);
  console.error(`${title} FAILED\n${story.diary.join("\n")}`);
  console.error(ended ? ended[0].reason : "The story hangs");
  console.error(
    `To repeat it: deno task kills advice --seed ${seed} --seeds 1`,
  );
  return ended !== undefined;
}
