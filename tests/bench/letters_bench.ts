// deno-lint-ignore-file no-console -- it reports on the console
/**
 * `erasure`: the time to erase one dead letter from a store of 10,000 and of 100,000, and the longest stop of the
 * event loop and of a new dead letter meanwhile. `rate`: the dead letters a second that three routers make, with
 * the last release and with this version. Run it: `deno task bench letters [erasure] [rate]`.
 */
import { assert } from "@std/assert";
import { cpuUsage } from "node:process";
import { SourceClient } from "@conveyor/grpc";
import { letter, openLetters, unbounded } from "../fixtures/flow/letters.ts";
import { inFolder } from "../fixtures/process/in_folder.ts";
import {
  lastRelease,
  withVersions,
} from "../fixtures/releases/released_source.ts";
import { unroutedPipeline } from "../fixtures/routers/letter_load.ts";
import { RouterCluster } from "../fixtures/routers/router_cluster.ts";
import { pause } from "../../lib/base/pause.ts";

const recordBytes = 300, batch = 500;
const stopMsMax = 50, growthMax = 20;
const jobs = Deno.args.length > 0 ? Deno.args : ["erasure", "rate"];

async function msOf(work: () => Promise<unknown>): Promise<number> {
  const startMs = performance.now();
  await work();
  return performance.now() - startMs;
}

async function erasure(count: number) {
  const found = { ms: 0, cpuMs: 0, stopMs: 0, putMs: 0 };
  await inFolder(async (folder) => {
    await using letters = await openLetters(folder);
    for (let from = 0; from < count; from += batch) {
      const some = Array.from(
        { length: batch },
        (_, at) => letter(from + at, { bytes: recordBytes }),
      );
      await letters.put(some, unbounded);
    }
    let isErasing = true;
    const before = cpuUsage();
    const longest = async (work: () => Promise<unknown>, pauseMs: number) => {
      let most = 0;
      while (isErasing) {
        most = Math.max(most, await msOf(work));
        if (pauseMs > 0) await pause(pauseMs);
      }
      return most;
    };
    [found.ms, found.stopMs, found.putMs] = await Promise.all([
      msOf(async () => {
        await letters.discard({ ids: [letters.lastId] });
        await letters.erase();
        isErasing = false;
      }),
      longest(() => pause(1), 0),
      longest(
        () => letters.put([letter(0, { pipelineId: "other" })], unbounded),
        50,
      ),
    ]);
    const { user, system } = cpuUsage(before);
    found.cpuMs = (user + system) / 1_000;
  });
  console.log(
    `erasure among ${count}, with ${found.cpuMs.toFixed(0)} ms of CPU: ${
      found.ms.toFixed(0)
    } ms; longest stop ${found.stopMs.toFixed(0)} ms, ` +
      `of a new dead letter ${found.putMs.toFixed(0)} ms`,
  );
  return found;
}

/** Dead letters a second, with one producer at each router that pushes `size` records at a time. */
async function rate(
  { urls }: RouterCluster,
  size: number,
  pushes: number,
  first: number,
): Promise<string> {
  const payload = new Uint8Array(recordBytes);
  const ms = await msOf(() =>
    Promise.all(urls.map(async (url, at) => {
      await using source = await SourceClient.connect(url, "orders");
      for (let push = 0; push < pushes; push++) {
        await source.push(Array.from({ length: size }, (_, n) => ({
          id: {
            partition: first + at,
            sequenceNumber: BigInt(push * size + n + 1),
          },
          payload,
        })));
      }
    }))
  );
  return (urls.length * size * pushes / ms * 1_000).toFixed(0);
}

if (jobs.includes("rate")) {
  await withVersions(lastRelease, async ({ released, present }) => {
    for (const [name, version] of Object.entries({ released, present })) {
      await using cluster = await RouterCluster.start(3, version);
      await cluster.apply(unroutedPipeline());
      await rate(cluster, 1_000, 2, 0);
      const many = await rate(cluster, 1_000, 20, 3),
        single = await rate(cluster, 1, 200, 6);
      console.log(
        `${name}: ${many} dead letters a second in pushes of 1,000, and ${single} one by one`,
      );
    }
  });
}
if (jobs.includes("erasure")) {
  const small = await erasure(10_000), large = await erasure(100_000);
  assert(
    large.ms < growthMax * small.ms,
    "an erasure grows faster than its store",
  );
  assert(large.stopMs < stopMsMax, "an erasure stops the event loop");
}
