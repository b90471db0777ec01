/** Goal: a quota blames no good record, and records that never pass hold no others. Method: servers in simulated time. */
import { assert, assertEquals } from "@std/assert";
import type { Job } from "../../../../../lib/function/sandbox/network/jobs.ts";
import { Outage } from "../../../../../lib/function/sandbox/network/outage.ts";
import { RefusedRecords } from "../../../../../lib/function/sandbox/network/refused_records.ts";

type Server = (n: number, nowMs: number) => boolean;
const minuteMs = 60_000;
const origin = "api";

/** Takes records through a server, with a backoff of four seconds, for at most a day. */
async function send(keys: readonly string[], passes: Server, pauseMs = 0) {
  let nowMs = 0;
  const refused = new RefusedRecords(() => nowMs);
  const all: Job[] = keys.map((key) => ({ key }));
  const passed: number[] = [];
  const request = (n: number): void => {
    const job = all[n]!;
    nowMs += 50;
    if (passes(n, nowMs)) {
      job.result = { outputs: new Uint8Array(0), outcome: 1 };
      job.servedBy = [origin];
      return void passed.push(n);
    }
    const facts = { origin, isRefusal: true, untilMs: nowMs + pauseMs };
    job.failure = {
      outage: new Outage("429", { ...facts, reason: `not ${n}` }),
      count: (job.failure?.count ?? 0) + 1,
      isStuck: false,
      startMs: nowMs,
      endMs: nowMs,
    };
  };
  for (const [n, job] of all.entries()) {
    const run = (i: number) => Promise.resolve(request(n + i));
    while (!job.result) {
      assert(nowMs < 24 * 60 * minuteMs, `record ${n} waits for ever`);
      if (!refused.has(job)) request(n);
      else {await refused.run({
          jobs: all.slice(n),
          run,
          probe: () => Promise.resolve(undefined),
          ask: () => ({ kind: "go on" }),
        });}
      if (job.result) break;
      refused.failed(job);
      nowMs += Math.max(4_000, pauseMs);
    }
  }
  const failed = [...all.keys()].filter((n) => all[n]!.result!.outcome !== 1);
  for (const n of failed) {
    assert(`${all[n]!.result!.outcome}`.startsWith(`429: not ${n} `));
  }
  return { failed, passed, nowMs };
}

const keyless = (count: number): string[] => Array(count).fill("");

/** A quota that fills in `fillMs`. `shareOf` gives the part of it that a record costs. */
function bucket(fillMs: number, shareOf: (n: number) => number): Server {
  let fullMs = 0;
  return (n, nowMs) => {
    const nextMs = Math.max(fullMs, nowMs) + shareOf(n) * fillMs;
    if (nextMs > nowMs + fillMs) return false;
    fullMs = nextMs;
    return true;
  };
}

for (const pauseMs of [0, 20_000]) {
  Deno.test(`no quota blames a record, with pauses of ${pauseMs} ms`, async () => {
    const servers: Record<string, Server> = {
      "records that need all tokens": bucket(minuteMs, (n) => n % 8 ? 0.01 : 1),
      "rare tokens": bucket(5 * minuteMs, () => 1),
      "used up for hours": (_, nowMs) => nowMs > 180 * minuteMs,
    };
    for (const [name, server] of Object.entries(servers)) {
      assertEquals((await send(keyless(60), server, pauseMs)).failed, [], name);
    }
  });

  Deno.test(`a record above the quota fails, with pauses of ${pauseMs} ms`, async () => {
    const server = bucket(minuteMs, (n) => n % 10 === 8 ? 2 : 0.1);
    assertEquals((await send(keyless(20), server, pauseMs)).failed, [8, 18]);
  });
}

Deno.test("bad records in a row share one minute", async () => {
  const { failed, nowMs } = await send(keyless(20), (n) => n >= 10);
  assertEquals(failed, [...Array(10).keys()]);
  assert(nowMs < 2 * minuteMs, `${nowMs} ms`);
});

Deno.test("tests keep the order of each key", async () => {
  const { failed, passed } = await send([..."aabb"], (n) => n > 0);
  assertEquals([failed, passed], [[0], [2, 3, 3, 1]]);
});
