import { assert, assertEquals, assertRejects } from "@std/assert";
import { systemScheduler } from "../../../../lib/base/scheduler.ts";
import { PulledIdentity } from "../../../../lib/core/pull/pulled_identity.ts";
import { StageOutlet } from "../../../../lib/core/pull/stage_outlet.ts";
import { AckRequestView } from "../../../../proto/ack_request_view.ts";
import { codecOf } from "../../../../proto/codec.ts";
import type { Record, RecordBatch } from "../../../../proto/messages/common.ts";
import {
  type AckRequest,
  AckStatus,
  type PullRequest,
} from "../../../../proto/messages/source.ts";
import { schema } from "../../../../proto/schema.ts";
import { orders } from "../../../fixtures/flow/world_source.ts";
import { ManualTime } from "../../../fixtures/time/manual_time.ts";
import { writeRequestMessage } from "../../../fixtures/wire/record_messages.ts";

Deno.test("StageOutlet keeps no records of a cancelled call", async () => {
  const outlet = new StageOutlet(
    new PulledIdentity("line/out", 0, 1),
    systemScheduler,
  );
  const request = writeRequestMessage.encode({
    sinkId: "out",
    batch: { records: orders(1, 3) },
  });
  const stopping = new AbortController();
  const limits = { records: 3, timeoutMs: undefined, signal: stopping.signal };
  const call = outlet.call(request, limits);
  outlet.close();
  assertEquals(outlet.isOver, false);
  stopping.abort();
  await assertRejects(() => call);
  assert(outlet.isOver);
});

const pullRequest = codecOf<PullRequest>(
  schema.lookupType("conveyor.source.PullRequest"),
);
const ackRequest = codecOf<AckRequest>(
  schema.lookupType("conveyor.source.AckRequest"),
);
const recordBatch = codecOf<RecordBatch>(
  schema.lookupType("conveyor.common.RecordBatch"),
);

/** A request with the records 1 to `last`, each with its own idempotency key. */
function requestUpTo(last: number): Uint8Array {
  const records = orders(1, last).map((record, at) => ({
    ...record,
    id: { ...record["id"] as object, idempotencyKey: Uint8Array.of(at) },
  }));
  return writeRequestMessage.encode({ sinkId: "out", batch: { records } });
}

Deno.test("StageOutlet recognises records that return through another version of the pipeline", async () => {
  const outlet = new StageOutlet(
    new PulledIdentity("line/out", 0, 1),
    systemScheduler,
  );
  const leaving = new AbortController();
  const batches = outlet.pull(
    pullRequest.decode(pullRequest.encode({ sourceId: "line/out" })),
    leaving.signal,
  );
  const next = async () => {
    const { value } = await batches.next();
    return recordBatch.decode(value!).records;
  };
  const acks = (records: readonly Record[]) => {
    const status = AckStatus.Accepted;
    return new AckRequestView().reset(ackRequest.encode({
      sourceId: "line/out",
      recordAcks: records.map(({ id }) => ({ recordId: id, status })),
    })).addResponse();
  };
  const updating = new AbortController();
  const limits = { records: 3, timeoutMs: undefined };
  const before = outlet.call(requestUpTo(3), {
    ...limits,
    signal: updating.signal,
  });
  const sent = await next();
  assertEquals(outlet.acknowledge(acks(sent.slice(0, 1))), 1);
  updating.abort();
  await assertRejects(() => before);
  assertEquals(outlet.acknowledge(acks(sent.slice(1, 2))), 1);
  const after = outlet.call(requestUpTo(4), {
    ...limits,
    signal: leaving.signal,
  });
  const added = await next();
  assertEquals(added.length, 1);
  assertEquals(outlet.acknowledge(acks([...sent.slice(2), ...added])), 2);
  await after;
  leaving.abort();
  await batches.return();
});

Deno.test("StageOutlet sends no batch that is larger than its consumer accepts", async () => {
  const identity = new PulledIdentity("line/out", 0, 1);
  const outlet = new StageOutlet(identity, systemScheduler);
  const leaving = new AbortController(), { signal } = leaving;
  const limits = { records: 100, timeoutMs: undefined, signal };
  const call = outlet.call(requestUpTo(100), limits);
  const request = pullRequest.encode({ maxMessageBytes: 1_000n });
  let records = 0;
  for await (const batch of outlet.pull(pullRequest.decode(request), signal)) {
    assert(batch.length <= 1_000, `${batch.length} bytes`);
    records += recordBatch.decode(batch).records.length;
    if (records === 100) leaving.abort();
  }
  await assertRejects(() => call);
});

for (const isFull of [true, false]) {
  const outcome = isFull
    ? "states its wait after a small call that is full"
    : "states no wait for a trickle";
  Deno.test(`StageOutlet ${outcome}`, async () => {
    const identity = new PulledIdentity("line/out", 0, 1);
    const outlet = new StageOutlet(identity, systemScheduler);
    const leaving = new AbortController(), { signal } = leaving;
    const limits = { records: 1, timeoutMs: undefined, signal, isFull };
    const call = outlet.call(requestUpTo(1), limits);
    const request = pullRequest.encode({ acceptsAwaitedAcks: true });
    const batches = outlet.pull(pullRequest.decode(request), signal);
    await batches.next();
    const next = batches.next();
    leaving.abort();
    await assertRejects(() => call);
    const { value } = await next;
    assertEquals(
      value && recordBatch.decode(value).awaitedAcks,
      isFull ? 1 : undefined,
    );
    await batches.return();
  });
}

Deno.test("StageOutlet keeps no timer for the rejected records of a cancelled call", async () => {
  const time = new ManualTime();
  const outlet = new StageOutlet(new PulledIdentity("line/out", 0, 1), time);
  const stopping = new AbortController(), { signal } = stopping;
  const limits = { records: 1, timeoutMs: undefined, signal };
  const call = outlet.call(requestUpTo(1), limits);
  const batches = outlet.pull(
    pullRequest.decode(pullRequest.encode({})),
    signal,
  );
  const [record] = recordBatch.decode((await batches.next()).value!).records;
  const acks = ackRequest.encode({
    recordAcks: [{ recordId: record!.id, status: AckStatus.Rejected }],
  });
  outlet.acknowledge(new AckRequestView().reset(acks).addResponse());
  assertEquals(time.waiting, 1);
  stopping.abort();
  await assertRejects(() => call);
  assertEquals(time.waiting, 0);
  await batches.return();
});
