// deno-lint-ignore-file no-console -- it reports on the console
/**
 * CPU time that the router itself spends on a record, in ns, and on what. The goal is 300 ns. Because
 * machines differ, the limit is relative to what the router avoids: decoding and encoding the records with
 * protobufjs, measured in turn on the same processor.
 *
 * Exits with 1 if the ratio is above the limit, and the excess is larger than the noise.
 *
 * `deno task bench core`
 */
import process from "node:process";
import { recordBatchMessage } from "../fixtures/wire/record_messages.ts";
import {
  doOwnWork,
  ownWorkRecordBytes,
  ownWorkRecords,
  partsOfOwnWork,
  sources,
} from "./flow/own_work.ts";
import { compare, type Comparison, inTurn } from "./in_turn.ts";

/** The time of the router, as a part of that of protobufjs. */
const ratioMax = 0.46;
const rounds = 5;
const runs = 20;

function encodeAgain(): void {
  for (const bytes of sources) {
    recordBatchMessage.encodeOnly(recordBatchMessage.decodeOnly(bytes));
  }
}

/** CPU time of the fastest run in ns per record. Other load can only make runs slower. */
async function nsOf(work: () => void | Promise<void>): Promise<number> {
  let leastUs = Infinity;
  for (let run = 0; run < runs; run++) {
    const before = process.cpuUsage();
    await work();
    const { user, system } = process.cpuUsage(before);
    leastUs = Math.min(leastUs, user + system);
  }
  return leastUs * 1_000 / ownWorkRecords;
}

async function compareWork(): Promise<Comparison> {
  const measureOne = () => nsOf(doOwnWork);
  const measureOther = () => nsOf(encodeAgain);
  // The first runs are spent on compilation.
  await inTurn(1, measureOne, measureOther);
  return compare(await inTurn(rounds, measureOne, measureOther), (ns) => ns);
}

function say(ns: number, what: string): void {
  console.log(`${ns.toFixed(0).padStart(5)} ns  ${what}`);
}

Deno.bench(`router's own work, ${ownWorkRecords} records`, doOwnWork);

if (import.meta.main) {
  const { one, other, ratio, noise } = await compareWork();
  let rest = one;
  for (const [part, work] of partsOfOwnWork()) {
    const ns = await nsOf(work);
    rest -= ns;
    say(ns, part);
  }
  say(rest, "dedup, acks, routing, batching, offsets: the rest");
  say(
    one,
    `router's own work on a record of ${ownWorkRecordBytes} B (bar 300)`,
  );
  say(other, "protobufjs, to decode it and encode it again");
  const percent = Math.round((noise - 1) * 100);
  console.log(
    `router / protobufjs: ${ratio.toFixed(2)} ±${percent} % (bar ${ratioMax})`,
  );
  if (ratio > ratioMax * noise) Deno.exit(1);
}
