import { assert, assertEquals, assertThrows } from "@std/assert";
import { Code, ConveyorError } from "../../../../lib/base/errors.ts";
import { removedStagesKeptMax } from "../../../../lib/core/flow/counters.ts";
import {
  batches,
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
  failsWith,
  passesOn,
  type Service,
  writesAll,
} from "../../../fixtures/flow/world_services.ts";
import { order, orders } from "../../../fixtures/flow/world_source.ts";

/** A transform that adds its name to each record. */
function marks(mark: string): Service {
  return (records) => ({
    afterMs: 20,
    results: records.map((record) => ({
      originalId: record.id,
      status: 1,
      outputRecords: [{
        ...record,
        metadata: { ...record.metadata, by: (record.metadata.by ?? "") + mark },
      }],
    })),
  });
}

/** A pipeline from "orders" through `transforms` to "archive". */
function chain(...transforms: string[]) {
  const ids = ["orders", ...transforms, "archive"];
  return validPipeline({
    stages: [
      stage("orders", "source"),
      ...transforms.map((id) => stage(id, "transform", batches(10, 1))),
      stage("archive", "sink", batches(10, 1)),
    ],
    edges: ids.slice(1).map((id, i) => edge(ids[i]!, id)),
  });
}

Deno.test("Flow updates a pipeline without loss, and records finish in the version in which they started", () => {
  const world = new FlowWorld();
  world.serve("archive", writesAll);
  for (const mark of ["a", "b", "c"]) world.serve(mark, marks(mark));
  const versions = [
    chain("a"),
    chain("a", "b"),
    chain("c"),
    chain("b", "c", "a"),
  ];
  const enteredAt: number[] = [];
  const source = world.source();
  let sent = 0;
  for (let n = 0; n < 40; n++) {
    const version = Math.floor(n / 10);
    if (n % 10 === 0) world.flow.setPipeline(versions[version]!);
    for (let i = 1; i <= 20; i++) enteredAt[sent + i] = version;
    source.push(orders(sent + 1, sent + 20));
    sent += 20;
    world.time.pass(7);
  }
  assert(world.time.runUntil(() => source.acks.length === sent));
  assertEquals(source.outcomes().filter((o) => o !== "Accepted"), []);
  const written = world.callsOf("archive").flatMap(({ records }) => records);
  assertEquals(written.length, sent, "each once");
  for (const { id, metadata } of written) {
    const expected =
      ["a", "ab", "c", "bca"][enteredAt[Number(id.sequenceNumber)]!];
    assertEquals(metadata.by, expected);
  }
  assertEquals(world.flow.report("orders")!.branches, 0);
  world.flow.close();
});

Deno.test("Flow finishes the records of a removed pipeline, and rejects later ones", async () => {
  const world = new FlowWorld();
  world.serve(
    "archive",
    (records) => ({ ...writesAll(records), afterMs: 100 }),
  );
  world.flow.setPipeline(straight());
  const source = world.source();
  source.push(orders(1, 10));
  world.time.pass(20);
  let removed = false;
  const removal = world.flow.removePipeline("orders").then(() => {
    removed = true;
  });
  source.push(orders(11, 12));
  assertEquals(source.acks.map(({ reason }) => reason), [
    "NoPipeline",
    "NoPipeline",
  ]);
  await Promise.resolve();
  assertEquals(removed, false);
  world.time.pass(200);
  await removal;
  assertEquals(source.outcomes().slice(2), Array(10).fill("Accepted"));
  assertEquals(world.flow.report("orders"), undefined);
  world.flow.close();
});

Deno.test("Flow rejects the records of a pipeline that is given up in any stage, and frees all memory", () => {
  const slow: Service = (records) => ({ ...passesOn(records), afterMs: 50 });
  for (let stopMs = 0; stopMs < 400; stopMs += 9) {
    const world = new FlowWorld();
    world.serve("enrich", slow);
    world.serve("archive", (records) => ({
      // The results are written, refused for good, and refused for now.
      afterMs: 30,
      results: records.map(({ id }) => ({
        recordId: id,
        success: id.sequenceNumber % 4n < 2n,
        retryable: id.sequenceNumber % 4n === 3n,
      })),
    }));
    world.lettersKeptAfterMs = 80;
    const few = batches(3, 1);
    world.flow.setPipeline(through("transform", few, few));
    const source = world.source();
    source.push(orders(1, 20));
    world.time.pass(stopMs);
    void world.flow.removePipeline("orders");
    world.flow.giveUpPipeline("orders");
    assertEquals(source.acks.length, 20, `after ${stopMs} ms`);
    assertEquals(world.flow.inFlight, { records: 0, bytes: 0, partitions: 1 });
    assertEquals(world.flow.report("orders")?.branches ?? 0, 0);
    world.time.pass(1_000);
    assertEquals(source.acks.length, 20);
    // Accepted records are duplicates now, and rejected ones are new.
    world.stop("archive");
    world.serve("archive", writesAll);
    world.flow.setPipeline(straight());
    source.push(orders(1, 20));
    assert(world.time.runUntil(() => source.acks.length === 40, 1_000));
    for (let sequence = 1; sequence <= 20; sequence++) {
      const [first, second] = source.outcomes(sequence);
      assertEquals(second, first === "Accepted" ? "Duplicate" : "Accepted");
    }
    world.flow.close();
    assertEquals(world.time.timers, 0);
  }
});

