/** Counts what idle pipelines cost in a minute, with an open dashboard. Half follow a file, and half have a port. */
import { assert, assertEquals } from "@std/assert";
import { pause } from "../../../lib/base/pause.ts";
import { freePorts } from "../../fixtures/process/free_ports.ts";
import { chainOf, on } from "../../fixtures/routers/chains.ts";
import {
  HostedRouter,
  onLoopback,
} from "../../fixtures/routers/hosted_router.ts";
import { until } from "../../fixtures/time/until.ts";
import { say } from "../../soak/lines.ts";

const counter = import.meta.resolve(
  "../../fixtures/process/counted_messages.ts",
);

interface Counts {
  readonly messages: number;
  readonly writes: number;
}

async function countsOf(
  { process }: HostedRouter,
  http: string,
): Promise<Counts & { steady: number }> {
  const printed = () =>
    process.lines.filter((line) => line.startsWith("Messages: "));
  const { length } = printed();
  process.signal("SIGUSR2");
  await until(() => printed().length > length);
  const metrics = await (await fetch(`http://${http}/metrics`)).text();
  const writes = Number(/applied_index (\d+)/.exec(metrics)![1]);
  const [messages, steady] = printed().at(-1)!.match(/\d+/g)!.map(Number);
  return { messages: messages!, writes, steady: steady! };
}

/** The first port is for the dashboard. Each other one stands for two pipelines. */
async function idleMinute([own, ...ports]: readonly number[]): Promise<Counts> {
  const http = `127.0.0.1:${own}`;
  const deno = [...onLoopback, `--preload=${counter}`];
  await using router = await HostedRouter.start({ http, deno });
  await Deno.mkdir(`${router.folder}/in`);
  const sources = ports.flatMap((port) => [
    on("file", { path: `in/${port}.jsonl`, follow: true }),
    on("http", { listen: `127.0.0.1:${port}` }),
  ]);
  await router.apply(
    sources.map((source, at) => chainOf(`shop-${at}`, [source, on("log", {})]))
      .join("\n---\n"),
  );
  const deliver = async (round: number): Promise<void> => {
    for (const port of ports) {
      const body = `${round}${port}`;
      const path = `${router.folder}/in/${port}.jsonl`;
      await Deno.writeTextFile(path, `-${body}\n`, { append: true });
      await until(() =>
        fetch(`http://127.0.0.1:${port}`, { method: "POST", body })
          .then((answer) => answer.text().then(() => answer.ok), () => false)
      );
    }
    await until(() => new Set(router.logged).size === round * sources.length);
  };
  await deliver(1);
  const page = (await fetch(`http://${http}/api/live`)).body!.getReader();
  const watching = (async () => {
    while (!(await page.read()).done);
  })();
  // The last records still cause a cursor, and measurements of the lag of each file.
  await until(
    async () => (await countsOf(router, http)).steady === ports.length,
    { pollMs: 500 },
  );
  const before = await countsOf(router, http);
  await pause(60_000);
  const after = await countsOf(router, http);
  await Promise.all([page.cancel(), watching]);
  await deliver(2);
  assertEquals(router.logged.length, 2 * sources.length);
  return {
    messages: after.messages - before.messages,
    writes: after.writes - before.writes,
  };
}

Deno.test("a hundred times the idle pipelines cause at most twice the messages and Raft writes", async () => {
  const ports = freePorts(103);
  const [few, many] = await Promise.all([
    idleMinute(ports.slice(0, 2)),
    idleMinute(ports.slice(2)),
  ]);
  const counts = JSON.stringify({ few, many });
  say(counts);
  assert(few.messages > 0, counts);
  assert(many.messages <= 2 * few.messages, counts);
  assert(many.writes <= 2 * few.writes, counts);
});
