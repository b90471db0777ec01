import { assert, assertEquals } from "@std/assert";
import { Code, ConveyorError } from "../../../../lib/base/errors.ts";
import {
  type InboundBatch,
  Outcome,
} from "../../../../lib/core/flow/acks/inbound_batch.ts";
import { Rejection } from "../../../../lib/core/flow/acks/rejection.ts";
import { PullAcks } from "../../../../lib/core/pull/pull_acks.ts";
import { codecOf } from "../../../../proto/codec.ts";
import {
  type AckRequest,
  AckStatus,
} from "../../../../proto/messages/source.ts";
import { schema } from "../../../../proto/schema.ts";
import { inboundOf, viewOf } from "../../../fixtures/flow/record_buffers.ts";
import { VirtualTime } from "../../../fixtures/time/virtual_time.ts";

const codec = codecOf<AckRequest>(
  schema.lookupType("conveyor.source.AckRequest"),
);

/** A source that answers acks when the test says so. */
class SlowSource {
  readonly time = new VirtualTime();
  readonly failures: ConveyorError[] = [];
  readonly acks: PullAcks;
  #calls: {
    readonly request: Uint8Array;
    readonly end: PromiseWithResolvers<void>;
  }[] = [];

  constructor() {
    this.acks = new PullAcks({
      sourceId: "numbers-1",
      consumerId: "router",
      scheduler: this.time,
      changed: (failure) => failure && this.failures.push(failure),
      send: (request) => {
        const end = Promise.withResolvers<void>();
        this.#calls.push({ request, end });
        return end.promise;
      },
    });
  }

  get calls(): number {
    return this.#calls.length;
  }

  /** Answers the oldest call, and returns its request. */
  async answer(error?: Error): Promise<AckRequest> {
    await Promise.resolve();
    const { request, end } = this.#calls.shift()!;
    if (error) end.reject(error);
    else end.resolve();
    // Everything that follows immediately has happened after this.
    await new Promise((resolve) => setTimeout(resolve, 0));
    return codec.decode(request);
  }
}

function settled(...sequences: readonly number[]): InboundBatch {
  const view = viewOf(
    sequences.map((sequenceNumber) => ({
      id: { sourceId: "numbers-1", sequenceNumber },
    })),
  );
  const intake = inboundOf(view);
  sequences.forEach((_, place) =>
    intake.answer(place, Outcome.Accepted, Rejection.None)
  );
  return intake;
}

function sequencesIn({ recordAcks }: AckRequest): bigint[] {
  return recordAcks.map(({ recordId }) => recordId!.sequenceNumber);
}

Deno.test("PullAcks.add() sends the acks of one turn together, and combines those that arrive meanwhile", async () => {
  const source = new SlowSource();
  source.acks.add(settled(1));
  source.acks.add(settled(2));
  await Promise.resolve();
  source.acks.add(settled(3));
  source.acks.add(settled(4, 5));
  assertEquals([source.calls, source.acks.waiting], [1, 5]);
  const first = await source.answer();
  assertEquals([first.sourceId, first.consumerId], ["numbers-1", "router"]);
  assertEquals(
    first.recordAcks.map(({ status }) => status),
    [AckStatus.Accepted, AckStatus.Accepted],
  );
  assertEquals(sequencesIn(first), [1n, 2n]);
  assertEquals([source.calls, source.acks.waiting], [1, 3]);
  assertEquals(sequencesIn(await source.answer()), [3n, 4n, 5n]);
  assertEquals([source.calls, source.acks.waiting], [0, 0]);
});

Deno.test("PullAcks repeats acks if the source is temporarily unavailable", async () => {
  const source = new SlowSource();
  const away = new ConveyorError(Code.Unavailable, "away");
  source.acks.add(settled(1));
  await source.answer(away);
  assertEquals(source.calls, 0);
  source.time.pass(10_000);
  await new Promise((resolve) => setTimeout(resolve, 0));
  assertEquals(sequencesIn(await source.answer()), [1n]);
  assertEquals([source.acks.waiting, source.failures.length], [0, 0]);
});

Deno.test("PullAcks reports acks that fail permanently", async () => {
  const source = new SlowSource();
  source.acks.add(settled(1));
  await source.answer(new ConveyorError(Code.InvalidArgument, "no"));
  assertEquals(source.failures.map(({ code }) => code), [Code.InvalidArgument]);
});

Deno.test("PullAcks sends nothing more to a source without acks", async () => {
  const source = new SlowSource();
  source.acks.add(settled(1));
  await Promise.resolve();
  source.acks.add(settled(2));
  await source.answer(new ConveyorError(Code.Unimplemented, "none"));
  source.acks.add(settled(3));
  assertEquals([source.calls, source.acks.waiting], [0, 0]);
  assert(source.failures.length === 0);
});

Deno.test("PullAcks reports acks that find no route to a source with acks", async () => {
  const source = new SlowSource();
  source.acks.add(settled(1));
  await source.answer();
  source.acks.add(settled(2));
  await source.answer(new ConveyorError(Code.Unimplemented, "no route"));
  assertEquals(source.failures.map(({ code }) => code), [Code.Unimplemented]);
});

Deno.test("PullAcks.close() stops sending", async () => {
  const source = new SlowSource();
  source.acks.add(settled(1));
  await Promise.resolve();
  source.acks.add(settled(2));
  source.acks.close();
  await source.answer();
  assertEquals(source.calls, 0);
});
