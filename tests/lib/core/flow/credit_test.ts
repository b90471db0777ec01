import { assert, assertEquals } from "@std/assert";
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
  passesOn,
  type Service,
  writesAll,
} from "../../../fixtures/flow/world_services.ts";
import { order, orders } from "../../../fixtures/flow/world_source.ts";

/** A sink that never answers. */
const stalled: Service = () => ({ silent: true });

Deno.test("Flow grants credit at the start and as records settle, up to the window", () => {
  const world = new FlowWorld({ creditWindowRecords: 100 });
  world.serve("archive", writesAll);
  world.flow.setPipeline(straight());
  const source = world.source();
  assertEquals(source.credits, 100);
  let sent = 0;
  for (let round = 0; round < 50; round++) {
    while (source.credits - sent >= 10) {
      source.push(orders(sent + 1, sent + 10));
      sent += 10;
      assert(source.credits - source.acks.length <= 100);
    }
    world.time.pass(3);
  }
  assert(sent > 300, `${sent} got on`);
  world.time.pass(100);
  assertEquals(source.outcomes().length, sent);
  assertEquals(source.outcomes().filter((o) => o !== "Accepted"), []);
  world.flow.close();
});

Deno.test("Flow rejects records without credit, and accepts them when they are sent again", () => {
  const world = new FlowWorld({ creditWindowRecords: 10 });
  world.serve("archive", writesAll);
  world.flow.setPipeline(straight());
  const source = world.source();
  source.push(orders(1, 25));
  const rejected = source.acks.filter(({ outcome }) => outcome === "Rejected");
  assertEquals(rejected.length, 15);
  assertEquals(rejected[0]!.sequence, 11);
  assertEquals(
    new Set(rejected.map(({ reason }) => reason)),
    new Set(["NoCredit"]),
  );
  world.time.pass(300);
  assertEquals(
    world.committed.get("orders/0"),
    10n,
    "no refused one is passed",
  );
  source.push(orders(11, 20));
  world.time.pass(20);
  assertEquals(source.outcomes(20), ["Rejected", "Accepted"]);
  world.flow.close();
});

Deno.test("Flow grants new credit after the old one has expired", () => {
  const world = new FlowWorld({ creditWindowRecords: 100, creditTtlMs: 5_000 });
  world.serve("archive", writesAll);
  world.flow.setPipeline(straight());
  const source = world.source();
  assertEquals(source.credits, 100);
  world.time.pass(4_000);
  assertEquals(source.credits, 100);
  world.time.pass(2_500);
  assertEquals(source.credits, 200);
  source.push(orders(1, 201));
  assertEquals(source.acks.map(({ sequence }) => sequence), [201]);
  assertEquals(source.acks[0]!.reason, "NoCredit");
  world.flow.close();
});

Deno.test("Flow honors granted and requested credit, however late the records arrive", () => {
  for (const lateMs of [4_499, 4_500, 4_700, 5_001, 60_000]) {
    const world = new FlowWorld({
      creditWindowRecords: 10,
      creditTtlMs: 4_500,
    });
    world.serve("archive", writesAll);
    world.flow.setPipeline(straight());
    const source = world.source();
    const { granted } = world.flow.requestCredits("orders", 5);
    world.time.pass(lateMs);
    const count = source.credits + granted;
    source.push(orders(1, count));
    world.time.pass(100);
    assertEquals(world.sequencesOf("archive").flat().length, count);
    world.flow.close();
  }
});

Deno.test("Flow stays within its limit if one batch uses more expired credit than the buffer holds", () => {
  const world = new FlowWorld({ bufferRecordsMax: 20, creditTtlMs: 1_000 });
  world.serve("archive", (records) => ({ ...writesAll(records), afterMs: 5 }));
  world.flow.setPipeline(straight());
  const source = world.source();
  world.time.pass(30_000);
  source.push(orders(1, 95));
  for (let ms = 0; ms < 500; ms++) {
    assert(world.flow.inFlight.records <= 20);
    world.time.pass(1);
  }
  assertEquals(
    world.sequencesOf("archive").flat(),
    Array.from({ length: 95 }, (_, at) => at + 1),
  );
  assertEquals(source.outcomes(), Array(95).fill("Accepted"));
  assertEquals(new Set(source.ackedBatches), new Set(["batch-1"]));
  assertEquals(world.flow.inFlight.bytes, 0);
  world.flow.close();
});

