// deno-lint-ignore-file no-console -- it reports on the console
/**
 * `deno task bench parquet [--records N] [--gigabytes N]` measures `conveyor once`: the CPU time of JSON
 * lines → Parquet beside JSON lines → JSON lines, and the memory for reading a large file of pyarrow. It
 * fails if a bar is missed.
 */
import { assertEquals } from "@std/assert";
import { parseArgs } from "@std/cli";
import { inTime } from "../../lib/base/pause.ts";
import { peers } from "../fixtures/servers/parquet_peers.ts";
import { OnceFolder } from "../fixtures/process/once_folder.ts";
import { amountOf, orders } from "./jobs/orders.ts";
import { cpuMsOf, rssMaxOf } from "./process_usage.ts";

const args = parseArgs(Deno.args, { string: ["records", "gigabytes"] });
const records = Number(args.records ?? 3_000_000),
  gigabytes = args.gigabytes ?? "2";
const bars = { cpuRatioMax: 2, mibMax: 300 };

async function measured(folder: OnceFolder, path: string, file: object) {
  folder.pipeline({
    read: { connector: { file: { path } } },
    write: { connector: { file } },
  });
  await using run = folder.start("once p.yaml");
  const ended = run.ended();
  let usage = { cpuMs: 0, mib: 0 };
  while (await inTime(20, ended) === undefined) {
    try {
      usage = {
        cpuMs: cpuMsOf(run.pid),
        mib: Math.max(usage.mib, rssMaxOf(run.pid) / 2 ** 20 | 0),
      };
    } catch {
      // The process has just ended.
    }
  }
  assertEquals(await ended, 0, run.lines.join("\n"));
  return usage;
}

async function writing(): Promise<boolean> {
  using folder = new OnceFolder();
  for (let from = 0; from < records; from += 10_000) {
    folder.write(
      "in.jsonl",
      `${orders(from, from + 10_000).join("\n")}\n`,
      true,
    );
  }
  const lines = await measured(folder, "in.jsonl", { folder: "lines" });
  const parquet = await measured(folder, "in.jsonl", {
    folder: "out",
    format: "parquet",
  });
  const found = await peers(
    folder.path,
    "query",
    "select count(*), sum(amount) from 'out/*.parquet'",
  );
  assertEquals(JSON.parse(found), [[records, amountOf(records)]]);
  const ratio = parquet.cpuMs / lines.cpuMs;
  console.log(
    `JSON lines: ${lines.cpuMs} ms of CPU, ${lines.mib} MiB; Parquet: ${parquet.cpuMs} ms, ${parquet.mib} MiB, ` +
      `${folder.names("out").length} files; ratio ${
        ratio.toFixed(2)
      }, at most ${bars.cpuRatioMax}`,
  );
  return ratio <= bars.cpuRatioMax;
}

async function reading(): Promise<boolean> {
  using folder = new OnceFolder();
  const rows = Number(await peers(folder.path, "large", gigabytes));
  const { cpuMs, mib } = await measured(folder, "in.parquet", {
    path: "out.csv",
    columns: ["id"],
  });
  const found = await peers(
    folder.path,
    "query",
    "select count(*), sum(id) from 'out.csv'",
  );
  assertEquals(JSON.parse(found), [[rows, rows * (rows - 1) / 2]]);
  console.log(
    `${gigabytes} GB with ${rows} rows: ${cpuMs} ms of CPU, ${mib} MiB, at most ${bars.mibMax}`,
  );
  return mib <= bars.mibMax;
}

const held = [
  records === 0 || await writing(),
  gigabytes === "0" || await reading(),
];
if (held.includes(false)) Deno.exit(1);
