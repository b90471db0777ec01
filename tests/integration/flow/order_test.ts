/**
 * Goal: retried records keep the order that docs/how-it-works/promises.md names: that of their partition if stages have
 * one lane, that of their key if stages have several. Method: a router in this process, a transform that
 * fails single records and a sink that fails whole calls, at random. Both are made with the connector kit
 * and run over loopback.
 */
import { assert, assertEquals } from "@std/assert";
import { setTimeout as delay } from "node:timers/promises";
import { Code, ConveyorError, type Record } from "@conveyor/grpc";
import { seededRandom } from "../../fixtures/seeded_random.ts";
import {
  line,
  numberOf,
  numbers,
  RouterSetup,
} from "../../fixtures/routers/router_setup.ts";
import { statuses } from "../../fixtures/services/raw_push.ts";

const count = 2_000;
const decoder = new TextDecoder();
const encoder = new TextEncoder();

/** Sequence numbers in the order in which the sink first got them, grouped by `nameOf`. */
async function written(
  parallelism: number,
  nameOf: (record: Record) => string,
): Promise<Map<string, number[]>> {
  await using setup = await RouterSetup.start();
  const random = seededRandom(parallelism);
  const failed = new Set<number>();
  const found = new Map<string, number[]>();
  let refusals = 0;
  await setup.transform("pass", (record) => {
    const number = numberOf(record);
    if (failed.has(number) || random() >= 0.02) return record;
    failed.add(number);
    throw new Error("not at once");
  });
  await setup.sink("store", {
    writeBatch: (records: readonly Record[]) => {
      if (random() < 0.2) {
        refusals++;
        throw new ConveyorError(Code.Unavailable, "not now");
      }
      for (const record of records) {
        const name = nameOf(record);
        const list = found.get(name) ?? [];
        found.set(name, list);
        list.push(numberOf(record));
      }
      return Promise.resolve();
    },
  });
  const { stages, ...rest } = line("pass", "store");
  await (await setup.admin()).createPipeline({
    ...rest,
    stages: stages.map((stage) => ({
      ...stage,
      parallelism,
      batch: { maxRecords: 20 },
      retry: { initialBackoff: { seconds: 0n, nanos: 5_000_000 } },
    })),
  });
  const source = await setup.source();
  const records = numbers(count).map(({ id, payload }, at) => ({
    id: { ...id, partition: at % 3 },
    key: encoder.encode(`customer-${at % 40}`),
    payload,
  }));
  assertEquals(statuses(await source.push(records)), { Accepted: count });
  assert(failed.size > 0 && refusals > 0, "nothing was tried again");
  return found;
}

function assertOrdered(lists: ReadonlyMap<string, readonly number[]>): void {
  assertEquals([...lists.values()].flat().length, count);
  for (const [name, list] of lists) {
    assertEquals(list, list.toSorted((a, b) => a - b), name);
  }
}

Deno.test("records of a partition keep their order over retries if stages have one lane", async () => {
  const lists = await written(1, ({ id }) => `${id!.partition}`);
  assertEquals(lists.size, 3);
  assertOrdered(lists);
});

Deno.test("records of a key keep their order over retries if stages have many lanes", async () => {
  const lists = await written(8, ({ key }) => decoder.decode(key));
  assertEquals(lists.size, 40);
  assertOrdered(lists);
});

Deno.test("functions for single records get the records of a key in order, also after a failure", async () => {
  await using setup = await RouterSetup.start();
  const random = seededRandom(5);
  const done = {
    pass: new Map<string, number[]>(),
    store: new Map<string, number[]>(),
  };
  const failed = new Set<string>();
  /** Takes a moment, and fails some records once. */
  const work = (lists: Map<string, number[]>) => async (record: Record) => {
    const number = numberOf(record);
    await delay(random() < 0.2 ? 3 : 0);
    const name = `${lists === done.store} ${number}`;
    if (random() < 0.05 && !failed.has(name)) {
      failed.add(name);
      throw new Error("not at once");
    }
    const key = decoder.decode(record.key);
    lists.set(key, [...lists.get(key) ?? [], number]);
    return record;
  };
  await setup.transform("pass", work(done.pass));
  const store = work(done.store);
  await setup.sink("store", async (record) => void await store(record));
  const { stages, ...rest } = line("pass", "store");
  const retry = { initialBackoff: { seconds: 0n, nanos: 5_000_000 } };
  await (await setup.admin()).createPipeline({
    ...rest,
    stages: stages.map((stage) => ({ ...stage, retry })),
  });
  const source = await setup.source();
  const records = numbers(400).map((record, at) => ({
    ...record,
    key: encoder.encode(`customer-${at % 20}`),
  }));
  assertEquals(statuses(await source.push(records)), { Accepted: 400 });
  assert(failed.size > 0, "nothing was tried again");
  for (const lists of [done.pass, done.store]) {
    assertEquals([...lists.values()].flat().length, 400);
    for (const [key, list] of lists) {
      assertEquals(list, list.toSorted((a, b) => a - b), key);
    }
  }
});