Deno.test("Flow grants credit on request, which any stream of the source can use", () => {
  const world = new FlowWorld({ creditWindowRecords: 50 });
  world.serve("archive", stalled);
  world.flow.setPipeline(straight());
  const source = world.source();
  source.push(orders(1, 50));
  assertEquals(source.outcomes(), []);
  const answer = world.flow.requestCredits("orders", 20);
  assertEquals([answer.granted, answer.expiresInMs], [20, 60_000]);
  assertEquals(answer.available, 100_000 - 50);
  source.push(orders(51, 80));
  assertEquals(source.outcomes().length, 10);
  const most = world.flow.requestCredits("orders", 1_000_000);
  assertEquals(most.granted, 50, "no more than the window");
  assertEquals(world.flow.requestCredits("orders", 10).granted, 0);
  world.flow.close();
});

Deno.test("Flow reports backpressure at 60, 80, 90 and 95 % of the source's limit, and its end", () => {
  const world = new FlowWorld({
    sourceRecordsMax: 1_000,
    creditWindowRecords: 1_000,
  });
  world.serve("archive", stalled);
  world.flow.setPipeline(straight());
  const source = world.source();
  const levels: number[][] = [];
  for (let n = 0; n < 20; n++) {
    source.push(orders(n * 50 + 1, n * 50 + 50));
    levels.push([...source.levels]);
  }
  assertEquals(levels[10], []);
  assertEquals(levels[11], [1]);
  assertEquals(levels[15], [1, 2]);
  assertEquals(levels[17], [1, 2, 3]);
  assertEquals(levels[18], [1, 2, 3, 4]);
  assertEquals(source.session.mayRead, false);
  assertEquals(source.readableCalls, 0);
  world.flow.giveUpPipeline("orders");
  world.time.pass(100);
  assertEquals(source.levels.at(-1), 0);
  assertEquals(source.readableCalls, 1);
  assertEquals(source.session.mayRead, true);
  world.flow.close();
});

Deno.test("Flow accepts copies of records in flight only within the limit of their source", () => {
  const world = new FlowWorld({ sourceRecordsMax: 10 });
  world.serve("archive", (records) => ({ ...writesAll(records), afterMs: 9 }));
  world.flow.setPipeline(straight());
  const [one, other] = [world.source(), world.source()];
  one.push(orders(1, 8));
  other.push(orders(1, 8));
  assertEquals(world.flow.inFlight.records, 8, "the copies wait");
  world.time.pass(100);
  assertEquals(other.outcomes(), Array(8).fill("Duplicate"));
  world.flow.close();
});

Deno.test("Flow lets records with credit wait in order if there is no room", () => {
  const world = new FlowWorld({
    bufferRecordsMax: 200,
    bufferBytesMax: 100_000,
    sourceBytesMax: 50_000,
  });
  let restMs = 15_000;
  const rests: Service = (records) => ({
    ...writesAll(records),
    afterMs: restMs,
  });
  world.serve("archive", rests);
  world.flow.setPipeline(straight());
  const sources = Array.from({ length: 8 }, () => world.source());
  const sent = sources.map(() => 0);
  const push = (): void => {
    for (const [at, source] of sources.entries()) {
      if (!source.session.mayRead || source.credits === sent[at]) continue;
      const first = sent[at]! + 1;
      const last = Math.min(source.credits, sent[at]! + 5);
      const payload = new Uint8Array(1_000);
      source.push(orders(first, last, { partition: at, payload }));
      sent[at] = last;
    }
  };
  for (let round = 0; round < 14; round++) {
    push();
    world.time.pass(1_000);
  }
  assertEquals(sources.flatMap(({ acks }) => acks), []);
  restMs = 1;
  for (let round = 0; round < 200; round++) {
    push();
    world.time.pass(10);
  }
  for (const [at, { acks }] of sources.entries()) {
    assert(acks.length >= 200, `${acks.length} of source ${at}`);
    assertEquals(acks.filter(({ outcome }) => outcome !== "Accepted"), []);
  }
  const written = world.callsOf("archive").flatMap(({ records }) => records);
  const last = sources.map(() => 0n);
  for (const { id } of written) {
    assert(id.sequenceNumber > last[id.partition]!, "in order");
    last[id.partition] = id.sequenceNumber;
  }
  world.flow.close();
});

