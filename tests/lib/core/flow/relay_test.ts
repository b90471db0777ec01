/**
 * Goal: records that one flow relays to another are acked when the other one has settled them, with the same result
 * as in a single flow. Method: two flows in memory and in virtual time. They exchange the bytes that would go over
 * the network.
 */
import { assert, assertEquals, assertThrows } from "@std/assert";
import { Code, ConveyorError } from "../../../../lib/base/errors.ts";
import type { Handover } from "../../../../lib/core/flow/admission/receiver.ts";
import { placedPipeline } from "../../../../lib/core/topology/placed_pipeline.ts";
import {
  handoverIn,
  receivedMessage,
} from "../../../../lib/router/handlers/source/data_plane_messages.ts";
import { RecordView } from "../../../../proto/record_view.ts";
import { WireWriter } from "../../../../proto/wire_writer.ts";
import { batches } from "../../../fixtures/flow/flow_pipelines.ts";
import { FlowWorld } from "../../../fixtures/flow/flow_world.ts";
import {
  edge,
  stage,
  validPipeline,
} from "../../../fixtures/flow/pipelines.ts";
import {
  failsWith,
  passesOn,
  type SeenRecord,
  type Service,
  writesAll,
} from "../../../fixtures/flow/world_services.ts";
import { orders } from "../../../fixtures/flow/world_source.ts";
import { Later } from "../../../fixtures/time/virtual_time.ts";

const pipeline = validPipeline({
  stages: [
    stage("orders", "source"),
    stage("split", "transform"),
    stage("archive", "sink"),
  ],
  edges: [edge("orders", "split"), edge("split", "archive")],
});

/** Splits each record into two with the same id. */
const splits: Service = (records) => ({
  results: records.map((record) => ({
    originalId: record.id,
    status: 4,
    outputRecords: [record, record],
  })),
});

/** Two pods. `here` has the source, and `there` has the relayed stage and all later ones. */
class Pods {
  readonly here: FlowWorld = new FlowWorld();
  readonly there: FlowWorld = new FlowWorld();
  handovers = 0;

  constructor(moved: string) {
    this.here.relays.set(moved, {
      id: "there",
      port: {
        sender: "here",
        call: (request, { timeoutMs, signal }) => {
          assertEquals(timeoutMs, undefined, "it may take its time");
          return this.#handOver(request, signal);
        },
      },
    });
    this.here.flow.setPipeline(
      placedPipeline(pipeline, ({ id }) => id === moved),
    );
  }

  run(isOver: () => boolean): boolean {
    for (let ms = 0; ms < 60_000; ms++) {
      if (isOver()) return true;
      this.here.time.pass(1);
      this.there.time.pass(1);
    }
    return false;
  }

  close(): void {
    this.here.flow.close();
    this.there.flow.close();
  }

  #handOver(request: Uint8Array, signal: AbortSignal): PromiseLike<Uint8Array> {
    const later = new Later<Uint8Array>();
    const cancel = () => later.reject(new ConveyorError(Code.Canceled, "cut"));
    signal.addEventListener("abort", () => this.here.time.after(0, cancel));
    this.handovers++;
    this.here.time.after(1, () => {
      try {
        this.there.flow.receive(
          handoverIn(request),
          (batch) => {
            if (batch === undefined) return;
            const answer = receivedMessage(batch);
            this.here.time.after(1, () => later.resolve(answer));
          },
        );
      } catch (error) {
        later.reject(error as ConveyorError);
      }
    });
    return later;
  }
}

/** The idempotency keys that a sink received, in order. */
function keysOf(records: readonly SeenRecord[]): string[] {
  return records.map(({ id }) => id.idempotencyKey.toHex());
}

