/**
 * Goal: a router stays within its memory limit, however many producers have ended or dead letters are replayed.
 * Method: the router is told of a limit, and the kernel reports its peak.
 */
import { assert } from "@std/assert";
import { print } from "../../../lib/base/platform.ts";
import { ownPeakOf } from "../../bench/process_usage.ts";
import { Crowd } from "../../fixtures/routers/crowd.ts";
import { HostedRouter } from "../../fixtures/routers/hosted_router.ts";

const mib = 2 ** 20;
const limitMib = 256;

async function withinLimit(
  size: number,
  work: (crowd: Crowd) => Promise<void>,
): Promise<void> {
  await using router = await HostedRouter.start({
    env: { CONVEYOR_MEMORY_LIMIT_BYTES: `${limitMib * mib}` },
  });
  await using crowd = await Crowd.start(router, size);
  await work(crowd);
  const peakMib = ownPeakOf(router.process.pid) / mib;
  print("stdout", `peak: ${peakMib.toFixed()} MiB\n`);
  assert(peakMib < limitMib, `${peakMib} MiB`);
}

Deno.test("a router stays within its memory limit through 20,000 short-lived producers", () =>
  withinLimit(20_000, (crowd) => crowd.runProducers()));

Deno.test("a router stays within its memory limit through a replay of 100,000 dead letters", () =>
  withinLimit(100_000, async (crowd) => {
    await crowd.storeLetters();
    await crowd.replayLetters();
  }));
