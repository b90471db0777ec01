// deno-lint-ignore-file no-console -- it reports on the console
/**
 * How a search of dead letters grows with their number, and the longest time for which it keeps the router's thread,
 * and so all pipelines. Times are CPU times of that thread, which other load does not stretch. It passes if 100,000
 * take at most 15 times as long as 10,000, and if no pause exceeds 50 ms.
 */
import process from "node:process";
import { DeadLetterClient } from "@conveyor/grpc";
import { RouterSetup } from "../fixtures/routers/router_setup.ts";

const searches = {
  "--search": { search: "müller-7@" },
  "--where": { where: "record.json.id == 7" },
};

function cpuMs(): number {
  const { user, system } = process.threadCpuUsage();
  return (user + system) / 1_000;
}

function letter(id: number) {
  const record = (card: string) => ({
    id: { sourceId: "shop", sequenceNumber: BigInt(id) },
    text:
      `{"id":${id},"email":"m\\u00fcller-${id}@example.com","card":"${card}","note":"${
        "x".repeat(200)
      }"}`,
  });
  const { text, ...source } = record("4242424242424242");
  return {
    pipelineId: "shop",
    stageId: "book",
    errorCode: "INVALID_ARGUMENT",
    errorMessage: `order ${id} has no total`,
    record: record("4242"),
    sourceRecord: { ...source, payload: new TextEncoder().encode(text) },
  };
}

async function measure(work: () => Promise<unknown>) {
  const startMs = cpuMs();
  let lastMs = startMs;
  let pauseMs = 0;
  const timer = setInterval(() => {
    pauseMs = Math.max(pauseMs, cpuMs() - lastMs);
    lastMs = cpuMs();
  }, 1);
  await work();
  clearInterval(timer);
  return { ms: cpuMs() - startMs, pauseMs };
}

await using setup = await RouterSetup.start();
const letters = setup.own(await DeadLetterClient.connect(setup.url));
const small = new Map<string, number>();
let stored = 0;
for (const size of [10_000, 100_000]) {
  for (; stored < size; stored += 500) {
    await letters.keep(
      Array.from({ length: 500 }, (_, at) => letter(stored + at)),
    );
  }
  for (const [name, selection] of Object.entries(searches)) {
    const search = async () => {
      const { count } = await letters.stats(selection);
      if (count !== 1n) throw new Error(`${name} has found ${count}`);
    };
    // The first search compiles the code.
    if (!small.has(name)) await search();
    const { ms, pauseMs } = await measure(search);
    const growth = ms / (small.get(name) ?? ms);
    small.set(name, ms);
    console.log(
      `${name} in ${size}: ${ms.toFixed(0)} ms (x${
        growth.toFixed(1)
      }), longest pause ${pauseMs.toFixed(0)} ms`,
    );
    if (growth > 15 || pauseMs > 50) process.exitCode = 1;
  }
}
