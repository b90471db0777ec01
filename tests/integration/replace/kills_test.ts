/**
 * Goal: a reader sees all rows of one run, whenever `once` is killed. Method: each round has other rows and types,
 * and ends with `kill -9` at a random time, while a reader asks without a pause. `SEED` repeats the times.
 */
import { assert, assertEquals } from "@std/assert";
import { inTime, nextTurn, pause } from "../../../lib/base/pause.ts";
import { seededRandom } from "../../fixtures/seeded_random.ts";
import { OnceFolder } from "../../fixtures/process/once_folder.ts";
import { testOrSkip } from "../../fixtures/process/test_or_skip.ts";
import { until } from "../../fixtures/time/until.ts";
import { mysqlMissing, MySqlServer } from "../../fixtures/servers/mysql.ts";
import {
  postgresMissing,
  PostgresServer,
} from "../../fixtures/servers/postgres.ts";
import type { Database } from "./databases.ts";
import { mysqlDatabase } from "./mysql.ts";
import { databases } from "./postgres.ts";

const isLong = Deno.args.includes("long");
const rounds = isLong ? 60 : 3;
const rowsMin = isLong ? 200_000 : 20_000;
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

/** Each transfer moves two rows to new places of the heap, so ranges of two snapshots would show. */
async function killCopies(server: PostgresServer): Promise<void> {
  const random = seededRandom(seed), rows = 100_000, { sql } = server;
  // Four connections request 24 ranges of 1 MiB ahead. The table has over 70, so some are left for the last login.
  await sql.unsafe(`create table accounts as
    select id, 100 as balance, 0 as moves, repeat(md5(id::text), 22) as note from generate_series(1, ${rows}) id;
    alter table accounts add primary key (id); analyze accounts`);
  await sql`create database copied`;
  const target = server.clientOf("copied");
  using folder = new OnceFolder();
  const to = server.url.replace(/postgres$/, "copied");
  const start = () =>
    folder.start(`copy ${server.url} ${to} --table accounts --replace`);
  const movesAt = async (end: typeof sql): Promise<number> => {
    const [[count, balance, moves]] = await end`
      select count(*)::int, sum(balance)::int, sum(moves)::int from accounts`
      .values() as unknown as [[number, number, number]];
    assertEquals([count, balance], [rows, 100 * rows]);
    return moves;
  };
  /** Returns false if the run was killed. */
  const copy = async (ms = 120_000): Promise<boolean> => {
    const before = await movesAt(sql);
    await using run = start();
    const code = await inTime(ms, run.ended());
    if (code === undefined) return false;
    assertEquals(code, 0, run.lines.join("\n"));
    assert(await movesAt(target) >= before);
    return true;
  };

  const ending = new AbortController(), loops: Promise<void>[] = [];
  const repeat = (step: () => Promise<unknown>): void =>
    void loops.push((async () => {
      for (; !ending.signal.aborted; await pause(20)) await step();
    })());
  const copiers = { postgres: 0, copied: 0 };
  repeat(() => {
    const a = 1 + Math.floor(random() * rows), b = a % rows + 1;
    return sql.unsafe(`update accounts set moves = moves + 1,
      balance = balance + case id when ${a} then 7 else -7 end where id in (${a}, ${b})`);
  });
  repeat(async () => {
    const ends = await sql<{ datname: keyof typeof copiers; n: number }[]>`
      select datname, count(*)::int as n from pg_stat_activity where query like 'copy %' group by 1`;
    for (const { datname, n } of ends) {
      copiers[datname] = Math.max(copiers[datname], n);
    }
  });
  try {
    const startMs = performance.now();
    assert(await copy());
    const wholeMs = performance.now() - startMs;
    assertEquals(copiers, { postgres: 4, copied: 4 });
    let last = 0;
    repeat(async () => {
      const moves = await movesAt(target);
      assert(moves >= last, `${moves} moves follow ${last}`);
      last = moves;
      await pause(200);
    });
    for (let round = 0; round < 3; round++) {
      await copy((0.3 + 0.9 * random()) * wholeMs);
    }
    assert(await copy());
  } finally {
    ending.abort();
    await Promise.all(loops);
  }
  const left = await target`select from pg_class where relname ~ '^_conv'`;
  assertEquals(left.length, 0);
  await target.end();
}

testOrSkip(
  postgresMissing,
  "a copy in blocks on four distant connections survives kill -9, under writes",
  async () => {
    await using server = await PostgresServer.start({ roundTripMs: 20 });
    await killCopies(server).catch((cause) => {
      throw new Error(`SEED ${seed}`, { cause });
    });
  },
);
