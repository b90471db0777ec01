/**
 * Goal: a reader sees all rows of one run, whenever `once` is killed. Method: each round has other rows and types,
 * and ends with `kill -9` at a random time, while a reader asks without a pause. `SEED` repeats the times.
 */
import { assertEquals } from "@std/assert";
import { inTime, nextTurn } from "../../../lib/base/pause.ts";
import { seededRandom } from "../../fixtures/seeded_random.ts";
import { OnceFolder } from "../../fixtures/process/once_folder.ts";
import { testOrSkip } from "../../fixtures/process/test_or_skip.ts";
import { until } from "../../fixtures/time/until.ts";
import { mysqlMissing, MySqlServer } from "../servers/mysql.ts";
import type { Database } from "./databases.ts";
import { mysqlDatabase } from "./mysql.ts";
import { databases } from "./postgres.ts";

const isLong = Deno.args.includes("long");
const rounds = isLong ? 20 : 3, rowsMin = isLong ? 200_000 : 20_000;
const seed = Number(
  Deno.env.get("SEED") ?? Math.floor(Math.random() * 2 ** 32),
);

/** What a reader must see of a round: its number twice, and the count and the sum of its rows. */
function summaryOf(round: number): string {
  const rows = rowsMin + round;
  return `${round} ${round} ${rows} ${rows * (rows + 1) / 2}`;
}

async function killRuns(db: Database): Promise<void> {
  const random = seededRandom(seed);
  using folder = new OnceFolder();
  const sink = { ...db.options, table: "t", create: true, replace: true };
  folder.pipeline({
    read: { connector: { file: { path: "in.csv" } } },
    out: { connector: { [db.connector]: sink } },
  });
  /** Resolves when the run has begun to write, or has ended. */
  const start = async (round: number) => {
    const rows = Array.from(
      { length: rowsMin + round },
      (_, n) => `${n + 1},${round},${round % 2 ? "text" : 1.5}\n`,
    );
    folder.write("in.csv", `n,round,changing\n${rows.join("")}`);
    const left = await db.drafts(), run = folder.start("once p.yaml");
    let hasEnded = false;
    void run.ended().then(() => hasEnded = true);
    await until(
      async () =>
        hasEnded || (await db.drafts()).some((name) => !left.includes(name)),
      { pollMs: 10 },
    );
    return run;
  };
  const read = async (): Promise<string> =>
    (await db.rows("select * from summary"))[0]!;

  await using first = await start(0);
  const startMs = performance.now();
  assertEquals(await first.ended(), 0, first.lines.join("\n"));
  const wholeMs = performance.now() - startMs;
  await db.run(
    "create view summary as select min(round), max(round), count(*), sum(n) from t",
  );

  const seen: string[] = [], ending = new AbortController();
  const reading = (async () => {
    while (!ending.signal.aborted) {
      const summary = await read();
      if (summary !== seen.at(-1)) seen.push(summary);
      await nextTurn();
    }
  })();
  try {
    for (let round = 1; round <= rounds; round++) {
      await using run = await start(round);
      const code = await inTime(1.2 * random() * wholeMs, run.ended());
      if (code !== undefined) {
        assertEquals([code, await read()], [0, summaryOf(round)]);
      }
    }
    await using last = await start(rounds + 1);
    assertEquals(await last.ended(), 0, last.lines.join("\n"));
  } finally {
    ending.abort();
    await reading;
  }
  const numbers = seen.map((summary) => parseInt(summary));
  assertEquals(seen, numbers.toSorted((a, b) => a - b).map(summaryOf));
  assertEquals([await read(), await db.drafts()], [summaryOf(rounds + 1), []]);
}

const mysql = {
  name: "MySQL",
  missing: mysqlMissing("mysql"),
  start: async () => mysqlDatabase(await MySqlServer.start("mysql")),
};

for (const { name, missing, start } of [...databases, mysql]) {
  testOrSkip(missing, `replace in ${name} survives kill -9`, async () => {
    await using database = await start();
    await killRuns(database).catch((cause) => {
      throw new Error(`SEED ${seed}`, { cause });
    });
  });
}
