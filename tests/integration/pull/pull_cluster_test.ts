/**
 * Goal: each partition of a source is pulled by one of three routers. If one dies, the others take over its
 * partitions within its lease and an election, and no acknowledged record is lost. When it returns, it gets
 * a share again, and no record is written twice. Method: `server.ts` in three processes, and the leader is
 * killed with SIGKILL. The source in this process counts the pulls and forgets acknowledged records. No
 * leak checks: grpc-js may still be dialling a node that is gone.
 */
import { assert, assertEquals } from "@std/assert";
import { AdminClient, ClusterClient, SourceClient } from "@conveyor/grpc";
import {
  AckStatus,
  type RecordAck,
  serveSink,
  serveSource,
  type SourceHandlers,
} from "@conveyor/grpc/connector";
import { nodeLeaseMs } from "../../../lib/core/cluster/limits.ts";
import { RouterCluster } from "../../fixtures/routers/router_cluster.ts";
import {
  line,
  numberOf,
  numbers,
} from "../../fixtures/routers/router_setup.ts";
import { Consumer, pulledLine } from "../../fixtures/services/consumer.ts";
import { registered } from "../../fixtures/services/registered.ts";
import { until } from "../../fixtures/time/until.ts";

const partitions = 12;
/** The longest that an election takes on a busy machine, repetitions included. */
const electionMs = 8_000;

/** An endless source that forgets acknowledged records. */
class Forgetful implements SourceHandlers {
  readonly partitions: number = partitions;
  /** Open calls by partition, and the highest number of them at a time. */
  readonly pulls: number[] = Array(partitions).fill(0);
  mostAtATime = 0;
  /** How many pulls were started. */
  begun = 0;
  /** The last sequence number of each partition. */
  last = 0;
  readonly #acked = new Set<string>();

  get acked(): ReadonlySet<string> {
    return this.#acked;
  }

  pull: SourceHandlers["pull"] = async function* (
    this: Forgetful,
    { sourceId, partitions: [partition = 0], signal }: Parameters<
      SourceHandlers["pull"]
    >[0],
  ) {
    this.begun++;
    this.mostAtATime = Math.max(this.mostAtATime, ++this.pulls[partition]!);
    try {
      for (let n = 1; !signal.aborted;) {
        if (n > this.last) {
          await new Promise((resolve) => setTimeout(resolve, 5));
          continue;
        }
        const sequenceNumber = BigInt(n++);
        if (this.#acked.has(`${partition}/${sequenceNumber}`)) continue;
        yield { id: { sourceId, partition, sequenceNumber } };
      }
    } finally {
      this.pulls[partition]!--;
    }
  }.bind(this);

  acknowledge = (acks: readonly RecordAck[]): void => {
    for (const { recordId, status } of acks) {
      if (status === AckStatus.Rejected) continue;
      this.#acked.add(`${recordId?.partition}/${recordId?.sequenceNumber}`);
    }
  };
}

Deno.test({
  name:
    "other routers take over the pulls of a dead one, and no acknowledged record is lost",
  sanitizeOps: false,
  sanitizeResources: false,
  fn: async () => {
    await using cluster = await RouterCluster.start();
    const source = new Forgetful();
    const stored = new Map<string, number>();
    await using _sink = await serveSink(({ id }) => {
      const key = `${id?.partition}/${id?.sequenceNumber}`;
      stored.set(key, (stored.get(key) ?? 0) + 1);
    }, registered(cluster.urls, "store"));
    await using _source = await serveSource(
      source,
      registered(cluster.urls, "numbers"),
    );
    {
      await using admin = await AdminClient.connect(cluster.urls);
      await admin.createPipeline(line("store"));
    }
    const allPulled = () => source.pulls.every((pulls) => pulls === 1);
    const allAcked = () => source.acked.size === partitions * source.last;
    await until(allPulled);
    source.last = 1_000;
    await until(allAcked);
    const twice = () => [...stored.values()].filter((n) => n > 1).length;
    assertEquals([stored.size, twice()], [partitions * 1_000, 0]);

    const led = await leaderOf(cluster);
    source.last = 2_000;
    await until(() => source.acked.size > partitions * 1_100);
    await led.kill();
    const killedMs = performance.now();
    await until(() => !allPulled(), { pollMs: 10 });
    await until(allPulled, { pollMs: 10 });
    const tookMs = performance.now() - killedMs;
    assert(tookMs < nodeLeaseMs + electionMs, `it took ${tookMs} ms`);
    await until(allAcked);
    assertEquals(stored.size, partitions * 2_000);

    const { begun } = source;
    led.start();
    await led.ready();
    await until(() => source.begun > begun && allPulled());
    source.last = 3_000;
    await until(allAcked);
    assertEquals(stored.size, partitions * 3_000);
    assertEquals(source.mostAtATime, 1);
  },
});

async function leaderOf(cluster: RouterCluster) {
  await using members = await ClusterClient.connect(cluster.urls);
  const { leader } = await members.listNodes();
  return cluster.nodes.find(({ id }) => BigInt(id) === leader?.nodeId)!;
}

Deno.test({
  name:
    "a consumer of one router gets the records of all routers, and the sources get its acks",
  sanitizeOps: false,
  sanitizeResources: false,
  fn: async () => {
    await using cluster = await RouterCluster.start();
    {
      await using admin = await AdminClient.connect(cluster.urls);
      await admin.createPipeline(pulledLine());
    }
    await using consumer = await Consumer.connect(cluster.urls[1]!);
    const pushed = Promise.all(cluster.urls.map(async (url, at) => {
      await using source = await SourceClient.connect(url, "numbers");
      const records = numbers(100)
        .map((record) => ({ ...record, id: { ...record.id, partition: at } }));
      return await source.push(records);
    }));
    const seen = new Map<number, number[]>();
    for (let records = 0; records < 300;) {
      const batch = (await consumer.next())!;
      for (const record of batch.records) {
        const { partition } = record.id!;
        seen.set(partition, [...seen.get(partition) ?? [], numberOf(record)]);
      }
      records += batch.records.length;
      assertEquals(
        await consumer.acknowledge(batch),
        BigInt(batch.records.length),
      );
    }
    assertEquals([...seen.keys()].sort(), [0, 1, 2]);
    for (const values of seen.values()) {
      assertEquals(values, numbers(100).map((_, at) => at + 1));
    }
    for (const outcomes of await pushed) {
      assert(outcomes.every(({ status }) => status === AckStatus.Accepted));
    }
  },
});
