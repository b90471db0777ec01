import { Worker } from "node:worker_threads";
import { assertEquals } from "@std/assert";
import { ConnectorWorkers } from "../../../../../lib/router/hosting/stages/connector_workers.ts";
import { spacedStarts } from "../../../../../lib/router/hosting/worker/spaced_starts.ts";
import { ManualTime } from "../../../../fixtures/time/manual_time.ts";

/** Asks for these threads at once. A name is the time that its start takes. */
function startAll(...names: string[]) {
  const time = new ManualTime(), events: string[] = [];
  let blockedMs = 0;
  const monotonicMs = () => time.monotonicMs() + blockedMs;
  const start = spacedStarts(
    ({ name }) => {
      if (name === "broken") throw new Error("no thread");
      blockedMs += Number(name);
      events.push(`start ${name}`);
      return { terminate: () => events.push(`end ${name}`) };
    },
    { nowMs: time.nowMs, monotonicMs },
    time,
  );
  const port = { close: () => void events.push("close port") } as MessagePort;
  const threads = names.map((name) =>
    start({ name, port }, undefined, (why) => events.push(`${name}: ${why}`))
  );
  const after = async (ms: number) => {
    await time.advance(ms);
    return events.splice(0);
  };
  return { threads, after, time };
}

Deno.test("the pause after a start is as long as that start, and at most a second", async () => {
  const { after, time } = startAll("80", "60000", "90");
  assertEquals(await after(0), ["start 80"]);
  assertEquals([await after(79), await after(1)], [[], ["start 60000"]]);
  assertEquals([await after(999), await after(1)], [[], ["start 90"]]);
  assertEquals(time.waiting, 0);
});

Deno.test("a thread that fails or is no longer wanted holds no other back", async () => {
  const { threads, after } = startAll("80", "70", "broken", "90");
  assertEquals(await after(0), ["start 80"]);
  for (const thread of threads.slice(0, 2)) thread.terminate();
  assertEquals(await after(0), ["end 80", "close port"]);
  assertEquals(await after(80), ["broken: no thread", "start 90"]);
});

/** The runtime counts its threads in their ids. */
function nextThreadId(): number {
  const probe = new Worker("", { eval: true }), { threadId } = probe;
  void probe.terminate();
  return threadId;
}

Deno.test("a router leaves the start of its Workers to their queue", async () => {
  const workers = new ConnectorWorkers({ workerHosts: undefined });
  const before = nextThreadId();
  for (const group of ["a", "b", "c", "d"]) workers.choose(group, {});
  const started = nextThreadId() - before - 1;
  workers.close();
  await new ManualTime().advance(0);
  assertEquals(started, 0);
});
