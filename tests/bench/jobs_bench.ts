// deno-lint-ignore-file no-console -- it reports on the console
/**
 * `deno task bench jobs [JOB…] [--records N]` measures whole pipelines of one file, on a router with its
 * defaults. It fails if the count or the sum at a target is wrong. The jobs `trickle` and `webhook-trickle` take
 * `--rate N` records a second, `--pipelines N` that share them, and `--seconds N`. They run beside 0.2.0, and have
 * bars for one pipeline at 200 a second.
 */
import { parseArgs } from "node:util";
import { KafkaServer } from "../fixtures/servers/kafka.ts";
import { PostgresServer } from "../fixtures/servers/postgres.ts";
import { countOf } from "./chosen.ts";
import { lingerJob } from "./jobs/linger_job.ts";
import { fileJob, idleJob, webhookJob } from "./jobs/local_jobs.ts";
import { baselineUs } from "./jobs/orders.ts";
import { changesJob, kafkaJob, type Servers } from "./jobs/server_jobs.ts";
import { totalsJob } from "./jobs/totals_job.ts";
import {
  type TrickleFigures,
  trickleJob,
  type TrickleSource,
} from "./jobs/trickle_job.ts";
import type { Figures } from "./jobs/watch.ts";

const { values, positionals } = parseArgs({
  options: {
    records: { type: "string", default: "1000000" },
    rate: { type: "string", default: "200" },
    pipelines: { type: "string", default: "1" },
    seconds: { type: "string", default: "30" },
  },
  allowPositionals: true,
});
const total = Number(values.records);
if (!(total > 0 && total % 10_000 === 0)) {
  throw new Error(
    `--records must be a multiple of 10000, found "${values.records}"`,
  );
}
const trickle = {
  perSecond: countOf("rate", values.rate),
  pipelines: countOf("pipelines", values.pipelines),
  seconds: countOf("seconds", values.seconds),
};

await using started = new AsyncDisposableStack();
let running: Servers | undefined;

async function servers(): Promise<Servers> {
  return running ??= {
    kafka: started.use(await KafkaServer.start()),
    database: started.use(await PostgresServer.start()),
  };
}

function lineOf({ perSecond, cpuUs, peakMib }: Figures): string {
  const ratio = (cpuUs / baselineUs()).toFixed(1);
  return `${perSecond.toFixed()} records/s, ${
    cpuUs.toFixed(1)
  } µs of CPU time a record ` +
    `(${ratio} times the baseline), peak ${peakMib.toFixed()} MiB`;
}

function trickleLine(found: TrickleFigures): string {
  return [
    `${(100 * found.coreShare).toFixed(1)} % of a core`,
    `${found.commitsPerSecond.toFixed()} commits/s`,
    `p50 ${found.p50Ms.toFixed(1)} ms`,
    `p99 ${found.p99Ms.toFixed(1)} ms`,
    `${(100 * found.idleShare).toFixed(1)} % without records`,
  ].join(", ");
}

async function trickleLines(
  source: TrickleSource,
  bar: { readonly cpuRatio: number; readonly p50Ms: number },
): Promise<string> {
  const { present, released } = await trickleJob(
    source,
    trickle,
    await servers(),
  );
  const ratio = present.coreShare / released.coreShare;
  const lines = [
    `${ratio.toFixed(2)} of the CPU time of 0.2.0`,
    `this version: ${trickleLine(present)}`,
    `0.2.0: ${trickleLine(released)}`,
  ].join("\n  ");
  const hasBar = trickle.perSecond === 200 && trickle.pipelines === 1;
  if (hasBar && (ratio > bar.cpuRatio || present.p50Ms >= bar.p50Ms)) {
    throw new Error(
      `${lines}\nThe bar is ${bar.cpuRatio}, with a p50 below ${bar.p50Ms} ms`,
    );
  }
  return lines;
}

// The jobs without servers come first, because the servers stay until the end.
const jobs: Record<string, () => Promise<string>> = {
  file: async () => lineOf(await fileJob(total)),
  totals: async () => lineOf(await totalsJob(total)),
  linger: () => lingerJob(total / 5),
  webhooks: async () => lineOf(await webhookJob(total)),
  "buffered-webhooks": async () => lineOf(await webhookJob(total, "disk")),
  idle: async () => {
    const { mib, coreShare } = await idleJob(40);
    return `${mib.toFixed()} MiB, ${(100 * coreShare).toFixed(1)} % of a core`;
  },
  kafka: async () => lineOf(await kafkaJob(total, await servers())),
  trickle: () => trickleLines("kafka", { cpuRatio: 0.55, p50Ms: 70 }),
  "webhook-trickle": () =>
    trickleLines("webhooks", { cpuRatio: 0.45, p50Ms: 30 }),
  avro: async () => {
    const json = await kafkaJob(total, await servers(), "json", "orders_json");
    const avro = await kafkaJob(total, await servers(), "avro", "orders_avro");
    const ratio = avro.cpuUs / json.cpuUs;
    const line = `${lineOf(avro)}; ${
      ratio.toFixed(2)
    } times the CPU time with JSON`;
    if (ratio > 1.5) throw new Error(`${line}, but the bar is 1.5`);
    return line;
  },
  changes: async () => lineOf(await changesJob(total, 50_000, await servers())),
  "single-changes": async () =>
    lineOf(await changesJob(total, 1, await servers())),
};

const names = positionals.length > 0 ? positionals : Object.keys(jobs);
const unknown = names.find((name) => !Object.hasOwn(jobs, name));
if (unknown) {
  throw new Error(
    `Unknown job "${unknown}": use ${Object.keys(jobs).join(", ")}`,
  );
}
for (const name of names) console.log(`${name}: ${await jobs[name]!()}`);
