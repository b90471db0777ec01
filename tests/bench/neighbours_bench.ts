/**
 * Measures a healthy pipeline beside stuck ones, whose producers never stop. Exits with 1 if a bar is missed.
 *
 *   --rows A,B       the kinds of neighbours, and `backfill` for the rate of a healthy source; default: all
 *   --outages A,B    `in-turn` for one outage after the other, `at-once` for one outage of all; default: both
 *   --neighbours N   default: 100, or 20 for the backfill and if a batch of a neighbour has over 500 KB
 */
import { parseArgs } from "node:util";
import { pushBatchRecords } from "../../clients/limits.ts";
import { print } from "../../lib/base/platform.ts";
import { freePort } from "../fixtures/process/free_ports.ts";
import { HostedRouter } from "../fixtures/routers/hosted_router.ts";
import {
  limitedTo,
  mib,
  namesOf,
  type Neighbour,
  Neighbours,
  recordsOf,
} from "../fixtures/routers/neighbours.ts";
import { NamingSink } from "../fixtures/services/naming_sink.ts";
import { chosen, countOf } from "./chosen.ts";
import { median } from "./load.ts";
import { ownPeakOf, rssMaxOf } from "./process_usage.ts";

interface Row extends Neighbour {
  /** 0 means no limit. */
  readonly limitMib: number;
  /** True if the row compares the rate of the healthy source with its lone rate. */
  readonly isBackfill?: boolean;
}

const rows: Readonly<Record<string, Row>> = {
  embeddings: { limitMib: 512, recordBytes: 200, outputBytes: 16_000 },
  "transform-2k": { limitMib: 512, recordBytes: 2_000, outputBytes: 2_000 },
  "transform-10k": { limitMib: 0, recordBytes: 10_000, outputBytes: 10_000 },
  "plain-10k": { limitMib: 0, recordBytes: 10_000 },
  "plain-1k": { limitMib: 0, recordBytes: 1_000 },
  backfill: {
    limitMib: 512,
    recordBytes: 2_000,
    outputBytes: 2_000,
    isBackfill: true,
  },
};

type Outage = (neighbours: Neighbours, all: Neighbour[]) => Promise<void>;

const outages: Readonly<Record<string, Outage>> = {
  "in-turn": async (neighbours, all) => {
    for (const neighbour of all) await neighbours.add(neighbour);
  },
  "at-once": (neighbours, all) => neighbours.add(...all),
};

const largeBatchBytes = 500_000;
const rateBar = 0.25;
const events = 20;
const backfillRecords = 100_000, healthyBytes = 200, rounds = 3;

const { values } = parseArgs({
  options: {
    rows: { type: "string" },
    outages: { type: "string" },
    neighbours: { type: "string" },
  },
});

function countIn({ recordBytes }: Row): number {
  if (values.neighbours) return countOf("neighbours", values.neighbours);
  return recordBytes * pushBatchRecords > largeBatchBytes ? 20 : 100;
}

/** Prints one line. Returns false if a bar is missed. */
async function measure(
  title: string,
  row: Row,
  outage: Outage,
): Promise<boolean> {
  const metrics = `127.0.0.1:${freePort()}`;
  await using sink = await new NamingSink().start();
  await using router = await HostedRouter.start({
    http: metrics,
    env: limitedTo(row.limitMib),
  });
  await using neighbours = await Neighbours.connect({
    router: router.url,
    metrics,
  });
  await neighbours.apply("healthy", { source: "healthy" }, sink.stage);
  const client = await neighbours.producer("healthy");

  /** Records a second. 0 if the source stands still, or the sink lacks a record. */
  const rateOf = async (count: number): Promise<number> => {
    sink.names.clear();
    const startMs = performance.now();
    await sink.untilDone(client.pushAll(recordsOf("n", count, healthyBytes)))
      .catch((error) => print("stderr", `${title}: ${error}\n`));
    const seconds = (performance.now() - startMs) / 1_000;
    return sink.missing(namesOf("n", count)).length > 0 ? 0 : count / seconds;
  };
  const backfillRate = async (): Promise<number> => {
    const rates: number[] = [];
    while (rates.length < rounds) {
      rates.push(await rateOf(backfillRecords));
      if (rates.includes(0)) return 0;
    }
    return median(rates);
  };

  // The first push also warms the router up.
  await rateOf(row.isBackfill ? backfillRecords : 1);
  const loneRate = row.isBackfill ? await backfillRate() : NaN;
  const count = countIn(row);
  await outage(neighbours, Array(count).fill(row));
  const heldMib = await neighbours.bytesInFlight() / mib;

  let delivered = 0;
  while (delivered < events && await rateOf(1) > 0) delivered++;
  let isMet = delivered === events;
  const figures = [
    `${count} neighbours hold ${heldMib.toFixed()} MiB`,
    `${delivered} of ${events} events arrive`,
  ];
  if (row.isBackfill) {
    const rate = await backfillRate(), ratio = rate / loneRate;
    isMet &&= loneRate > 0 && ratio >= rateBar;
    figures.push(
      `${rate.toFixed()} records/s beside ${loneRate.toFixed()} alone, ` +
        `${ratio.toFixed(2)} times (bar ${rateBar})`,
    );
  }
  const { pid } = router.process;
  const peakMib = ownPeakOf(pid) / mib;
  isMet &&= row.limitMib === 0 || peakMib < row.limitMib;
  figures.push(
    `peak ${peakMib.toFixed()} MiB, or ${(rssMaxOf(pid) / mib).toFixed()} ` +
      `with Deno's program (limit ${row.limitMib || "none"})`,
  );
  print(
    "stdout",
    `${title}: ${figures.join("; ")}${isMet ? "" : "; MISSED"}\n`,
  );
  return isMet;
}

for (const [name, row] of chosen(rows, values.rows)) {
  for (const [way, outage] of chosen(outages, values.outages)) {
    const title = `${name}, ${way}`;
    const isMet = await measure(title, row, outage).catch((error) => {
      print("stdout", `${title}: ${error}; MISSED\n`);
      return false;
    });
    if (!isMet) Deno.exitCode = 1;
  }
}
