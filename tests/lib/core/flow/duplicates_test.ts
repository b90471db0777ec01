import { assert, assertEquals, assertNotEquals } from "@std/assert";
import { Code } from "../../../../lib/base/errors.ts";
import {
  retries,
  straight,
  through,
} from "../../../fixtures/flow/flow_pipelines.ts";
import { FlowWorld } from "../../../fixtures/flow/flow_world.ts";
import {
  edge,
  stage,
  validPipeline,
} from "../../../fixtures/flow/pipelines.ts";
import {
  passesOn,
  type SeenRecord,
  writesAll,
} from "../../../fixtures/flow/world_services.ts";
import {
  order,
  orders,
  type WorldSource,
} from "../../../fixtures/flow/world_source.ts";

Deno.test("Flow acks a record in flight and its copies from any stream together", () => {
  const world = new FlowWorld();
  world.serve(
    "archive",
    (records) => ({ ...writesAll(records), afterMs: 500 }),
  );
  world.flow.setPipeline(straight());
  const first = world.source();
  const second = world.source();
  first.push(orders(1, 3));
  world.time.pass(100);
  second.push(orders(2, 4));
  first.push(orders(1, 1));
  world.time.pass(300);
  assertEquals([first.acks, second.acks], [[], []]);
  assert(world.time.runUntil(() => second.acks.length === 3, 2_000));
  assertEquals(first.outcomes(), Array(4).fill("Accepted"));
  assertEquals(second.outcomes(), Array(3).fill("Accepted"));
  assertEquals(world.sequencesOf("archive"), [[1, 2, 3], [4]]);
  assertEquals(world.flow.counters.joined, 3);
  assertEquals(world.flow.inFlight, { records: 0, bytes: 0, partitions: 1 });
  world.flow.close();
});

Deno.test("Flow answers a settled record as a duplicate, by its window or by the committed offset", () => {
  const world = new FlowWorld();
  world.committed.set("orders/0", 100n);
  world.serve("archive", writesAll);
  world.flow.setPipeline(straight());
  const source = world.source();
  source.push(orders(99, 102));
  assertEquals(source.outcomes(), ["Duplicate", "Duplicate"]);
  world.time.pass(20);
  source.push(orders(101, 102));
  assertEquals(source.outcomes(101), ["Accepted", "Duplicate"]);
  assertEquals(world.sequencesOf("archive"), [[101, 102]]);
  // Another router has committed a higher offset.
  world.committed.set("orders/0", 200n);
  world.flow.positionChanged("orders", 0);
  source.push([order(200), order(201)]);
  assertEquals(source.outcomes(200), ["Duplicate"]);
  world.time.pass(20);
  assertEquals(source.outcomes(201), ["Accepted"]);
  world.flow.close();
});

Deno.test("Flow treats settled records as new after a reset of their partition", () => {
  const world = new FlowWorld();
  world.serve("archive", writesAll);
  world.flow.setPipeline(straight());
  const source = world.source();
  source.push([order(5)]);
  world.time.pass(1_000);
  world.committed.clear();
  world.epochs.set("orders/0", 7);
  world.flow.positionChanged("orders", 0);
  source.push([order(5)]);
  world.time.pass(1_000);
  assertEquals(source.outcomes(), ["Accepted", "Accepted"]);
  assertEquals(world.sequencesOf("archive"), [[5], [5]]);
  world.flow.close();
});

Deno.test("Flow accepts sequence numbers with gaps, and up to 2^64 - 1", () => {
  const top = 2n ** 64n - 1n;
  const sequences = [
    0n,
    5n,
    2n ** 32n,
    2n ** 53n,
    2n ** 53n + 1n,
    top - 1n,
    top,
  ];
  const world = new FlowWorld();
  world.serve("archive", writesAll);
  world.serve("enrich", passesOn);
  world.flow.setPipeline(through("transform"));
  const source = world.source();
  source.push(sequences.map((sequence) => order(sequence)));
  world.time.pass(500);
  assertEquals(
    world.callsOf("archive")[0]!.records.map(({ id }) => id.sequenceNumber),
    sequences,
  );
  assertEquals(source.outcomes(), sequences.map(() => "Accepted"));
  assertEquals(world.committed.get("orders/0"), top);
  source.push([order(top), order(2n ** 60n)]);
  assertEquals(source.outcomes().slice(-2), ["Duplicate", "Duplicate"]);
  world.flow.close();
});

