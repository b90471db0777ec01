// deno-lint-ignore-file no-console -- its log is the console
/** The process of `bench quiet` that pushes records, calls a webhook and writes a log file. */
import { SourceClient } from "@conveyor/grpc/clients";
import { assert } from "@std/assert";
import { pause } from "../../../lib/base/pause.ts";
import { connectAs, recordEveryMs, type Site, type Tick } from "./site.ts";

const site: Site = JSON.parse(Deno.args[0]!);
const timeoutMs = 60_000;
const visitEveryMs = 10_000;

/** Sends each number until it is accepted, so a gap at the target is a loss. */
async function produce(
  pipeline: string,
  send: (tick: Tick) => Promise<void>,
  everyMs = recordEveryMs,
): Promise<never> {
  let n = 1;
  while (true) {
    try {
      await send({ pipeline, n });
      n++;
    } catch (error) {
      console.error(new Date(), `Record ${n} of ${pipeline} failed: ${error}`);
    }
    await pause(everyMs);
  }
}

async function push(client: SourceClient, json: Tick): Promise<void> {
  const metadata = { n: `${json.n}` };
  await client.push({ json, metadata }, { timeoutMs });
}

/** The client prefers the router at this index. */
function connect(source: string, at: number): Promise<SourceClient> {
  const urls = [...site.routers.slice(at), ...site.routers.slice(0, at)];
  return SourceClient.connect(urls, source, connectAs("source"));
}

for (const [at, pipeline] of ["push", "lookup", "edited"].entries()) {
  const client = await connect(pipeline, at);
  void produce(pipeline, (tick) => push(client, tick));
}
const pod = await SourceClient.connectToSidecar(
  `https://localhost:${site.sidecarPort}`,
  "pod-push",
  connectAs("source"),
);
void produce("pod-push", (tick) => push(pod, tick));
void produce("visits", async (tick) => {
  await using client = await connect("visits", tick.n % site.routers.length);
  await push(client, tick);
}, visitEveryMs);
void produce("webhook", async (tick) => {
  const address = site.webhooks[tick.n % site.webhooks.length];
  const response = await fetch(`http://${address}`, {
    method: "POST",
    headers: { "content-type": "application/json" },
    body: JSON.stringify(tick),
    signal: AbortSignal.timeout(timeoutMs),
  });
  assert(response.ok, await response.text());
});
void produce("query", (tick) => {
  const line = `${JSON.stringify(tick)}\n`;
  return Deno.writeTextFile(`${site.folder}/log.jsonl`, line, { append: true });
});
console.error("Producers ready");
