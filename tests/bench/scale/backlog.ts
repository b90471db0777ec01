/** A cluster reads a backlog from Kafka through a function, and writes the results to another topic. */
import { Consumer, stringDeserializers } from "@platformatic/kafka";
import type { KafkaServer } from "../../fixtures/servers/kafka.ts";
import { pause } from "../../../lib/base/pause.ts";
import type { Pods } from "../../fixtures/routers/pods.ts";
import { amountOf, checkNumbers, orders } from "../jobs/orders.ts";
import { startPods } from "./cluster.ts";
import { CpuShares } from "./cpu_shares.ts";

export interface Backlog {
  readonly kafka: KafkaServer;
  readonly records: number;
  /** The share of a core that each router gets, with its function. */
  readonly share: number;
}

export interface BacklogFigures {
  /** Records a second, from a third of the backlog to its last record. So the busiest router decides. */
  readonly rate: number;
  readonly repeats: number;
}

export const partitions = 24;
const stallMsMax = 60_000;

/** The results are small, so that the broker leaves the cores to the routers. */
const toCents =
  "export default (record) => ({ ...record, json: { id: record.json.id, cents: record.json.amount * 100 } });";

export async function fillTopic({ kafka, records }: Backlog): Promise<void> {
  const size = records / partitions;
  await kafka.createTopic("orders", partitions);
  for (let n = 0; n < partitions; n++) {
    await kafka.produce("orders", orders(n * size, (n + 1) * size), n);
  }
}

/**
 * The cluster first reads the backlog at full speed. Each router compiles its code for some seconds of
 * CPU time, which would take half a minute on its share.
 */
export async function backlogRate(
  backlog: Backlog,
  routers: number,
): Promise<BacklogFigures> {
  await using pods = await startPods(routers);
  using shares = new CpuShares();
  const limitAll = (cores: number): void => {
    for (const { process } of pods.all) shares.limit(process.pid, cores);
  };
  limitAll(1);
  await readBacklog(backlog, pods, () => {});
  return await readBacklog(backlog, pods, () => limitAll(backlog.share));
}

async function readBacklog(
  { kafka, records }: Backlog,
  pods: Pods,
  onApplied: () => void,
): Promise<BacklogFigures> {
  const topic = crypto.randomUUID(), brokers = [kafka.address];
  await kafka.createTopic(topic, 1);
  await using open = new AsyncDisposableStack();
  const consumer = new Consumer({
    ...kafka.client,
    groupId: topic,
    deserializers: stringDeserializers,
  });
  open.defer(() => consumer.close(true));
  await pods.apply(
    1,
    JSON.stringify({
      id: topic,
      enabled: true,
      stages: [
        { id: "in", connector: { kafka: { brokers, topic: "orders" } } },
        { id: "convert", function: toCents },
        { id: "out", connector: { kafka: { brokers, topic } } },
      ],
      edges: ["in -> convert -> out"],
    }),
  );
  onApplied();
  const topics = [topic], samples = [{ done: 0, atMs: performance.now() }];
  while (samples.at(-1)!.done < records) {
    await pause(100);
    const done = Number(
      (await consumer.listOffsets({ topics })).get(topic)![0],
    );
    const atMs = performance.now(), last = samples.at(-1)!;
    if (done > last.done) samples.push({ done, atMs });
    else if (atMs - last.atMs > stallMsMax) {
      throw new Error(`The job stopped at ${done} of ${records} records`);
    }
  }
  // A router that misses its lease on its small share reads some records again.
  const values = new Set<string>();
  let repeats = -records;
  const messages = await consumer.consume({ topics, mode: "earliest" });
  const stall = setTimeout(() => messages.close(), stallMsMax);
  open.defer(() => clearTimeout(stall));
  for await (const { value } of messages) {
    repeats++;
    if (values.add(value!).size === records) break;
  }
  checkNumbers([...values], "cents", {
    count: records,
    sum: 100 * amountOf(records),
  });
  const first = samples.find(({ done }) => done >= records / 3)!;
  const last = samples.at(-1)!;
  const rate = (last.done - first.done) * 1_000 / (last.atMs - first.atMs);
  return { rate, repeats };
}
