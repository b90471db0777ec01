import { assert, assertEquals, assertMatch, assertRejects } from "@std/assert";
import { loopValuesMax, patternCharsMax } from "../../../../lib/core/limits.ts";
import { withStages } from "../../../../lib/core/topology/pipeline.ts";
import {
  batches,
  straight,
  through,
} from "../../../fixtures/flow/flow_pipelines.ts";
import { FlowWorld } from "../../../fixtures/flow/flow_world.ts";
import {
  edge,
  rule,
  stage,
  validPipeline,
} from "../../../fixtures/flow/pipelines.ts";
import {
  passesOn,
  type SeenRecord,
  writesAll,
} from "../../../fixtures/flow/world_services.ts";
import { order, orders } from "../../../fixtures/flow/world_source.ts";

const encoder = new TextEncoder();
const json = (value: unknown): Uint8Array =>
  encoder.encode(JSON.stringify(value));

/** The sequence numbers that a sink received, sorted. */
function got(world: FlowWorld, sink: string): number[] {
  return world.sequencesOf(sink).flat().sort((a, b) => a - b);
}

Deno.test("Flow sends a record along every edge whose condition is true, and acks it once each sink has it", () => {
  const world = new FlowWorld();
  for (const sink of ["all", "late", "vip"]) world.serve(sink, writesAll);
  world.stop("vip");
  world.flow.setPipeline(validPipeline({
    stages: [
      stage("orders", "source"),
      stage("all", "sink"),
      stage("late", "sink"),
      stage("vip", "sink"),
    ],
    edges: [
      edge("orders", "all"),
      edge("orders", "late", { expression: "record.payload.delay > 15" }),
      edge("orders", "vip", {
        metadataMatch: { key: "customer", pattern: "gold-*" },
      }),
    ],
  }));
  const source = world.source();
  source.push(Array.from({ length: 12 }, (_, n) =>
    order(n + 1, {
      payload: n === 11 ? encoder.encode("no json") : json({ delay: n * 3 }),
      metadata: n % 4 === 0 ? { customer: `gold-${n}` } : {},
    })));
  world.time.pass(100);
  assertEquals(got(world, "all").length, 12);
  assertEquals(got(world, "late"), [7, 8, 9, 10, 11]);
  assertEquals(
    source.acks.map(({ sequence }) => sequence).sort((a, b) => a - b),
    [
      2,
      3,
      4,
      6,
      7,
      8,
      10,
      11,
      12,
    ],
  );
  assertEquals(world.deadSequences, [12]);
  assertMatch(world.letters[0]!.errorMessage, /15" failed: the payload is not/);
  world.serve("vip", writesAll);
  world.flow.servicesChanged();
  world.time.pass(10);
  assertEquals(got(world, "vip"), [1, 5, 9]);
  assertEquals(source.acks.length, 12);
  assertEquals(world.flow.inFlight.bytes, 0);
  world.flow.close();
});

Deno.test("Flow sends a record to the targets of the first matching rule, by priority", () => {
  const world = new FlowWorld();
  for (const sink of ["big", "eu", "rest"]) world.serve(sink, writesAll);
  world.flow.setPipeline(validPipeline({
    stages: [
      stage("orders", "source", {
        routingRules: [
          rule(1, ["rest"]),
          rule(9, ["big", "eu"], { recordType: "order.big.*" }),
          rule(5, ["eu"], { recordType: "*.eu" }),
        ],
      }),
      stage("big", "sink"),
      stage("eu", "sink"),
      stage("rest", "sink"),
    ],
    edges: ["big", "eu", "rest"].map((sink) => edge("orders", sink)),
  }));
  const source = world.source();
  source.push([
    order(1, { recordType: "order.big.eu" }),
    order(2, { recordType: "order.eu" }),
    order(3, { recordType: "order.us" }),
    order(4, { recordType: "order.big.us" }),
  ]);
  world.time.pass(50);
  assertEquals(
    [got(world, "big"), got(world, "eu"), got(world, "rest")],
    [[1, 4], [1, 2, 4], [3]],
  );
  assertEquals(source.outcomes().length, 4);
  world.flow.close();
});

Deno.test("Flow filters or dead-letters unrouted records, as the pipeline is set up", () => {
  for (const unrouted of [0, 1]) {
    const world = new FlowWorld();
    world.serve("eu", writesAll);
    world.flow.setPipeline(validPipeline({
      unrouted,
      stages: [stage("orders", "source"), stage("eu", "sink")],
      edges: [edge("orders", "eu", { recordType: "eu" })],
    }));
    const source = world.source();
    source.push([order(1, { recordType: "eu" }), order(2), order(3)]);
    world.time.pass(50);
    assertEquals(source.outcomes(), ["Accepted", "Accepted", "Accepted"]);
    assertEquals(world.flow.counters.unrouted, 2);
    assertEquals(
      world.letters.map(({ stageId, errorCode }) => [stageId, errorCode]),
      unrouted === 0 ? [] : [["orders", "NOT_FOUND"], ["orders", "NOT_FOUND"]],
    );
    assertEquals(world.flow.inFlight.bytes, 0);
    world.flow.close();
  }
});

Deno.test("Flow makes a dead letter of a record whose route depends on a bound of a condition", () => {
  const loop = { expression: "record.json.items.exists(n, n == 1)" };
  const isPhoto = { expression: 'record.json.kind == "photo"' };
  const small = { kind: "photo", items: [1], pattern: "p" };
  const large = {
    ...small,
    data: "A".repeat(1_500_000),
    items: Array(loopValuesMax).fill(1),
    pattern: "p".repeat(patternCharsMax + 1),
  };
  const cases: [Parameters<typeof edge>[2], boolean][] = [
    [isPhoto, true],
    [{ or: { conditions: [loop, isPhoto] } }, true],
    [{ expression: `${loop.expression} || record.partition == 0u` }, true],
    [loop, false],
    [{ and: { conditions: [loop, isPhoto] } }, false],
    [{ not: { condition: { expression: `!${loop.expression}` } } }, false],
    [{ expression: `${loop.expression} || record.metadata.no == ""` }, false],
    [{ expression: "record.json.kind.matches(record.json.pattern)" }, false],
  ];
  for (const [condition, isDecided] of cases) {
    for (const hasRules of [false, true]) {
      const world = new FlowWorld();
      for (const sink of ["some", "all"]) world.serve(sink, writesAll);
      const routingRules = hasRules
        ? [rule(2, ["some", "all"], condition), rule(1, ["all"])]
        : [];
      world.flow.setPipeline(validPipeline({
        stages: [
          stage("orders", "source", { routingRules }),
          stage("some", "sink"),
          stage("all", "sink"),
        ],
        edges: [
          edge("orders", "some", hasRules ? undefined : condition),
          edge("orders", "all"),
        ],
      }));
      world.source().push(
        [small, large, small].map((each, at) =>
          order(at + 1, { payload: json(each) })
        ),
      );
      world.time.pass(100);
      const arrived = isDecided ? [1, 2, 3] : [1, 3];
      assertEquals(
        [
          got(world, "some"),
          got(world, "all"),
          world.letters.map(({ errorMessage }) =>
            /has more than/.test(errorMessage)
          ),
        ],
        [arrived, hasRules ? arrived : [1, 2, 3], isDecided ? [] : [true]],
        JSON.stringify(condition),
      );
      assertEquals(world.flow.inFlight.bytes, 0);
      world.flow.close();
    }
  }
});

Deno.test("Flow sends a whole batch above a bound along the other edges, and makes its dead letters", () => {
  const world = new FlowWorld();
  const sinks = ["some", "typed", "all"];
  for (const sink of sinks) world.serve(sink, writesAll);
  world.flow.setPipeline(validPipeline({
    stages: [
      stage("orders", "source"),
      ...sinks.map((id) => stage(id, "sink")),
    ],
    edges: [
      edge("orders", "some", {
        expression: "record.json.items.exists(n, n == 1)",
      }),
      edge("orders", "typed", { expression: "has(record.json.items)" }),
      edge("orders", "all"),
    ],
  }));
  const payload = json({ items: Array(loopValuesMax).fill(1) });
  world.source().push([order(1, { payload })]);
  world.time.pass(100);
  assertEquals(sinks.map((id) => got(world, id)), [[], [1], [1]]);
  assertEquals([world.letters.length, world.flow.inFlight.bytes], [1, 0]);
  world.flow.close();
});

Deno.test("Flow gives a mirror the change on which another edge fails, and replays it only past the mirror", async () => {
  const world = new FlowWorld();
  for (const sink of ["large", "mirror"]) world.serve(sink, writesAll);
  const setCondition = (expression: string) =>
    world.flow.setPipeline(withStages(
      validPipeline({
        stages: [
          stage("orders", "source"),
          stage("large", "sink"),
          stage("mirror", "sink"),
        ],
        edges: [
          edge("orders", "large", { expression }),
          edge("orders", "mirror"),
        ],
      }),
      (each) => each.id === "large" ? each : { ...each, stopsAtFailure: true },
    ));
  setCondition("record.json > 10");
  world.source().push([order(1, { payload: json("50") })]);
  world.time.pass(100);
  const [letter] = world.letters;
  assertEquals([got(world, "mirror"), letter!.sentTo], [[1], ["mirror"]]);

  setCondition("double(record.json) > 10");
  const replay = (to: readonly string[]) =>
    world.replayOne({
      ...letter!,
      letterId: "a",
      sentOn: { from: "orders", to },
    });
  await assertRejects(() => replay([]), Error, "would reach a mirror");
  const outcome = replay(letter!.sentTo!);
  world.time.pass(100);
  assertEquals(await outcome, { kind: "settled" });
  assertEquals([got(world, "mirror"), got(world, "large")], [[1], [1]]);
  assertEquals(world.flow.inFlight.bytes, 0);
  world.flow.close();
});

Deno.test("Flow settles a split record when every part is at its sink, and a filtered one at once", () => {
  const world = new FlowWorld();
  world.serve("even", writesAll);
  world.serve("odd", (records) => ({ ...writesAll(records), afterMs: 500 }));
  world.serve("enrich", (records) => ({
    results: records.map((record) => {
      // Record n is split into n - 1 parts, so the first one is filtered.
      const parts = Number(record.id.sequenceNumber) - 1;
      return {
        originalId: record.id,
        status: parts === 0 ? 2 : 4,
        outputRecords: Array.from({ length: parts }, (_, part) => ({
          ...record,
          recordType: part % 2 === 0 ? "even" : "odd",
          payload: Uint8Array.of(part),
        })),
      };
    }),
  }));
  world.flow.setPipeline(validPipeline({
    stages: [
      stage("orders", "source"),
      stage("enrich", "transform"),
      stage("even", "sink"),
      stage("odd", "sink"),
    ],
    edges: [
      edge("orders", "enrich"),
      edge("enrich", "even", { recordType: "even" }),
      edge("enrich", "odd", { recordType: "odd" }),
    ],
  }));
  const source = world.source();
  source.push(orders(1, 5));
  world.time.pass(1);
  assertEquals(source.acks.map(({ sequence }) => sequence), [1]);
  assertEquals(world.flow.counters.filtered, 1);
  world.time.pass(100);
  assertEquals(got(world, "even"), [2, 3, 4, 4, 5, 5]);
  assertEquals(source.acks.map(({ sequence }) => sequence), [1, 2]);
  world.time.pass(600);
  assertEquals(source.acks.length, 5);
  assertEquals(got(world, "odd"), [3, 4, 5, 5]);
  assertEquals(world.flow.inFlight, { records: 0, bytes: 0, partitions: 1 });
  world.flow.close();
});

Deno.test("Flow routes each output of a transform separately, and paths can join again", () => {
  const world = new FlowWorld();
  world.serve("archive", writesAll);
  for (const id of ["a", "b", "c"]) world.serve(id, passesOn);
  world.flow.setPipeline(validPipeline({
    stages: [
      stage("orders", "source"),
      stage("a", "transform"),
      stage("b", "transform"),
      stage("c", "transform"),
      stage("archive", "sink"),
    ],
    edges: [
      edge("orders", "a"),
      edge("a", "b"),
      edge("a", "c"),
      edge("b", "archive"),
      edge("c", "archive"),
      edge("a", "archive", { expression: "record.sequence > 8u" }),
    ],
  }));
  const source = world.source();
  source.push(orders(1, 10));
  assert(world.time.runUntil(() => source.acks.length === 10, 1_000));
  const copies = got(world, "archive");
  assertEquals(copies.length, 22);
  assertEquals(copies.filter((n) => n === 9).length, 3);
  world.flow.close();
});

Deno.test("Flow makes no batches larger than the next queue", () => {
  const world = new FlowWorld();
  world.serve("enrich", passesOn);
  world.serve("archive", writesAll);
  world.flow.setPipeline(
    through("transform", {}, { ...batches(20), queueRecords: 30 }),
  );
  const source = world.source();
  source.push(orders(1, 500));
  assert(world.time.runUntil(() => source.acks.length === 500, 5_000));
  const sizes = world.callsOf("enrich").map(({ records }) => records.length);
  assertEquals(Math.max(...sizes), 30);
  world.flow.close();
});

Deno.test("Flow keeps queues within their limits, as earlier stages wait for room", () => {
  const world = new FlowWorld();
  world.serve("enrich", passesOn);
  world.serve("archive", () => ({ silent: true }));
  world.flow.setPipeline(
    through("transform", batches(100), {
      ...batches(100),
      queueRecords: 300,
    }),
  );
  const source = world.source();
  for (let n = 0; n < 20; n++) {
    source.push(orders(n * 100 + 1, n * 100 + 100));
    world.time.pass(20);
    const { stages } = world.flow.report("orders")!;
    assert(stages.get("archive")!.buffered <= 400);
  }
  assertEquals(world.sequencesOf("enrich").flat().length, 400);
  world.flow.close();
});

Deno.test("Flow ends batches by records, by bytes and by time", () => {
  const sizes = (bounds: object, pushes: readonly number[]): number[] => {
    const world = new FlowWorld();
    world.serve("archive", writesAll);
    world.flow.setPipeline(straight(bounds));
    const source = world.source();
    let sequence = 0;
    for (const count of pushes) {
      source.push(
        Array.from(
          { length: count },
          () => order(++sequence, { payload: new Uint8Array(1_000) }),
        ),
      );
      world.time.pass(2);
    }
    world.time.pass(1_000);
    world.flow.close();
    return world.callsOf("archive").map(({ records }) => records.length);
  };
  assertEquals(sizes(batches(10, 100), [4, 4, 4, 4]), [10, 6]);
  assertEquals(sizes(batches(0, 3), [4, 4, 4, 4]), [8, 8]);
  assertEquals(sizes(batches(0, 0), [4, 4]), [4, 4]);
  const bytes = { ...batches(0, 100) };
  bytes.batch!.maxBytes = 3_500;
  assertEquals(sizes(bytes, [2, 2, 3]), [3, 3, 1]);
});

Deno.test("Flow keeps unknown fields of records unchanged", () => {
  const world = new FlowWorld();
  const seen: SeenRecord[] = [];
  world.serve("archive", (records) => {
    seen.push(...records);
    return writesAll(records);
  });
  world.serve("enrich", passesOn);
  world.flow.setPipeline(through("transform"));
  const source = world.source();
  const key = Uint8Array.of(0, 255, 128);
  const metadata = { "ключ": "значение", empty: "", "a.b": "𝄞" };
  source.push([order(1, { key, metadata, payload: new Uint8Array(0) })]);
  assert(world.time.runUntil(() => source.acks.length === 1, 100));
  assertEquals([...seen[0]!.key], [...key]);
  assertEquals(seen[0]!.metadata, metadata);
  assertEquals(seen[0]!.payload.length, 0);
  world.flow.close();
});