Deno.test("Flow acks a relayed record when the other flow has settled it", () => {
  const pods = new Pods("split");
  const { here, there } = pods;
  there.flow.setPipeline(pipeline);
  there.serve("split", (...call) => ({ ...splits(...call), afterMs: 100 }));
  const source = here.source();
  source.push(orders(1, 100));
  assert(pods.run(() => there.callsOf("split").length === 1));
  const counts = ({ flow }: FlowWorld) => {
    const { processed, buffered } = flow.report("orders")!.stages.get("split")!;
    return [processed, buffered];
  };
  assertEquals([counts(here), counts(there)], [[0, 0], [0, 100]]);
  const untilMs = there.time.monotonicMs() + 1_000;
  pods.run(() => there.time.monotonicMs() > untilMs);
  assertEquals(source.acks, []);
  there.serve("archive", writesAll);
  there.flow.servicesChanged();
  assert(pods.run(() => source.acks.length === 100));
  assert(source.acks.every(({ outcome }) => outcome === "Accepted"));
  assertEquals([counts(here), counts(there)], [[0, 0], [100, 0]]);
  assertEquals(there.sequencesOf("archive").flat().length, 200);
  assertEquals(there.flow.inFlight.records, 0);
  assertEquals(there.flow.inFlight.bytes, 0);
  assertEquals(here.flow.inFlight.bytes, 0);
  // Only the flow with the source commits offsets.
  assertEquals(there.committed.size, 0);
  pods.run(() => here.committed.size > 0);
  assertEquals(here.committed.get("orders/0"), 100n);
  pods.close();
});

Deno.test("Flow answers a relayed batch once, when all its records are settled", () => {
  const pods = new Pods("archive");
  const { here, there } = pods;
  here.serve("split", passesOn);
  there.flow.setPipeline(validPipeline({
    stages: [
      stage("orders", "source"),
      stage("split", "transform"),
      stage("archive", "sink", batches(10)),
    ],
    edges: [edge("orders", "split"), edge("split", "archive")],
  }));
  there.serve(
    "archive",
    (records) => ({ ...writesAll(records), afterMs: 20 }),
  );
  const source = here.source();
  source.push(orders(1, 100));
  assert(pods.run(() => source.acks.length === 100));
  assertEquals(new Set(source.outcomes()), new Set(["Accepted"]));
  assertEquals(pods.handovers, 1);
  assertEquals(there.sequencesOf("archive").flat().length, 100);
  pods.close();
});

Deno.test("Flow gives outputs of one record the same idempotency keys at every sidecar", () => {
  const run = (world: FlowWorld, sinkWorld: FlowWorld, pass: () => void) => {
    world.serve("split", splits);
    sinkWorld.serve("archive", writesAll, { exactlyOnce: true });
    world.source().push(orders(1, 20));
    pass();
    return sinkWorld.callsOf("archive").flatMap(({ records }) =>
      keysOf(records)
    );
  };
  const alone = new FlowWorld();
  alone.flow.setPipeline(pipeline);
  const expected = run(alone, alone, () => alone.time.pass(1_000));
  alone.flow.close();
  const pods = new Pods("archive");
  pods.there.flow.setPipeline(pipeline);
  const keys = run(
    pods.here,
    pods.there,
    () => pods.run(() => pods.there.callsOf("archive").length > 0),
  );
  assertEquals(keys, expected);
  assertEquals(new Set(keys).size, 40);
  pods.close();
});

Deno.test("Flow repeats relayed records that were not accepted, without counting an attempt", () => {
  const pods = new Pods("split");
  const { here, there } = pods;
  there.serve("split", passesOn);
  there.serve("archive", writesAll);
  const source = here.source();
  source.push(orders(1, 10));
  assert(pods.run(() => pods.handovers > 6));
  assertEquals(source.acks, []);
  assertEquals(
    here.flow.report("orders")?.stages.get("split")?.trouble?.code,
    "NOT_FOUND",
  );
  there.flow.setPipeline(pipeline);
  assert(pods.run(() => source.acks.length === 10));
  assert(source.acks.every(({ outcome }) => outcome === "Accepted"));
  assertEquals(here.letters, []);
  pods.close();
});

Deno.test("Flow relays records again if the other flow rejects them", () => {
  const pods = new Pods("split");
  const { here, there } = pods;
  there.flow.setPipeline(pipeline);
  there.serve("split", passesOn);
  const source = here.source();
  source.push(orders(1, 10));
  assert(pods.run(() => there.callsOf("split").length === 1));
  void there.flow.removePipeline("orders");
  there.flow.giveUpPipeline("orders");
  there.flow.setPipeline(pipeline);
  there.serve("archive", writesAll);
  assert(pods.run(() => source.acks.length === 10));
  assert(source.acks.every(({ outcome }) => outcome === "Accepted"));
  assertEquals(pods.handovers, 2);
  pods.close();
});