Deno.test("Flow lets no credit expire while it does not read the stream", () => {
  const world = new FlowWorld({ sourceRecordsMax: 10, creditTtlMs: 5_000 });
  world.serve("archive", () => ({ silent: true }));
  world.flow.setPipeline(straight(batches(10, 0)));
  const source = world.source();
  source.push(orders(1, 6));
  source.push(orders(7, 9));
  assertEquals(source.session.mayRead, false);
  world.time.pass(60_000);
  world.flow.giveUpPipeline("orders");
  world.time.pass(100);
  assert(source.session.mayRead);
  source.push([order(10)]);
  assertEquals(source.acks.filter(({ reason }) => reason === "NoCredit"), []);
  world.flow.close();
});

Deno.test("Flow reads a stream again as soon as another one makes room", () => {
  const world = new FlowWorld({ sourceRecordsMax: 10 });
  world.serve("archive", (records) => ({ ...writesAll(records), afterMs: 7 }));
  world.flow.setPipeline(straight(batches(10, 0)));
  const [one, other] = [world.source(), world.source()];
  one.push(orders(1, 9));
  other.push([order(10)]);
  assertEquals(other.session.mayRead, false);
  assert(world.time.runUntil(() => one.acks.length === 9, 10));
  assertEquals(other.acks, [], "its own record is still in flight");
  assertEquals(other.readableCalls, 1);
  world.flow.close();
});

Deno.test("Flow continues to read a source whose batches exceed its limit of records", () => {
  const world = new FlowWorld({ sourceRecordsMax: 10 });
  world.serve("archive", writesAll);
  world.flow.setPipeline(straight());
  const source = world.source();
  for (let round = 0; round < 3; round++) {
    assert(source.session.mayRead);
    source.push(orders(10 * round + 1, 10 * round + 20));
    world.time.pass(100);
    assertEquals(world.flow.inFlight.records, 0);
  }
  assertEquals(world.sequencesOf("archive").flat().length, 30);
  world.flow.close();
});

Deno.test("Flow stays within its limits of records and bytes if a sink hangs", () => {
  const bounds = {
    bufferRecordsMax: 4_000,
    sourceRecordsMax: 1_500,
    bufferBytesMax: 1_000_000,
    sourceBytesMax: 300_000,
    creditWindowRecords: 1_000_000,
  };
  const world = new FlowWorld(bounds);
  world.serve("archive", stalled);
  world.serve("enrich", passesOn);
  world.flow.setPipeline(
    through(
      "transform",
      { ...batches(100), queueRecords: 200 },
      { ...batches(100), queueRecords: 200 },
    ),
  );
  const sources = Array.from({ length: 6 }, () => world.source());
  let accepted = 0;
  for (let n = 0; n < 400; n++) {
    const source = sources[n % 6]!;
    if (!source.session.mayRead) continue;
    const payload = new Uint8Array(n % 3 === 0 ? 2_000 : 20);
    source.push(orders(n * 20 + 1, n * 20 + 20, { partition: n % 6, payload }));
    accepted += 20;
    world.time.pass(1);
    const { records, bytes } = world.flow.inFlight;
    assert(records <= bounds.sourceRecordsMax, `${records} records`);
    assert(bytes <= bounds.bufferBytesMax, `${bytes} bytes`);
    assert(
      records + sources.flatMap(({ acks }) => acks).length === accepted,
      "each record is in flight or rejected",
    );
  }
  const { stages } = world.flow.report("orders")!;
  assert(stages.get("archive")!.buffered <= 300);
  world.flow.close();
});

Deno.test("Flow leaves room for other sources beside stuck ones", () => {
  const world = new FlowWorld({
    bufferRecordsMax: 1_000,
    sourceRecordsMax: 1_000,
  });
  world.serve(
    "archive",
    (records) =>
      records[0]!.id.sourceId === "good"
        ? writesAll(records)
        : { silent: true },
  );
  for (const id of ["good", "stuck-1", "stuck-2", "stuck-3"]) {
    world.flow.setPipeline(validPipeline({
      id,
      stages: [stage(id, "source"), stage("archive", "sink")],
      edges: [edge(id, "archive")],
    }));
  }
  for (const sourceId of ["stuck-1", "stuck-2", "stuck-3"]) {
    world.source().push(orders(1, 1_000, { sourceId }));
  }
  const good = world.source();
  for (let n = 0; n < 100; n++) {
    good.push(orders(n * 50 + 1, n * 50 + 50, { sourceId: "good" }));
    world.time.pass(10);
  }
  assertEquals(good.outcomes().filter((o) => o !== "Accepted"), []);
  assertEquals(good.acks.length, 5_000);
  world.flow.close();
});

