/** The jobs that need no server. */
import { assertEquals } from "@std/assert";
import { existsSync } from "node:fs";
import { pause } from "../../../lib/base/pause.ts";
import { functionIdleMsMax } from "../../../lib/functions/limits.ts";
import { freePort, freePorts } from "../../fixtures/process/free_ports.ts";
import { chainOf } from "../../fixtures/routers/chains.ts";
import { HostedRouter } from "../../fixtures/routers/hosted_router.ts";
import { until } from "../../fixtures/time/until.ts";
import { addCents, amountOf, checkNumbers, orders } from "./orders.ts";
import { applyLines, type Figures, usageOf, watch } from "./watch.ts";

const toFile = { connector: { file: { path: "out.jsonl" } } };
const clients = 64;

export async function fileJob(total: number): Promise<Figures> {
  await using router = await HostedRouter.start();
  const path = `${router.folder}/in.jsonl`;
  for (let from = 0; from < total; from += 10_000) {
    const lines = orders(from, from + 10_000).join("\n") + "\n";
    await Deno.writeTextFile(path, lines, { append: true });
  }
  await applyLines(router, [
    { connector: { file: { path } } },
    addCents,
    toFile,
  ]);
  const figures = await watch(router, total, () => lastId(router) + 1);
  checkNumbers(writtenParts(router), "cents", {
    count: total * 0.9,
    sum: amountOf(total) * 100,
  });
  return figures;
}

/** Each client posts its next order when it has the answer. This process is the slower side. */
export async function webhookJob(
  records: number,
  buffer?: "disk",
): Promise<Figures> {
  const total = records / 10;
  await using router = await HostedRouter.start();
  const port = freePort();
  const pipeline = JSON.parse(chainOf("p0", [listenerOn(port), toFile]));
  await router.apply(JSON.stringify({ ...pipeline, buffer }));
  await until(() => accepts(port, orders(0, 1)[0]!));
  const waiting = orders(1, total).values();
  let done = 1;
  const posting = Array.from({ length: clients }, async () => {
    for (const order of waiting) {
      assertEquals(await accepts(port, order), true);
      done++;
    }
  });
  const [figures] = await Promise.all([
    watch(router, total, () => done),
    ...posting,
  ]);
  // A buffer answers before the file has the order.
  const lines = () => [...writtenParts(router)].join("").split("\n").length - 1;
  await until(() => lines() >= total);
  checkNumbers(writtenParts(router), "amount", {
    count: total,
    sum: amountOf(total),
  });
  return figures;
}

/** Measures pipelines with a webhook, a function and a file, a while after one record each. */
export async function idleJob(
  pipelines: number,
): Promise<{ readonly mib: number; readonly coreShare: number }> {
  await using router = await HostedRouter.start();
  const ports = freePorts(pipelines);
  await applyLines(
    router,
    ...ports.map((port) => [listenerOn(port), addCents, toFile]),
  );
  for (const port of ports) await until(() => accepts(port, orders(1, 2)[0]!));
  await pause(2 * functionIdleMsMax);
  const first = usageOf(router);
  await pause(5_000);
  const { atMs, cpuMs, mib } = usageOf(router);
  checkNumbers(writtenParts(router), "cents", {
    count: pipelines,
    sum: pipelines * 100,
  });
  return { mib, coreShare: (cpuMs - first.cpuMs) / (atMs - first.atMs) };
}

export function listenerOn(port: number): object {
  return { connector: { http: { listen: `127.0.0.1:${port}` } } };
}

export async function accepts(port: number, body: string): Promise<boolean> {
  const response = await fetch(`http://127.0.0.1:${port}`, {
    method: "POST",
    body,
  }).catch(() => undefined);
  await response?.arrayBuffer();
  return response?.status === 200;
}

/** The id of the last whole order in the sink's file, or -1. */
function lastId({ folder }: HostedRouter): number {
  if (!existsSync(`${folder}/out.jsonl`)) return -1;
  using file = Deno.openSync(`${folder}/out.jsonl`);
  const tail = new Uint8Array(Math.min(1_000, file.statSync().size));
  file.seekSync(-tail.length, Deno.SeekMode.End);
  file.readSync(tail);
  const ids = new TextDecoder().decode(tail).matchAll(/"id":(\d+),.*\n/g);
  return Number([...ids].at(-1)?.[1] ?? -1);
}

/** The sink's file in parts of whole lines, because it can be longer than a string. */
function* writtenParts({ folder }: HostedRouter): Iterable<string> {
  const bytes = Deno.readFileSync(`${folder}/out.jsonl`);
  for (let from = 0, to; from < bytes.length; from = to) {
    to = bytes.indexOf(10, from + 2 ** 20) + 1 || bytes.length;
    yield new TextDecoder().decode(bytes.subarray(from, to));
  }
}