Deno.test("Flow makes a dead letter of a relayed record that is refused, and repeats the others", () => {
  const here = new FlowWorld();
  here.flow.setPipeline(placedPipeline(pipeline, ({ id }) => id === "archive"));
  here.serve("split", passesOn);
  const statuses = [[1, 2, 3], [1]];
  here.relays.set("archive", {
    id: "there",
    port: {
      sender: "here",
      call: (request) => {
        const { bytes, start, end } = handoverIn(request);
        const { ids, count } = new RecordView().reset(bytes)
          .addBatch(start, end);
        const acks = statuses.shift()!;
        assertEquals(count, acks.length);
        const answer = new WireWriter();
        for (const [i, status] of acks.entries()) {
          answer.uint32(0x1a).fork().uint32(0x0a).fork();
          answer.uint32(0x0a).string(ids.sourceIds[i]!);
          answer.uint32(0x18).uint32(ids.sequenceLows[i]!).ldelim();
          answer.uint32(0x10).uint32(status).ldelim();
        }
        const later = new Later<Uint8Array>();
        here.time.after(1, () => later.resolve(answer.finish()));
        return later;
      },
    },
  });
  const source = here.source();
  source.push(orders(1, 3));
  here.time.pass(10_000);
  assertEquals(here.deadSequences, [2]);
  assertEquals(source.outcomes(), ["Accepted", "Accepted", "Accepted"]);
  assertEquals(here.flow.inFlight.records, 0);
  here.flow.close();
});

Deno.test("Flow restarts relayed records in both flows if an update removes a dead sink", () => {
  const pods = new Pods("split");
  const { here, there } = pods;
  there.flow.setPipeline(pipeline);
  there.serve("split", passesOn);
  there.serve("archive", failsWith(Code.Unavailable));
  const source = here.source();
  source.push(orders(1, 20));
  assert(pods.run(() => there.callsOf("archive").length > 3));
  const next = validPipeline({
    stages: [
      stage("orders", "source"),
      stage("split", "transform"),
      stage("vault", "sink"),
    ],
    edges: [edge("orders", "split"), edge("split", "vault")],
  });
  there.serve("vault", writesAll);
  there.flow.setPipeline(next);
  here.flow.setPipeline(placedPipeline(next, ({ id }) => id === "split"));
  source.push(orders(21, 30));
  assert(pods.run(() => source.acks.length === 30));
  assert(source.acks.every(({ outcome }) => outcome === "Accepted"));
  const written = there.sequencesOf("vault").flat();
  assertEquals(written, Array.from({ length: 30 }, (_, at) => at + 1));
  pods.close();
});

Deno.test("Flow.receive() refuses malformed records, and all records while it drains", () => {
  const { flow } = new FlowWorld();
  flow.setPipeline(pipeline);
  const handover: Handover = {
    pipelineId: "orders",
    stageId: "split",
    bytes: Uint8Array.of(0x12, 9, 1),
    start: 0,
    end: 3,
    lineages: undefined,
  };
  const refusal = (parts: Partial<Handover>): string => {
    const error = assertThrows(
      () => flow.receive({ ...handover, ...parts }, () => {}),
      ConveyorError,
    );
    return Code[error.code];
  };
  assertEquals(refusal({}), "InvalidArgument");
  assertEquals(
    refusal({ end: 0, lineages: Float64Array.of(1) }),
    "InvalidArgument",
  );
  assertEquals(refusal({ stageId: "none" }), "NotFound");
  void flow.drain();
  assertEquals(refusal({}), "Unavailable");
  flow.close();
});

Deno.test("Flow lets a relay finish at an update, although an earlier attempt was refused", () => {
  const pods = new Pods("split");
  const { here, there } = pods;
  const source = here.source();
  source.push(orders(1, 20));
  assert(pods.run(() => pods.handovers > 1));
  there.flow.setPipeline(pipeline);
  there.serve("split", passesOn);
  assert(pods.run(() => there.callsOf("split").length > 0));
  here.serve("split", passesOn);
  here.serve("archive", writesAll);
  here.flow.setPipeline(pipeline);
  there.serve("archive", writesAll);
  assert(pods.run(() => source.acks.length === 20));
  assertEquals(here.sequencesOf("archive"), []);
  assertEquals(there.sequencesOf("archive").flat().length, 20);
  pods.close();
});