Deno.test("Flow accepts a batch above the limit of its source if the source has nothing in flight", () => {
  const world = new FlowWorld({
    sourceBytesMax: 1_000,
    bufferBytesMax: 100_000,
  });
  world.serve("archive", writesAll);
  world.flow.setPipeline(straight());
  const source = world.source();
  for (let n = 1; n <= 3; n++) {
    assert(source.session.mayRead);
    source.push([order(n, { payload: new Uint8Array(5_000) })]);
    assertEquals(source.session.mayRead, false);
    world.time.pass(20);
  }
  assertEquals(source.outcomes(), ["Accepted", "Accepted", "Accepted"]);
  // There is no room for another batch beside this one.
  source.push([order(4, { payload: new Uint8Array(5_000) })]);
  source.push([order(5, { payload: new Uint8Array(10) })]);
  assertEquals(source.acks.length, 3);
  world.time.pass(20);
  assertEquals(source.outcomes(4, 5), ["Accepted", "Accepted"]);
  source.push([order(6, { payload: new Uint8Array(200_000) })]);
  assertEquals(source.acks.at(-1)!.reason, "RecordTooLarge");
  assert(source.session.mayRead);
  source.push([order(7)]);
  world.time.pass(1_000);
  assertEquals(world.committed.get("orders/0"), 7n, "it is passed");
  assertEquals(world.flow.counters.neverTaken, 1);
  world.flow.close();
});

Deno.test("Flow sends one record of 32 MiB through a transform to the sink", () => {
  const world = new FlowWorld();
  world.serve("archive", writesAll);
  world.serve("enrich", passesOn);
  world.flow.setPipeline(through("transform"));
  const source = world.source();
  const payload = new Uint8Array(32 * 1024 * 1024);
  payload[payload.length - 1] = 77;
  source.push([order(1, { payload }), order(2)]);
  assert(world.time.runUntil(() => source.acks.length === 2, 100));
  const written = world.callsOf("archive").flatMap(({ records }) => records);
  assertEquals(written.map(({ payload }) => payload.length), [
    payload.length,
    10,
  ]);
  assertEquals(written[0]!.payload.at(-1), 77);
  assertEquals(world.flow.inFlight, { records: 0, bytes: 0, partitions: 1 });
  world.flow.close();
});

Deno.test("Flow answers an empty batch, and refuses a malformed one", () => {
  const world = new FlowWorld();
  world.serve("archive", writesAll);
  world.flow.setPipeline(straight());
  const source = world.source();
  source.push([]);
  assertEquals(source.ackedBatches, ["batch-1"]);
  let message = "";
  try {
    source.session.accept(Uint8Array.of(0x12, 0x05, 0x01));
  } catch (error) {
    message = (error as Error).message;
  }
  assert(message.startsWith("Cannot take batch: "), message);
  source.push([order(1)]);
  world.time.pass(20);
  assertEquals(source.outcomes(), ["Accepted"]);
  assertEquals(world.callsOf("archive").length, 1);
  world.flow.close();
});

Deno.test("Flow lets a source pause after refused records, longer each time", () => {
  const world = new FlowWorld();
  world.serve("archive", writesAll);
  const source = world.source();
  let sent = 0;
  // The source sends refused records again at once.
  for (let ms = 0; ms < 60_000; ms++) {
    if (source.session.mayRead) {
      source.push([order(1)]);
      sent++;
    }
    world.time.pass(1);
  }
  assert(sent < 40 * 40, `${sent} in a minute`);
  assertEquals(source.pauses.slice(0, 4), [50, 100, 200, 400]);
  world.flow.setPipeline(straight());
  world.time.pass(2_000);
  assert(source.session.mayRead);
  source.push([order(1)]);
  world.time.pass(20);
  assertEquals(source.outcomes().at(-1), "Accepted");
  assert(source.session.mayRead);
  world.flow.close();
});