Deno.test("Flow accepts new records for an enabled pipeline that was given up", () => {
  const world = new FlowWorld();
  world.serve("archive", failsWith(Code.Unavailable));
  world.flow.setPipeline(straight());
  const source = world.source();
  source.push([order(1)]);
  world.time.pass(100);
  world.flow.giveUpPipeline("orders");
  assertEquals(source.outcomes(), ["Rejected"]);
  world.stop("archive");
  world.serve("archive", writesAll);
  source.push([order(1)]);
  world.time.pass(100);
  assertEquals(source.outcomes(), ["Rejected", "Accepted"]);
  world.flow.close();
});

Deno.test("Flow settles a record of two pipelines when both have settled it", () => {
  const world = new FlowWorld();
  world.serve("archive", writesAll);
  world.serve("slow", (records) => ({ ...writesAll(records), afterMs: 1_000 }));
  world.flow.setPipeline(straight());
  world.flow.setPipeline(validPipeline({
    id: "copies",
    stages: [stage("orders", "source"), stage("slow", "sink")],
    edges: [edge("orders", "slow")],
  }));
  const source = world.source();
  source.push(orders(1, 3));
  world.time.pass(500);
  assertEquals(
    [world.callsOf("archive").length, world.callsOf("slow").length],
    [1, 1],
  );
  assertEquals(source.acks, []);
  world.time.pass(600);
  assertEquals(source.outcomes(), ["Accepted", "Accepted", "Accepted"]);
  // If one pipeline is given up, the record is rejected after the other one has finished it.
  source.push([order(4)]);
  world.time.pass(100);
  void world.flow.removePipeline("copies");
  world.flow.giveUpPipeline("copies");
  assertEquals(source.outcomes(4), ["Rejected"]);
  world.flow.close();
});

Deno.test("Flow finds the source stages that select a source by its registered service", () => {
  const world = new FlowWorld();
  world.serve("archive", writesAll);
  const selector = {
    serviceName: "tills",
    groupId: "north",
    labels: { tier: "gold" },
    loadBalance: 0,
  };
  world.flow.setPipeline(validPipeline({
    stages: [
      stage("in", "source", { serviceSelector: selector }),
      stage("archive", "sink"),
    ],
    edges: [edge("in", "archive")],
  }));
  const source = world.source();
  source.push([order(1, { sourceId: "till-7" })]);
  assertEquals(source.outcomes(), ["Rejected"]);
  const service = (labels: Record<string, string>) => ({
    name: "tills",
    groupIds: new Set(["all", "north"]),
    labels: new Map(Object.entries(labels)),
  });
  world.registered.set("till-7", service({ tier: "gold", more: "x" }));
  world.registered.set("till-8", service({ tier: "tin" }));
  world.flow.servicesChanged();
  source.push([
    order(2, { sourceId: "till-7" }),
    order(2, { sourceId: "till-8" }),
  ]);
  world.time.pass(50);
  assertEquals(source.outcomes().slice(1), ["Rejected", "Accepted"]);
  world.flow.close();
});

Deno.test("Flow.drain() accepts no records, settles all others and commits the offsets", async () => {
  const world = new FlowWorld({ offsetCommitMs: 60_000 });
  world.serve(
    "archive",
    (records) => ({ ...writesAll(records), afterMs: 500 }),
  );
  world.flow.setPipeline(straight());
  const source = world.source();
  source.push(orders(1, 10));
  let drained = false;
  const drain = world.flow.drain().then(() => {
    drained = true;
  });
  const refused = assertThrows(() => source.push([order(11)]), ConveyorError);
  assertEquals(refused.code, Code.Unavailable);
  for (let n = 0; n < 100 && !drained; n++) {
    world.time.pass(10);
    for (let turn = 0; turn < 20; turn++) await Promise.resolve();
  }
  await drain;
  assertEquals(source.outcomes(), Array(10).fill("Accepted"));
  assertEquals(world.committed.get("orders/0"), 10n);
  await world.flow.close();
  assertEquals(world.time.timers, 0);
});

Deno.test("Flow allocates no buffers for an idle pipeline", () => {
  const count = 500;
  const world = new FlowWorld();
  world.serve("archive", writesAll);
  const before = Deno.memoryUsage().external;
  for (let n = 0; n < count; n++) {
    const pipeline = chain("a", "b");
    world.flow.setPipeline({ ...pipeline, id: `chain-${n}` });
  }
  const bytes = (Deno.memoryUsage().external - before) / count;
  assert(bytes < 500, `${bytes} bytes each`);
});