Deno.test("Flow refuses a different record with a number in flight, and accepts it afterwards", () => {
  const world = new FlowWorld();
  world.serve("archive", (records) => ({ ...writesAll(records), afterMs: 99 }));
  world.flow.setPipeline(straight());
  const [ann, bob] = [world.source(), world.source()];
  const own = (name: string) =>
    orders(1, 2, { key: Uint8Array.of(name.length) });
  ann.push(own("ann"));
  bob.push(own("robert"));
  assertEquals(bob.acks.map(({ reason }) => reason), [
    "OtherRecord",
    "OtherRecord",
  ]);
  world.time.pass(1_000);
  assertEquals(ann.outcomes(), ["Accepted", "Accepted"]);
  assertEquals(world.committed.get("orders/0"), undefined);
  bob.push(own("robert"));
  world.time.pass(1_000);
  assertEquals(bob.outcomes(1), ["Rejected", "Accepted"]);
  assertEquals(world.sequencesOf("archive"), [[1, 2], [1, 2]]);
  assertEquals(world.committed.get("orders/0"), 2n);
  world.flow.close();
});

Deno.test("Flow gives each record the same idempotency key after retries and restarts, for exactly-once sinks", () => {
  const keysOf = (failures: number): Map<string, string> => {
    const world = new FlowWorld();
    const keys = new Map<string, string>();
    let left = failures;
    world.serve("archive", (records: readonly SeenRecord[]) => {
      for (const { id, payload } of records) {
        const name = `${id.sequenceNumber}/${payload[0]}`;
        const key = id.idempotencyKey.toString();
        assert(key.length > 0);
        assertEquals(keys.get(name) ?? key, key, "the same in every attempt");
        keys.set(name, key);
      }
      return left-- > 0 ? { error: Code.Unavailable } : writesAll(records);
    }, { exactlyOnce: true });
    // Each record is split into two.
    world.serve("enrich", (records) => ({
      results: records.map((record) => ({
        originalId: record.id,
        status: 4,
        outputRecords: [1, 2].map((part) => ({
          ...record,
          payload: Uint8Array.of(part),
        })),
      })),
    }));
    world.flow.setPipeline(through("transform", {}, retries(2, 10)));
    const source = world.source();
    source.push(orders(1, 20));
    assert(world.time.runUntil(() => source.acks.length === 20, 5_000));
    world.flow.close();
    return keys;
  };
  const keys = keysOf(3);
  assertEquals(keys.size, 40);
  assertEquals(new Set(keys.values()).size, 40, "no two records share one");
  assertEquals(keysOf(0), keys);
  assertNotEquals(keys.get("1/1"), keys.get("1/2"));
});

Deno.test("Flow keeps the idempotency key of a record", () => {
  const world = new FlowWorld();
  world.serve("archive", writesAll, { exactlyOnce: true });
  world.flow.setPipeline(straight());
  const source = world.source();
  const idempotencyKey = Uint8Array.of(1, 2, 3);
  const record = order(1);
  source.push([{ ...record, id: { ...record.id as object, idempotencyKey } }]);
  world.time.pass(20);
  const [written] = world.callsOf("archive")[0]!.records;
  assertEquals([...written!.id.idempotencyKey], [1, 2, 3]);
  world.flow.close();
});

