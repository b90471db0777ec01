// deno-lint-ignore-file no-console -- it reports on the console
/**
 * Measures `conveyor once` from a CSV file into SQLite: 100 rows beside the start of an empty router, and
 * 5 million rows beside `.import` of the `sqlite3` shell. That start is measured beside a program that
 * only loads grpc-js. Then it measures the memory for 10 million rows from a pipe. It fails if a bar is missed.
 * With `--copy`, `conveyor copy` loads the files.
 */
import { DatabaseSync } from "node:sqlite";
import { assertEquals } from "@std/assert";
import { parseArgs } from "@std/cli";
import { inTime } from "../../lib/base/pause.ts";
import { OnceFolder } from "../fixtures/process/once_folder.ts";
import { cpuMsOf, rssOf } from "./process_usage.ts";

const args = parseArgs(Deno.args, {
  string: ["rows", "piped", "rounds"],
  boolean: ["copy"],
});
const load = args.copy ? "copy in.csv out.db --table t" : "once p.yaml";
const largeRows = Number(args.rows ?? 5_000_000);
const pipedRows = Number(args.piped ?? 2 * largeRows);
const rounds = Number(args.rounds ?? 3);
const bars = {
  routerRatioMax: 4,
  startRatioMax: 2,
  rateRatioMin: 0.5,
  growthMax: 1.25,
  pipeMibMax: 350,
};

function folderWith(rows: number): OnceFolder {
  const sqlite = { path: "out.db", table: "t", create: true };
  const folder = new OnceFolder().pipeline({
    read: { connector: { file: { path: "in.csv" } } },
    out: { connector: { sqlite } },
  }).write("in.csv", "id,day,customer,city,amount,status\n");
  for (let n = 0, text = ""; n++ < rows;) {
    const day = `2026-03-${10 + n % 19}`, amount = (n % 9_973 / 7).toFixed(2);
    text += `${n},${day},customer ${n % 50_021},"Oslo, ${
      n % 97
    }",${amount},paid\n`;
    if (n % 50_000 > 0 && n < rows) continue;
    folder.write("in.csv", text, true);
    text = "";
  }
  return folder;
}

/** Checks the rows of a run, and removes all that it has made. */
function clear(folder: OnceFolder, rows?: number): void {
  if (rows) {
    using database = new DatabaseSync(`${folder.path}/out.db`);
    const { sum } = database.prepare("select sum(id) as sum from t").get()!;
    assertEquals(sum, rows * (rows + 1) / 2);
  }
  for (
    const name of folder.names().filter((name) => /^(out|data)/.test(name))
  ) {
    Deno.removeSync(`${folder.path}/${name}`, { recursive: true });
  }
}

async function msOf(work: () => Promise<unknown>): Promise<number> {
  const startMs = performance.now();
  await work();
  return performance.now() - startMs;
}

function median(values: readonly number[]): number {
  return values.toSorted((a, b) => a - b)[values.length >> 1]!;
}

async function small(): Promise<boolean> {
  using folder = folderWith(100);
  const once: number[] = [], router: number[] = [], bare: number[] = [];
  const loadGrpc = new Deno.Command(Deno.execPath(), {
    args: ["eval", 'import "@grpc/grpc-js"'],
  });
  for (let round = 0; round < 3 * rounds; round++) {
    bare.push(
      await msOf(async () => assertEquals((await loadGrpc.output()).code, 0)),
    );
    once.push(
      await msOf(async () => assertEquals((await folder.run(load)).code, 0)),
    );
    clear(folder, 100);
    const startMs = performance.now();
    {
      await using server = folder.start(
        "serve --listen-addr 127.0.0.1:0 --http-addr 127.0.0.1:0",
      );
      await server.url();
      router.push(performance.now() - startMs);
    }
    clear(folder);
  }
  const ratio = median(once) / median(router);
  console.log(
    `100 rows: ${median(once) | 0} ms; an empty router starts in ${
      median(router) | 0
    } ms; ratio ${ratio.toFixed(2)}, at most ${bars.startRatioMax}`,
  );
  const routerRatio = median(router) / median(bare);
  console.log(
    `That start beside a load of grpc-js: ratio ${
      routerRatio.toFixed(2)
    }, at most ${bars.routerRatioMax}`,
  );
  return ratio <= bars.startRatioMax && routerRatio <= bars.routerRatioMax;
}

/** The CPU time of a run, and its peak memory in the first and in the second half. */
async function measuredRun(folder: OnceFolder) {
  await using run = folder.start(load);
  const ended = run.ended(), mib: number[] = [];
  let cpuMs = 0;
  while (await inTime(50, ended) === undefined) {
    try {
      cpuMs = cpuMsOf(run.pid);
      mib.push(rssOf(run.pid) / 2 ** 20 | 0);
    } catch {
      // The process has just ended.
    }
  }
  assertEquals(await ended, 0, run.lines.join("\n"));
  const early = Math.max(...mib.slice(0, mib.length / 2));
  return { cpuMs, early, late: Math.max(...mib.slice(mib.length / 2)) };
}

async function large(): Promise<boolean> {
  using folder = folderWith(largeRows);
  const once: number[] = [], shell: number[] = [], growths: number[] = [];
  const command = new Deno.Command("sqlite3", {
    args: ["out.db", ".import --csv in.csv t"],
    cwd: folder.path,
  });
  for (let round = 0; round < rounds; round++) {
    once.push(
      await msOf(async () => {
        const { cpuMs, early, late } = await measuredRun(folder);
        console.log(`  ${cpuMs} ms of CPU; ${early} MiB, then ${late} MiB`);
        growths.push(late / early);
      }),
    );
    clear(folder, largeRows);
    shell.push(await msOf(() => command.output()));
    clear(folder, largeRows);
  }
  const rateOf = (times: number[]) => largeRows / median(times) * 1000 | 0;
  const ratio = rateOf(once) / rateOf(shell), growth = median(growths);
  console.log(
    `${largeRows} rows: ${rateOf(once)} a second; .import ${rateOf(shell)}; ` +
      `ratio ${ratio.toFixed(2)}, at least ${bars.rateRatioMin}; ` +
      `memory grows by ${growth.toFixed(2)}, at most ${bars.growthMax}`,
  );
  return ratio >= bars.rateRatioMin && growth <= bars.growthMax;
}

async function piped(): Promise<boolean> {
  using folder = folderWith(pipedRows).edit("p.yaml", "in.csv", "pipe");
  await folder.script("mkfifo pipe");
  const [{ cpuMs, early, late }] = await Promise.all([
    measuredRun(folder),
    folder.script("cat in.csv > pipe"),
  ]);
  clear(folder, pipedRows);
  console.log(
    `${pipedRows} rows from a pipe: ${cpuMs} ms of CPU; ${early} MiB, then ${late} MiB, at most ${bars.pipeMibMax}`,
  );
  return Math.max(early, late) <= bars.pipeMibMax;
}

const held = [
  rounds === 0 || await small(),
  rounds === 0 || largeRows === 0 || await large(),
  pipedRows === 0 || await piped(),
];
if (held.includes(false)) Deno.exit(1);
