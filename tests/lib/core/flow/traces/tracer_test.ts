import { assert, assertEquals } from "@std/assert";
import { Code } from "../../../../../lib/base/errors.ts";
import {
  recordSpansMax,
  type Span,
} from "../../../../../lib/core/flow/traces/tracer.ts";
import { FlowWorld } from "../../../../fixtures/flow/flow_world.ts";
import {
  edge,
  stage,
  validPipeline,
} from "../../../../fixtures/flow/pipelines.ts";
import {
  failsWith,
  passesOn,
  type Service,
  writesAll,
} from "../../../../fixtures/flow/world_services.ts";
import { order } from "../../../../fixtures/flow/world_source.ts";

const traceId = "ab".repeat(16);
const metadata = {
  traceparent: `00-${traceId}-${"12".repeat(8)}-01`,
  tracestate: "shop=1",
};

/** Pushes three records. Only the second has a trace context. */
function traced(enrich: Service, archive: Service) {
  const spans: Span[] = [];
  const world = new FlowWorld({}, 1, {
    sampling: { followsParent: true, ratio: 0 },
    add: (span) => spans.push(span),
  });
  world.serve("enrich", enrich);
  world.serve("archive", archive);
  world.flow.setPipeline(validPipeline({
    stages: [
      stage("orders", "source"),
      stage("enrich", "transform"),
      stage("archive", "sink"),
    ],
    edges: [edge("orders", "enrich"), edge("enrich", "archive")],
  }));
  const source = world.source();
  source.push([order(1), order(2, { metadata }), order(3)]);
  world.time.pass(10_000);
  return { world, source, spans };
}

function summaryOf({ name, attributes, failure }: Span): string {
  return `${name}: ${attributes["conveyor.outcome"]} ${failure?.code ?? ""}`
    .trim();
}

Deno.test("Tracer makes a span for a record and for each of its calls, and leaves the record unchanged", () => {
  let calls = 0;
  const { world, source, spans } = traced(
    passesOn,
    (records) => calls++ ? writesAll(records) : { error: Code.Unavailable },
  );
  // A duplicate has no spans, and neither has the next record in the same slot.
  source.push([order(2, { metadata }), order(4), order(5), order(6)]);
  world.time.pass(1_000);
  assertEquals(spans.map(summaryOf), [
    "transform enrich: done",
    "sink archive: failed UNAVAILABLE",
    "sink archive: done",
    "route orders: settled",
  ]);
  const root = spans.pop()!;
  assertEquals(root.parentId, "12".repeat(8));
  for (const span of spans) {
    assertEquals(
      [span.traceId, span.parentId, span.traceState],
      [traceId, root.spanId, "shop=1"],
    );
    assert(
      root.startMs <= span.startMs && span.startMs < span.endMs &&
        span.endMs <= root.endMs,
    );
  }
  assertEquals(world.callsOf("archive")[1]!.records[1]!.metadata, metadata);
});

Deno.test("Tracer follows the outputs of a split record that have no metadata", () => {
  const { spans } = traced((records) => ({
    results: records.map(({ id }) => ({
      originalId: id,
      status: 1,
      outputRecords: [{ id }, { id }],
    })),
  }), writesAll);
  assertEquals(spans.map(summaryOf), [
    "transform enrich: done",
    "sink archive: done",
    "sink archive: done",
    "route orders: settled",
  ]);
});

Deno.test("Tracer reports filtered records and dead letters", () => {
  const filtered = traced(
    (records) => ({
      results: records.map(({ id }) => ({ originalId: id, status: 2 })),
    }),
    writesAll,
  );
  assertEquals(filtered.spans.map(summaryOf), [
    "transform enrich: filtered",
    "route orders: settled",
  ]);
  const refused = traced(passesOn, (records) => ({
    results: records.map(({ id }) => ({
      recordId: id,
      success: Number(id.sequenceNumber) !== 2,
    })),
  }));
  assertEquals(refused.spans.slice(1).map(summaryOf), [
    "sink archive: failed INVALID_ARGUMENT",
    "route orders: dead_letter INVALID_ARGUMENT",
  ]);
});

Deno.test("Tracer limits the spans of a record, and ends its span when the flow closes", () => {
  const { world, spans } = traced(
    passesOn,
    () => ({ error: Code.Unavailable, noAnswer: "unsent" }),
  );
  const sent = () => world.sequencesOf("archive").flat().filter((n) => n === 2);
  for (let hours = 0; hours < 9 && sent().length <= recordSpansMax; hours++) {
    world.time.pass(3_600_000);
  }
  const [place] = world.flow.find({
    sourceId: "orders",
    partition: 0,
    sequenceNumber: 2n,
  });
  assertEquals(place?.traceId, traceId);
  world.flow.close();
  assertEquals(spans.slice(recordSpansMax).map(summaryOf), [
    "route orders: unsettled UNAVAILABLE",
  ]);
});

Deno.test("Tracer ends the span of a record whose pipeline is given up", () => {
  const { world, spans } = traced(passesOn, failsWith(Code.Unavailable));
  world.flow.giveUpPipeline(world.flow.pipelineIds[0]!);
  assertEquals(summaryOf(spans.at(-1)!), "route orders: rejected ABORTED");
});