Deno.test("Flow finds the pipelines of a source without checking all of them", () => {
  const world = new FlowWorld();
  world.serve("archive", writesAll);
  let looks = 0;
  const set = (id: string, serviceName: string): void => {
    const from = stage("in", "source");
    const serviceSelector = { ...from.serviceSelector!, serviceName };
    const { sources, ...pipeline } = validPipeline({
      stages: [{ ...from, serviceSelector }, stage("archive", "sink")],
      edges: [edge("in", "archive")],
    });
    const filter: typeof sources.filter = (...args: [never]) => {
      looks++;
      return sources.filter(...args);
    };
    world.flow.setPipeline({
      ...pipeline,
      id,
      sources: Object.assign([...sources], { filter }),
    });
  };
  for (let n = 0; n < 50; n++) set(`other-${n}`, `source-${n}`);
  set("id", "orders");
  set("name", "shop");
  set("changed", "orders");
  set("changed", "source-1");
  set("removed", "orders");
  void world.flow.removePipeline("removed");
  const source = world.source();
  /** The pipelines that accept a record, and the number of pipelines that were checked. */
  const entries = (): [number, string[]] => {
    const all = world.flow.pipelineIds;
    const processed = (id: string): number =>
      world.flow.report(id)!.stages.get("in")!.processed;
    const before = new Map(all.map((id) => [id, processed(id)]));
    looks = 0;
    const { length } = source.acks;
    source.push([order(length + 1)]);
    assert(world.time.runUntil(() => source.acks.length > length));
    return [looks, all.filter((id) => processed(id) > before.get(id)!).sort()];
  };
  assertEquals(entries(), [1, ["id"]]);
  const [groupIds, labels] = [new Set<string>(), new Map<string, string>()];
  world.registered.set("orders", { name: "shop", groupIds, labels });
  world.flow.servicesChanged();
  assertEquals(entries(), [2, ["id", "name"]]);
  set("changed", "shop");
  assertEquals(entries(), [3, ["changed", "id", "name"]]);
});

Deno.test("Flow keeps the counters of a pipeline when it is updated, or disabled and enabled", () => {
  const world = new FlowWorld();
  world.serve("archive", writesAll);
  const pipeline = validPipeline({
    stages: [stage("orders", "source"), stage("archive", "sink")],
    edges: [edge("orders", "archive")],
  });
  const source = world.source();
  let pushed = 0;
  const pushOne = () => {
    pushed++;
    source.push(orders(pushed, pushed));
    assert(world.time.runUntil(() => source.acks.length === pushed));
  };
  world.flow.setPipeline(pipeline);
  pushOne();
  world.flow.setPipeline(pipeline);
  pushOne();
  void world.flow.removePipeline("orders");
  world.time.pass(1_000);
  world.flow.setPipeline(pipeline);
  pushOne();
  const { processed } = world.flow.report("orders")!.stages.get("archive")!;
  assertEquals(processed, 3);
  world.flow.close();
});

Deno.test("Flow keeps the counters of only the latest removed stages", () => {
  const world = new FlowWorld();
  const source = world.source();
  let pushed = 0;
  const reportOf = (id: string) => world.flow.report("orders")!.stages.get(id)!;
  const countAfterPushTo = (id: string): number => {
    world.serve(id, writesAll);
    world.flow.setPipeline(validPipeline({
      stages: [stage("orders", "source"), stage(id, "sink")],
      edges: [edge("orders", id)],
    }));
    pushed++;
    source.push(orders(pushed, pushed));
    assert(world.time.runUntil(() => source.acks.length === pushed));
    return reportOf(id).processed;
  };
  for (let n = 0; n <= removedStagesKeptMax + 1; n++) {
    countAfterPushTo(`sink-${n}`);
  }
  assertEquals(countAfterPushTo("sink-1"), 2);
  assertEquals(countAfterPushTo("sink-0"), 1);
  assertEquals(reportOf("orders").processed, pushed);
  assertEquals(reportOf("orders").sent?.size, removedStagesKeptMax + 1);
  world.flow.close();
});

Deno.test("Flow reports the finished part of a batch before the rest is done", () => {
  const world = new FlowWorld();
  world.serve("archive", (records) => ({
    afterMs: 1_000,
    results: records.map(({ id }, at) => ({
      recordId: id,
      ...at < 10 ? { success: true } : { notTried: true },
    })),
  }));
  world.flow.setPipeline(validPipeline({
    stages: [stage("orders", "source"), stage("archive", "sink")],
    edges: [edge("orders", "archive")],
  }));
  const source = world.source();
  source.push(orders(1, 100));
  const report = () => {
    const { processed, buffered } = world.flow.report("orders")!.stages
      .get("archive")!;
    return [processed, buffered];
  };
  assert(world.time.runUntil(() => source.acks.length === 30));
  assertEquals(report(), [30, 70]);
  assert(world.time.runUntil(() => source.acks.length === 100));
  assertEquals(report(), [100, 0]);
  world.flow.close();
});