Deno.test("Flow accepts one producer for each partition, and another one after it disconnects", async () => {
  const world = new FlowWorld();
  world.serve("archive", writesAll);
  world.flow.setPipeline(straight());
  const [ann, bob] = [world.source(), world.source()];
  ann.session.producerId = "ann";
  bob.session.producerId = "bob";
  const asked = async () => {
    for (let turn = 0; turn < 10; turn++) await Promise.resolve();
    world.time.pass(100);
  };
  ann.push(orders(1, 5));
  bob.push([...orders(1, 5), ...orders(1, 5, { partition: 1 })]);
  await asked();
  assertEquals(ann.outcomes(), Array(5).fill("Accepted"));
  const refused = bob.acks.filter(({ reason }) => reason === "OtherProducer");
  assertEquals(refused.map(({ partition }) => partition), Array(5).fill(0));
  assertEquals(bob.acks.length, 10);
  // A producer that does not answer pings counts as disconnected until it sends again.
  ann.isDeaf = true;
  bob.push(orders(6, 9));
  await asked();
  assertEquals(bob.outcomes(6, 7, 8, 9), Array(4).fill("Accepted"));
  ann.push([order(10)]);
  await asked();
  assertEquals(ann.acks.at(-1)!.reason, "OtherProducer");
  bob.session.close();
  ann.push([order(10)]);
  await asked();
  assertEquals(ann.acks.at(-1)!.outcome, "Accepted");
  world.flow.close();
});

Deno.test("Flow sends records for one pipeline only there, even if another one has settled their numbers", () => {
  const world = new FlowWorld();
  for (const id of ["all", "audit"]) {
    world.serve(id, writesAll);
    world.flow.setPipeline(validPipeline({
      id,
      stages: [stage("orders", "source"), stage(id, "sink")],
      edges: [edge("orders", id)],
    }));
  }
  const written = () =>
    ["all", "audit"].map((name) => world.sequencesOf(name).flat());
  const source = world.source();
  source.push(orders(1, 2));
  world.time.pass(1_000);
  assertEquals(written(), [[1, 2], [1, 2]]);
  const forAudit = world.source(undefined, "audit");
  forAudit.push(orders(1, 3));
  world.time.pass(1_000);
  assertEquals(forAudit.outcomes(), Array(3).fill("Accepted"));
  assertEquals(written(), [[1, 2], [1, 2, 1, 2, 3]]);
  assertEquals(world.committed.get("orders/0"), 2n);
  forAudit.push([order(3)]);
  assertEquals(forAudit.acks.at(-1)!.outcome, "Duplicate");
  source.push([order(3)]);
  world.time.pass(1_000);
  assertEquals(written()[0], [1, 2, 3]);
  const unknown = world.source(undefined, "another");
  unknown.push([order(1)]);
  assertEquals(unknown.acks[0]!.reason, "NoPipeline");
  world.flow.close();
});

Deno.test("Flow refuses a producer while another one pushes to the partition at another router", async () => {
  const worlds = [new FlowWorld(), new FlowWorld()] as const;
  const [here, there] = worlds;
  here.others.push(there);
  there.others.push(here);
  const [ann, bob] = worlds.map((world, at) => {
    world.serve("archive", writesAll);
    world.flow.setPipeline(straight());
    const source = world.source();
    source.session.producerId = ["ann", "bob"][at]!;
    return source;
  }) as [WorldSource, WorldSource];
  const asked = async () => {
    for (let turn = 0; turn < 100; turn++) await Promise.resolve();
    for (const { time } of worlds) time.pass(3_000);
  };
  // Both start at the same time, and one of them must win.
  ann.push(orders(1, 3));
  bob.push(orders(1, 3));
  await asked();
  assertEquals(ann.outcomes(), Array(3).fill("Accepted"));
  assertEquals(
    bob.acks.map(({ reason }) => reason),
    Array(3).fill("OtherProducer"),
  );
  bob.push(orders(1, 3));
  await asked();
  assertEquals(bob.outcomes(), Array(6).fill("Rejected"));
  ann.session.close();
  bob.push(orders(1, 3));
  await asked();
  assertEquals(bob.outcomes().slice(6), Array(3).fill("Accepted"));
  for (const { flow } of worlds) flow.close();
});
