/** Kafka, a function and PostgreSQL at a steady rate, and then without records. */
import { Buffer } from "node:buffer";
import { assertEquals } from "@std/assert";
import { Producer } from "@platformatic/kafka";
import { pause } from "../../../lib/base/pause.ts";
import { HostedRouter } from "../../fixtures/routers/hosted_router.ts";
import { addCents, amountOf, columns, orders } from "./orders.ts";
import type { Servers } from "./server_jobs.ts";
import { applyLines, usageOf } from "./watch.ts";

export interface Trickle {
  /** The records of all pipelines together. */
  readonly perSecond: number;
  readonly pipelines: number;
  /** The measured time. The warm-up takes twice as long. */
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

const partitions = 4;
const arrivalMsMax = 60_000;

export async function trickleJob(
  { perSecond, pipelines, seconds }: Trickle,
  { kafka, database: { sql, url } }: Servers,
): Promise<TrickleFigures> {
  const topics = Array.from({ length: pipelines }, (_, n) => `trickle_${n}`);
  for (const topic of topics) await kafka.createTopic(topic, partitions);
  await sql.unsafe(`create table trickle (${columns}, cents bigint,
    arrived timestamptz default clock_timestamp())`);
  await using router = await HostedRouter.start();
  await applyLines(
    router,
    ...topics.map((topic) => [
      { connector: { kafka: { brokers: [kafka.address], topic } } },
      addCents,
      {
        connector: {
          postgres: { url, table: "trickle", on_conflict: "nothing" },
        },
      },
    ]),
  );
  await using stack = new AsyncDisposableStack();
  const producer = stack.adopt(new Producer(kafka.client), (it) => it.close());
  const startMs = Date.now(), gapMs = 1_000 / perSecond;
  let sent = 0;
  const sendUpTo = async (end: number): Promise<void> => {
    while (sent < end) {
      await pause(Math.max(0, startMs + sent * gapMs - Date.now()));
      const due = Math.max(sent + 1, Math.ceil((Date.now() - startMs) / gapMs));
      const messages = orders(sent, Math.min(end, due, sent + 2_000)).map((
        text,
        i,
      ) => ({
        topic: topics[(sent + i) % pipelines]!,
        partition: Math.floor((sent + i) / pipelines) % partitions,
        value: Buffer.from(text),
      }));
      await producer.send({ messages, acks: -1 });
      sent += messages.length;
    }
  };
  const shareDuring = async (work: Promise<void>): Promise<number> => {
    const before = usageOf(router);
    await work;
    const after = usageOf(router);
    return (after.cpuMs - before.cpuMs) / (after.atMs - before.atMs);
  };

  const warm = 2 * seconds * perSecond, total = 3 * seconds * perSecond;
  await sendUpTo(warm);
  const coreShare = await shareDuring(sendUpTo(total));
  const count = total - Math.ceil(total / 10),
    endMs = Date.now() + arrivalMsMax;
  const found = async () =>
    (await sql`select count(*)::int, sum(cents)::float8 from trickle`)[0]!;
  while ((await found()).count < count && Date.now() < endMs) await pause(200);
  assertEquals(await found(), { count, sum: amountOf(total) * 100 });
  await pause(3_000);
  const idleShare = await shareDuring(pause(5_000));
  const { commits, p50, p99 } = (await sql.unsafe(`
    select count(distinct trickle.xmin::text)::int as commits,
      percentile_cont(0.5) within group (order by ms) as p50,
      percentile_cont(0.99) within group (order by ms) as p99
    from trickle, float8(extract(epoch from arrived) * 1000 - ${startMs} - id * ${gapMs}) ms
    where id >= ${warm}`))[0]!;
  const commitsPerSecond = commits / seconds;
  return { coreShare, idleShare, commitsPerSecond, p50Ms: p50, p99Ms: p99 };
}
