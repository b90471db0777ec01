/** Goal: no batch waits for records that cannot come. Method: a flow in virtual time, with lingers of a minute. */
import { assertEquals } from "@std/assert";
import type { FlowOptions } from "../../../../lib/core/flow/flow_options.ts";
import {
  type Stage,
  UnavailablePolicy,
} from "../../../../proto/messages/router.ts";
import { batchCodec } from "../../../../proto/shared_codecs.ts";
import {
  batches,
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
import { passesOn, writesAll } from "../../../fixtures/flow/world_services.ts";
import {
  order,
  orders,
  WorldSource,
} from "../../../fixtures/flow/world_source.ts";
import { recordBatchMessage } from "../../../fixtures/wire/record_messages.ts";

const lingers = batches(1_000, 60_000);
const window = { creditWindowRecords: 100 };
const pulled = { sourceId: "orders", batchRecords: 10 };
const large = { payload: new Uint8Array(1_000) };

class Lake extends FlowWorld {
  constructor(options: FlowOptions = {}, pipeline = straight(lingers)) {
    super(options);
    this.serve("archive", writesAll);
    this.serve("enrich", passesOn);
    this.serve("slow", (records) => ({ ...writesAll(records), afterMs: 50 }));
    this.flow.setPipeline(pipeline);
  }

  /** The sizes of the batches so far. The default time ends before any periodic work. */
  sizesAfter(ms = 50): number[] {
    this.time.pass(ms);
    return this.callsOf("archive").map(({ records }) => records.length);
  }

  /** Sends batches of ten as fast as `maySend` and the session allow. */
  feed(
    source: WorldSource,
    total: number,
    maySend = (_sent: number) => true,
    more = {},
    ms = 500,
  ): void {
    for (let sent = 0; sent < total && ms-- > 0; this.time.pass(1)) {
      if (!maySend(sent) || !source.session.mayRead) continue;
      source.push(orders(sent + 1, sent += 10, more));
    }
  }

  /** The same for a push stream, within its credit. */
  stream(total: number, more = {}, ms?: number): WorldSource {
    const source = this.source();
    this.feed(source, total, (sent) => sent + 10 <= source.credits, more, ms);
    return source;
  }

  [Symbol.dispose](): void {
    void this.flow.close();
  }
}

/** Ways such as "orders slow". The stages of `settings` are the sinks, except "enrich". */
function pipelineOf(
  id: string,
  settings: Record<string, Partial<Stage>>,
  ...ways: string[]
) {
  const pairs = ways.map((way) => way.split(" "));
  const kindOf = (name: string) =>
    name === "enrich" ? "transform" : name in settings ? "sink" : "source";
  return validPipeline({
    id,
    stages: [...new Set(pairs.flat())].map((name) =>
      stage(name, kindOf(name), settings[name])
    ),
    edges: pairs.map(([from, to]) => edge(from!, to!)),
  });
}

const backlogs: Record<string, [FlowOptions, (lake: Lake) => unknown]> = {
  "a stream has used its credit": [window, (lake) => lake.stream(250)],
  "a source has its most records": [
    { sourceRecordsMax: 100 },
    (lake) => lake.stream(250),
  ],
  "a source has its most bytes": [
    { sourceBytesMax: 112_000 },
    (lake) => lake.stream(250, large),
  ],
  "a source has half of the router": [
    { bufferRecordsMax: 200 },
    (lake) => lake.feed(lake.source(pulled), 250),
  ],
  "unary pushes wait": [
    window,
    (lake) => lake.feed(new WorldSource(lake.flow, { isUnary: true }), 250),
  ],
  "a pulled service keeps its limit": [{}, (lake) => {
    const source = lake.source({ ...pulled, inFlightMax: 100 });
    lake.feed(source, 250, () => source.session.inFlight < 100);
  }],
  "a connector has its most bytes": [{}, (lake) => {
    const window = { records: 1_000, bytes: 100_000 };
    lake.feed(lake.source({ ...pulled, window }), 250, undefined, large);
  }],
};

for (const [what, [options, send]] of Object.entries(backlogs)) {
  Deno.test(`a linger ends when ${what}, and the rest has its whole linger`, () => {
    using lake = new Lake(options);
    send(lake);
    assertEquals(lake.sizesAfter(), [100, 100]);
    assertEquals(lake.sizesAfter(59_000), [100, 100]);
    assertEquals(lake.sizesAfter(1_000), [100, 100, 50]);
  });
}

Deno.test("a linger ends when the credit of a stream is less than its batch", () => {
  using lake = new Lake({ creditWindowRecords: 105 });
  lake.stream(150);
  assertEquals(lake.sizesAfter(), [100]);
});

Deno.test("a linger ends when a stream is told to pause", () => {
  using lake = new Lake({ sourceRecordsMax: 100 });
  const source = lake.source();
  for (let n = 1; n <= 95; n++) source.push([order(n)]);
  assertEquals(lake.sizesAfter(), [95]);
});

Deno.test("a linger ends when other partitions have filled a shared window", () => {
  using lake = new Lake();
  const window = { records: 100, bytes: Infinity };
  for (const partition of [0, 1, 2]) {
    lake.feed(lake.source({ ...pulled, window }), 50, undefined, { partition });
  }
  assertEquals(lake.sizesAfter(), [100]);
});

Deno.test("a linger ends when its records leave another source no room in the router", () => {
  using lake = new Lake({ bufferBytesMax: 100_000 });
  lake.flow.setPipeline(pipelineOf("b", { slow: {} }, "clicks slow"));
  lake.stream(30, large);
  assertEquals(lake.sizesAfter(), []);
  lake.source().push(orders(1, 80, { ...large, sourceId: "clicks" }));
  assertEquals(lake.sizesAfter(200), [30]);
  assertEquals(lake.sequencesOf("slow").flat().length, 80);
});

Deno.test("a linger ends when a source says that it waits, unless an ack has crossed its message", () => {
  using lake = new Lake();
  const { session } = lake.stream(30);
  session.accept(batchCodec.encode({ awaitedAcks: 40 }));
  assertEquals(lake.sizesAfter(), []);
  session.accept(batchCodec.encode({ awaitedAcks: 30 }));
  assertEquals(lake.sizesAfter(), [30]);
});

Deno.test("a linger ends when a producer has connected again, and waits for its copies", () => {
  using lake = new Lake();
  lake.stream(30).session.close();
  lake.stream(30).session.awaitsAcks(30);
  assertEquals(lake.sizesAfter(), [30]);
});

Deno.test("a trickle has its whole linger, also while its credit expires or its source is held", () => {
  using lake = new Lake({ ...window, creditTtlMs: 1_500 });
  const source = lake.stream(10);
  assertEquals(lake.sizesAfter(30_000), []);
  const release = lake.flow.holdSources();
  source.push(orders(11, 20));
  assertEquals([source.session.mayRead, lake.sizesAfter(29_000)], [false, []]);
  release();
  assertEquals(lake.sizesAfter(1_000), [20]);
});

const sinks = { archive: lingers, slow: batches(10, 0) };
const neighbours = {
  branch: [pipelineOf("orders", sinks, "orders archive", "orders slow")],
  pipeline: [pipelineOf("b", sinks, "orders slow")],
};

for (const [kind, [pipeline]] of Object.entries(neighbours)) {
  Deno.test(`a slow ${kind} with the same source makes no batch smaller`, () => {
    using lake = new Lake(window);
    lake.flow.setPipeline(pipeline!);
    lake.stream(300, {}, 2_000);
    assertEquals(lake.sizesAfter(600), [100, 100, 100]);
  });
}

Deno.test("a source that is stuck at another stage neither ends a linger nor prolongs it", () => {
  const ways = ["orders archive", "clicks archive", "clicks down"];
  using lake = new Lake(
    window,
    pipelineOf("p", { ...sinks, down: {} }, ...ways),
  );
  lake.stream(100, { sourceId: "clicks" });
  assertEquals(lake.sizesAfter(), []);
  lake.stream(200);
  assertEquals(lake.sizesAfter(), [200, 100]);
});

Deno.test("a backlog leaves the trickle of another source its linger", () => {
  const both = { archive: lingers, slow: lingers };
  using lake = new Lake(
    window,
    pipelineOf("p", both, "orders archive", "clicks slow"),
  );
  lake.stream(10, { sourceId: "clicks" });
  lake.stream(200);
  assertEquals([lake.sizesAfter(), lake.callsOf("slow")], [[100, 100], []]);
});

Deno.test("the lingers of two pipelines with one source both end", () => {
  using lake = new Lake(window);
  lake.flow.setPipeline(
    pipelineOf("b", { archive: lingers }, "orders archive"),
  );
  lake.stream(200);
  assertEquals(lake.sizesAfter(), [100, 100, 100, 100]);
});

Deno.test("the second of two lingering stages waits for the records of the first", () => {
  using lake = new Lake(
    window,
    through("transform", batches(70, 60_000), lingers),
  );
  lake.stream(200);
  assertEquals(lake.sizesAfter(), [100, 100]);
});

Deno.test("the linger of each lane ends", () => {
  using lake = new Lake(window, straight({ ...lingers, parallelism: 4 }));
  const source = lake.source();
  for (let n = 1; n <= 100; n++) {
    source.push([order(n, { key: Uint8Array.of(n) })]);
  }
  assertEquals([lake.sizesAfter().length, source.acks.length], [4, 100]);
});

Deno.test("a source gets its acks at once if its records need no call after their linger", () => {
  const drops = { onUnavailable: UnavailablePolicy.Drop, ...retries(1, 1) };
  const down = { ...lingers, ...drops };
  using lake = new Lake({}, pipelineOf("p", { down }, "orders down"));
  const source = lake.stream(30);
  source.session.awaitsAcks(30);
  // The stage gives its service up. It then drops records without a call, whose end would send the acks.
  lake.time.runUntil(() => source.acks.length === 30, 30_000);
  source.push(orders(31, 60));
  lake.time.pass(1);
  assertEquals(source.acks.length, 30);
  source.session.awaitsAcks(30);
  lake.time.pass(1);
  assertEquals([lake.flow.counters.dropped, source.acks.length], [60, 60]);
});

Deno.test("a linger ends when its queue has no room for the batch of an earlier stage", () => {
  const sink = { ...batches(100, 60_000), queueRecords: 100 };
  using lake = new Lake({}, through("transform", batches(30, 0), sink));
  lake.source().push(orders(1, 210));
  assertEquals(lake.sizesAfter(), [90, 90]);
});

Deno.test("a batch that a sidecar relays does not linger a second time", () => {
  using lake = new Lake();
  const bytes = recordBatchMessage.encode({ records: orders(1, 10) });
  const to = { pipelineId: "orders", stageId: "archive", lineages: undefined };
  lake.flow.receive({ ...to, bytes, start: 0, end: bytes.length }, () => {});
  assertEquals(lake.sizesAfter(), [10]);
});
