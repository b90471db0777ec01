/**
 * Kafka or webhooks, a function and PostgreSQL at a steady rate, and then without records. This version and 0.2.0
 * run at the same time, so both meet the same noise.
 */
import { Buffer } from "node:buffer";
import { assertEquals } from "@std/assert";
import { Producer } from "@platformatic/kafka";
import { pause } from "../../../lib/base/pause.ts";
import { freePorts } from "../../fixtures/process/free_ports.ts";
import { packageOf } from "../../fixtures/releases/released_source.ts";
import { HostedRouter } from "../../fixtures/routers/hosted_router.ts";
import { until } from "../../fixtures/time/until.ts";
import { accepts, listenerOn } from "./local_jobs.ts";
import { addCents, amountOf, columns, orders } from "./orders.ts";
import type { Servers } from "./server_jobs.ts";
import { applyLines, usageOf } from "./watch.ts";

export type TrickleSource = "kafka" | "webhooks";

export interface Trickle {
  /** The records of all pipelines together. */
  readonly perSecond: number;
  readonly pipelines: number;
  /** The measured time. The warm-up takes as long. */
  readonly seconds: number;
}

export interface TrickleFigures {
  readonly coreShare: number;
  readonly idleShare: number;
  readonly commitsPerSecond: number;
  /** From the time at which a record is due at the producer, to its INSERT. */
  readonly p50Ms: number;
  readonly p99Ms: number;
}

/** The sources of one router's pipelines. */
interface Feed extends AsyncDisposable {
  readonly stages: readonly object[];
  send(from: number, to: number): Promise<unknown>;
}

interface Subject {
  readonly router: HostedRouter;
  readonly feed: Feed;
  readonly table: string;
}

const baseRelease = "edf80b90a";
const partitions = 4;

export async function trickleJob(
  source: TrickleSource,
  { perSecond, pipelines, seconds }: Trickle,
  { kafka, database: { sql, url } }: Servers,
): Promise<Record<"present" | "released", TrickleFigures>> {
  await using stack = new AsyncDisposableStack();
  const start = async (name: string, home?: string): Promise<Subject> => {
    const table = `${source}_${name}`;
    await sql.unsafe(`create table ${table} (${columns}, cents bigint,
      arrived timestamptz default clock_timestamp())`);
    const router = stack.use(await HostedRouter.start({ package: home }));
    const feed = stack.use(
      source === "kafka"
        ? await topicFeed(kafka, table, pipelines)
        : webhookFeed(pipelines),
    );
    const postgres = { url, table, on_conflict: "nothing" };
    await applyLines(
      router,
      ...feed.stages.map((it) => [it, addCents, { connector: { postgres } }]),
    );
    return { router, feed, table };
  };
  const subjects = [
    await start("present"),
    await start("released", await packageOf(baseRelease)),
  ];

  const startMs = Date.now();
  const gapMs = 1_000 / perSecond;
  let sent = 0;
  const sendUpTo = async (end: number): Promise<void> => {
    while (sent < end) {
      await pause(Math.max(0, startMs + sent * gapMs - Date.now()));
      const due = Math.max(sent + 1, Math.ceil((Date.now() - startMs) / gapMs));
      const to = Math.min(end, due, sent + 2_000);
      await Promise.all(subjects.map(({ feed }) => feed.send(sent, to)));
      sent = to;
    }
  };
  const warm = seconds * perSecond;
  const total = 2 * warm;
  await sendUpTo(warm);
  const coreShares = await sharesDuring(subjects, sendUpTo(total));
  const count = total - Math.ceil(total / 10);
  for (const { table } of subjects) {
    const found = async () =>
      (await sql`select count(*)::int, sum(cents)::float8 from ${sql(table)}`)[
        0
      ]!;
    await until(async () => (await found()).count >= count);
    assertEquals(await found(), { count, sum: amountOf(total) * 100 });
  }
  await pause(3_000);
  const idleShares = await sharesDuring(subjects, pause(5_000));

  const figuresOf = async (n: number): Promise<TrickleFigures> => {
    const { commits, p50, p99 } = (await sql.unsafe(`
      select count(distinct found.xmin::text)::int as commits,
        percentile_cont(0.5) within group (order by ms) as p50,
        percentile_cont(0.99) within group (order by ms) as p99
      from ${subjects[n]!.table} found,
        float8(extract(epoch from arrived) * 1000 - ${startMs} - id * ${gapMs}) ms
      where id >= ${warm}`))[0]!;
    return {
      coreShare: coreShares[n]!,
      idleShare: idleShares[n]!,
      commitsPerSecond: commits / seconds,
      p50Ms: p50,
      p99Ms: p99,
    };
  };
  return { present: await figuresOf(0), released: await figuresOf(1) };
}

/** The share of a core that each router takes. */
async function sharesDuring(
  subjects: readonly Subject[],
  work: Promise<void>,
): Promise<number[]> {
  const before = subjects.map(({ router }) => usageOf(router));
  await work;
  return subjects.map(({ router }, n) => {
    const { cpuMs, atMs } = usageOf(router);
    return (cpuMs - before[n]!.cpuMs) / (atMs - before[n]!.atMs);
  });
}

async function topicFeed(
  kafka: Servers["kafka"],
  name: string,
  pipelines: number,
): Promise<Feed> {
  const topics = Array.from({ length: pipelines }, (_, n) => `${name}_${n}`);
  for (const topic of topics) await kafka.createTopic(topic, partitions);
  const producer = new Producer(kafka.client);
  return {
    stages: topics.map((topic) => ({
      connector: { kafka: { brokers: [kafka.address], topic } },
    })),
    send(from, to) {
      const messages = orders(from, to).map((text, i) => ({
        topic: topics[(from + i) % pipelines]!,
        partition: Math.floor((from + i) / pipelines) % partitions,
        value: Buffer.from(text),
      }));
      return producer.send({ messages, acks: -1 });
    },
    [Symbol.asyncDispose]: () => producer.close(),
  };
}

/** No request waits for the answer to another. A refused one is missing from the table. */
function webhookFeed(pipelines: number): Feed {
  const ports = freePorts(pipelines);
  const answers: Promise<boolean>[] = [];
  return {
    stages: ports.map(listenerOn),
    send(from, to) {
      orders(from, to).forEach((text, i) => {
        answers.push(accepts(ports[(from + i) % pipelines]!, text));
      });
      return Promise.resolve();
    },
    async [Symbol.asyncDispose]() {
      await Promise.all(answers);
    },
  };
}
