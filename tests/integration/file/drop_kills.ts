// deno-lint-ignore-file no-console -- it reports on the console
/**
 * Kills `conveyor once` at random points while it empties a drop folder, in which files come and grow.
 * After a last run the folder must be empty, and the table must have each row. `--seed` repeats the
 * times of the kills.
 */
import { DatabaseSync } from "node:sqlite";
import { assertEquals } from "@std/assert";
import { parseArgs } from "@std/cli";
import { inTime } from "../../../lib/base/pause.ts";
import { seededRandom } from "../../fixtures/seeded_random.ts";
import { OnceFolder } from "../../fixtures/process/once_folder.ts";

const args = parseArgs(Deno.args, { string: ["seed", "rounds"] });
const seed = Number(args.seed ?? Math.floor(Math.random() * 2 ** 32));
const rounds = Number(args.rounds ?? 40), filesPerRound = 2_000;
const random = seededRandom(seed);
console.log(`SEED ${seed}`);

using folder = new OnceFolder();
const when_done = { delete: true, after: "0s" };
const sqlite = {
  path: "out.db",
  table: "t",
  create: true,
  key: ["id"],
  on_conflict: "nothing",
};
Deno.mkdirSync(`${folder.path}/in`);
folder.pipeline({
  read: { connector: { file: { path: "in/*.jsonl", when_done } } },
  out: { connector: { sqlite } },
});

let rows = 0;
/** Appends to the files that the last run has left, and creates the others. */
function drop(): void {
  for (let n = 0; n < filesPerRound; n++) {
    folder.write(`in/${n}.jsonl`, `{"id":${++rows}}\n`, true);
  }
}

// A whole run gives the span of the kills on this machine.
drop();
const startMs = performance.now();
assertEquals((await folder.run("once p.yaml --data-dir d")).code, 0);
const wholeMs = performance.now() - startMs;

let kills = 0, inRemoval = 0;
for (let round = 0; round < rounds; round++) {
  drop();
  {
    await using run = folder.start("once p.yaml --data-dir d");
    const code = await inTime((0.4 + 0.7 * random()) * wholeMs, run.ended());
    if (code === undefined) kills++;
    else assertEquals(code, 0, run.lines.join("\n"));
  }
  if (folder.names("in").includes(".conveyor-done")) inRemoval++;
}
// A file that is hidden behind a newer file of its name needs a second run.
for (let run = 0; run < 2; run++) await folder.once("--data-dir d");
assertEquals(folder.names("in"), []);
using database = new DatabaseSync(`${folder.path}/out.db`);
assertEquals(database.prepare("select count(*) as n from t").get()!.n, rows);
console.log(
  `${kills} kills, ${inRemoval} during a removal: none of ${rows} rows is lost`,
);
