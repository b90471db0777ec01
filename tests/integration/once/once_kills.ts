// deno-lint-ignore-file no-console -- it reports on the console
/**
 * Kills `conveyor once` at random points, while its input grows. A last run must end by itself. Each row
 * must then be in the table or be a dead letter. `--seed` repeats the times of the kills.
 */
import { DatabaseSync } from "node:sqlite";
import { assertEquals } from "@std/assert";
import { parseArgs } from "@std/cli";
import { inTime } from "../../../lib/base/pause.ts";
import { seededRandom } from "../../fixtures/seeded_random.ts";
import { OnceFolder } from "../../fixtures/process/once_folder.ts";

const args = parseArgs(Deno.args, { string: ["seed", "rounds"] });
const seed = Number(args.seed ?? Math.floor(Math.random() * 2 ** 32));
const rounds = Number(args.rounds ?? 40);
const random = seededRandom(seed);
const rowsPerRound = 20_000, badEvery = 997;
console.log(`SEED ${seed}`);

using folder = new OnceFolder();
const sqlite = {
  path: "out.db",
  table: "t",
  create: true,
  key: ["id"],
  on_conflict: "nothing",
};
folder.write("in.csv", "id,text\n").pipeline({
  read: { connector: { file: { path: "in.csv", types: "auto" } } },
  f: {
    function: `export default (record) => {
      if (record.json.id % ${badEvery} === 0) throw new Error("bad");
      return record;
    };`,
  },
  out: { connector: { sqlite } },
});

let rows = 0;
function grow(): void {
  const lines = Array.from({ length: rowsPerRound }, () => `${++rows},row\n`);
  folder.write("in.csv", lines.join(""), true);
}

// A whole run gives the span of the kills on this machine.
grow();
const startMs = performance.now();
assertEquals((await folder.run("once p.yaml --data-dir measured")).code, 1);
const wholeMs = performance.now() - startMs;
for (const name of folder.names().filter((name) => /^out\.db/.test(name))) {
  Deno.removeSync(`${folder.path}/${name}`);
}

let kills = 0;
for (let round = 0; round < rounds; round++) {
  await using run = folder.start("once p.yaml --data-dir d");
  // Most of the first third goes into loading modules.
  const code = await inTime((0.3 + 0.8 * random()) * wholeMs, run.ended());
  if (code === undefined) kills++;
  else assertEquals(code, 1, run.lines.join("\n"));
  grow();
}
assertEquals((await folder.once("--data-dir d", 1)).finished, true);

const listed = await folder.run(
  "letters list --data-dir d --limit 999999 -o json",
);
const refused = new Set<number>(
  JSON.parse(listed.stdout).map((
    { record }: { record: { payload_text: string } },
  ) => Number(JSON.parse(record.payload_text).id)),
);
using database = new DatabaseSync(`${folder.path}/out.db`);
const { count, sum } = database
  .prepare("select count(*) as count, sum(id) as sum from t").get()!;
assertEquals(refused.size, Math.floor(rows / badEvery), "dead letters");
assertEquals(
  [
    Number(count) + refused.size,
    [...refused].reduce((a, b) => a + b, Number(sum)),
  ],
  [rows, rows * (rows + 1) / 2],
);
console.log(`${kills} kills: none of ${rows} rows is lost`);
