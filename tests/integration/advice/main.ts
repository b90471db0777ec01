// deno-lint-ignore-file no-console -- it reports on the console
/**
 * Goal: a user who follows our advice ends with a right table. Method: each seed plays one story of `story.ts`.
 *
 *   deno task kills advice [--seed N] [--minutes M] [--seeds COUNT]
 *
 * Nine seeds in a row pair each source with each target. The run ends at the first of both limits.
 */
import { parseArgs } from "@std/cli";
import { MySqlServer } from "../../fixtures/servers/mysql.ts";
import { startSqlite } from "../replace/databases.ts";
import { mysqlDatabase } from "../replace/mysql.ts";
import { startPostgres } from "../replace/postgres.ts";
import { sourceKinds } from "./shop.ts";
import { Story } from "./story.ts";

const args = parseArgs(Deno.args, { string: ["seed", "minutes", "seeds"] });
const first = Number(args.seed ?? Math.floor(Math.random() * 2 ** 31));
const count = Number(args.seeds ?? (args.minutes ? Infinity : 9));
const endMs = performance.now() + Number(args.minutes ?? Infinity) * 60_000;
if (![first, count, endMs].every((value) => value >= 0) || count < 1) {
  console.error(
    "--seed, --minutes and --seeds must be numbers, and --seeds at least 1",
  );
  Deno.exit(64);
}

await using postgres = await startPostgres();
await using sqlite = await startSqlite();
await using mysql = mysqlDatabase(await MySqlServer.start("mysql"));
const targets = [postgres, sqlite, mysql];

let seed = first;
do {
  const target = targets[seed % targets.length]!;
  const kind =
    sourceKinds[Math.floor(seed / targets.length) % sourceKinds.length]!;
  await using story = new Story(seed, kind, postgres, target);
  try {
    await story.play();
  } catch (error) {
    console.error(story.diary.join("\n"));
    console.error(
      `To repeat it: deno task kills advice --seed ${seed} --seeds 1`,
    );
    throw error;
  }
  console.log(
    `SEED ${seed}: ${kind} to ${target.connector} is right, after the steps: ${
      story.steps.join(", ") || "none"
    }`,
  );
  seed++;
} while (seed < first + count && performance.now() < endMs);
