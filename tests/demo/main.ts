// deno-lint-ignore-file no-console -- it reports on the console
/**
 * Runs `deno task demo`: a router in its own process, and a lookup, two transforms and three sinks, each
 * behind a gRPC server. It pushes 20,000 flights and compares the results with sums computed directly from
 * the file. The exit code is 1 if they differ.
 *
 * `--nodes 3` runs a cluster of three routers, and kills and restarts the one that gets the flights.
 * `--keep` leaves everything running until Ctrl-C.
 */
import { parseArgs } from "@std/cli";
import { AdminClient, SourceClient } from "@conveyor/grpc";
import { warnAboutRelease } from "../../lib/core/net/runtime/deno_release.ts";
import { RouterCluster } from "../fixtures/routers/router_cluster.ts";
import { airports, flightRows } from "./dataset.ts";
import { spoiltRows } from "./dead_letters.ts";
import { LiveLine } from "./live_line.ts";
import { flightsPipeline } from "./pipeline.ts";
import { compare, expectedReport, type Report } from "./report.ts";
import { startServices } from "./services.ts";

warnAboutRelease();

/** The number of partitions of the source. */
const partitions = 8;

const encoder = new TextEncoder();

function* flights(rows: readonly string[]) {
  for (const [at, row] of rows.entries()) {
    yield {
      id: {
        partition: at % partitions,
        sequenceNumber: BigInt(1 + Math.floor(at / partitions)),
      },
      recordType: "flight",
      key: encoder.encode(row.slice(0, 60)),
      payload: encoder.encode(row),
    };
  }
}

/** Pushes all rows and shows the progress. Calls `halfWay` once, when half of them are settled. */
async function pushAll(
  urls: readonly string[],
  rows: readonly string[],
  halfWay: () => void,
): Promise<void> {
  await using source = await SourceClient.connect(urls, "flights");
  const startMs = performance.now();
  const line = await LiveLine.open(urls);
  const { accepted, duplicate } = await source.pushAll(
    flights(rows),
    {
      onOutcome: () => {
        if (++line.settled === Math.ceil(rows.length / 2)) halfWay();
      },
    },
  ).finally(() => line.close());
  const seconds = (performance.now() - startMs) / 1_000;
  const settled = accepted + duplicate;
  const rate = Math.round(settled / seconds);
  console.log(
    `${settled} flights settled in ${seconds.toFixed(1)} s (${rate} records/s)`,
  );
}

/** Kills the first router and restarts it. Resolves when it accepts calls. */
async function killFirst({ nodes }: RouterCluster): Promise<void> {
  const [node] = nodes;
  await node!.kill();
  console.log(`\nrouter ${node!.id} was killed`);
  node!.start();
  await node!.ready();
  console.log(`\nrouter ${node!.id} is back`);
}

/** Prints the sums of the pipeline and the direct ones. Returns true if they are equal. */
function agree(seen: Report, direct: Report): boolean {
  const lines = compare(seen, direct);
  const wrong = lines.filter(({ pipeline, direct }) => pipeline !== direct);
  const shown = wrong.length > 0 ? wrong : lines.slice(0, 13);
  console.table(
    Object.fromEntries(shown.map(({ what, ...counts }) => [what, counts])),
  );
  console.log(
    wrong.length > 0
      ? `${wrong.length} of ${lines.length} sums differ`
      : `all ${lines.length} sums agree with a direct computation over the file`,
  );
  return wrong.length === 0;
}

async function run(size: number, keep: boolean): Promise<boolean> {
  const [rows, places] = [await flightRows(), await airports()];
  await using cluster = await RouterCluster.start(size);
  const { urls } = cluster;
  console.log(`${size > 1 ? "routers" : "router"} on ${urls.join(", ")}`);
  const archive = `${cluster.folder}/flights.jsonl`;
  await using services = await startServices(urls, places, archive);
  await using admin = await AdminClient.connect(urls);
  await admin.createPipeline(flightsPipeline);
  let killed: Promise<void> | undefined;
  await pushAll(urls, rows, () => {
    if (size > 1) killed = killFirst(cluster);
  });
  await killed;
  const deadLettered = await spoiltRows(urls);
  const agrees = agree(
    { ...services.seen, deadLettered },
    expectedReport(rows, places),
  );
  if (keep) {
    console.log(`the archive is ${archive}; Ctrl-C ends it`);
    await new Promise<void>((resolve) =>
      Deno.addSignalListener("SIGINT", resolve)
    );
  }
  return agrees;
}

const usage = `Usage: deno task demo [--nodes N] [--keep]

  --nodes  routers, 1 to 9; of several one is killed half way (default: 1)
  --keep   leaves all running until Ctrl-C`;

function refuse(reason: string): never {
  console.error(reason);
  Deno.exit(64);
}

const { nodes, keep, help } = parseArgs(Deno.args, {
  boolean: ["keep", "help"],
  string: ["nodes"],
  default: { nodes: "1" },
  unknown: (arg) => refuse(`${arg} is not an argument of the demo\n\n${usage}`),
});
if (help) {
  console.log(usage);
  Deno.exit(0);
}
if (!/^[1-9]$/.test(nodes)) {
  refuse(`--nodes must be a number from 1 to 9, and is "${nodes}"`);
}
Deno.exit(await run(Number(nodes), keep) ? 0 : 1);
