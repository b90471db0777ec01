/**
 * `deno task kills backlog [GB]`: fills a buffer on disk with 5 GB while its sink is down, kills the router, and drains
 * the buffer. The router has a memory limit of 256 MiB. The CPU time of each fifth shows whether the work is steady,
 * because other programs can change a rate.
 */
// deno-lint-ignore-file no-console -- it reports on the console
import { assert } from "@std/assert";
import { cpuMsOf, ownPeakOf } from "../../bench/process_usage.ts";
import { HostedRouter } from "../../fixtures/routers/hosted_router.ts";
import { limitedTo, mib } from "../../fixtures/routers/neighbours.ts";
import { until } from "../../fixtures/time/until.ts";
import { bufferFiles } from "./files.ts";
import { Shop } from "./shop.ts";

const limitMib = 256;
const recordBytes = 100_000;
const parts = 5;
const partRecords = Number(Deno.args[0] ?? 5) * 1e9 / recordBytes / parts;

await using shop = new Shop();
await using router = await HostedRouter.start({ env: limitedTo(limitMib) });
const { file } = bufferFiles(`${router.folder}/data`, "orders");
await router.apply(shop.file({ disk: { max_bytes: 20e9 } }));

async function measure(work: () => Promise<void>) {
  const startMs = performance.now(), { pid } = router.process;
  const cpuBefore = cpuMsOf(pid);
  await work();
  const ms = performance.now() - startMs;
  return { ms, cpuMs: cpuMsOf(pid) - cpuBefore };
}

async function assertSteady(
  name: string,
  work: (part: number) => Promise<void>,
): Promise<void> {
  const all = [];
  for (let part = 1; part <= parts; part++) {
    all.push(await measure(() => work(part)));
  }
  const rates = all.map(({ ms }) =>
    Math.round(partRecords * recordBytes / ms / 1e3)
  );
  const times = all.map(({ cpuMs }) => Math.round(cpuMs));
  const peakMib = Math.round(ownPeakOf(router.process.pid) / mib);
  console.log(
    `${name}: ${rates.join(", ")} MB/s; ${
      times.join(", ")
    } CPU ms; ${peakMib} MiB`,
  );
  assert(Math.max(...times) < 2 * Math.min(...times), "the work is not steady");
  assert(peakMib < limitMib, "the router has passed its limit");
}

/** The CPU times from a kill until the router is ready, and until its next ack. */
async function restart(name: string) {
  const startMs = performance.now();
  const note = (event: string): number => {
    const cpuMs = cpuMsOf(router.process.pid);
    const ms = Math.round(performance.now() - startMs);
    console.log(
      `Restart ${name}: ${event} after ${ms} ms, and ${cpuMs} CPU ms`,
    );
    return cpuMs;
  };
  await router.restart();
  const readyMs = note("ready");
  await shop.push(router.url, 1);
  return { readyMs, ackMs: note("first ack") };
}

const empty = await restart("with an empty buffer");
// The reader fills the room in the flow at once, which any backlog costs.
await shop.push(router.url, 500, recordBytes);
const small = await restart("beside 50 MB");
await assertSteady(
  "Fill",
  () => shop.push(router.url, partRecords, recordBytes),
);
console.log(`The file has ${Deno.statSync(file).size} bytes`);
const { readyMs, ackMs } = await restart("beside the backlog");
assert(
  readyMs < 1.5 * empty.readyMs && ackMs < 1.5 * small.ackMs,
  "it is slow",
);
await shop.start();
await assertSteady(
  "Drain",
  (part) =>
    until(() => shop.arrived.size >= part * partRecords, {
      progress: () => shop.arrived.size,
    }),
);
await shop.delivered();
const size = () => Deno.statSync(file).size;
const { ms } = await measure(() =>
  until(() => size() < 2 * mib, { progress: size })
);
console.log(`The file has ${size()} bytes after ${Math.round(ms)} ms`);
