import { assertEquals } from "@std/assert";
import {
  PullQueue,
  type Renumbering,
} from "../../../../lib/core/pull/pull_queue.ts";
import { RecordJoin } from "../../../../proto/record_join.ts";
import { RecordRewriter } from "../../../../lib/core/records/record_rewriter.ts";
import { RecordView } from "../../../../proto/record_view.ts";
import { recordsOf, viewOf } from "../../../fixtures/flow/record_buffers.ts";

const all = { recordsMax: 1_000, bytesMax: 1_000_000 };

/** The sequence numbers that a consumer gets. */
function taken(queue: PullQueue, consumer: number, bounds = all): number[] {
  const join = new RecordJoin();
  const count = queue.take(consumer, bounds, join);
  const { ids } = new RecordView().reset(join.batch("b")).addBatch();
  assertEquals(ids.count, count);
  return [...ids.sequenceLows.subarray(0, count)];
}

/** A queue with these batches, and a list of the settled ones. */
function queueOf(...batches: readonly (readonly number[])[]) {
  const queue = new PullQueue();
  const settled: number[] = [];
  const added = batches.map((records, at) =>
    queue.add(viewOf(recordsOf(...records)), () => settled.push(at))
  );
  return { queue, settled, added };
}

Deno.test("PullQueue.take() gives each record to one consumer, the oldest first", () => {
  const { queue } = queueOf([1, 2, 3], [4, 5]);
  assertEquals(taken(queue, 1, { ...all, recordsMax: 2 }), [1, 2]);
  assertEquals(taken(queue, 2), [3, 4, 5]);
  assertEquals(taken(queue, 1), []);
  assertEquals([queue.heldBy(1), queue.heldBy(2), queue.waiting], [2, 3, 0]);
});

Deno.test("PullQueue.take() limits the bytes, but returns at least one record", () => {
  const { queue } = queueOf([1, 2, 3]);
  assertEquals(taken(queue, 1, { ...all, bytesMax: 1 }), [1]);
  assertEquals(taken(queue, 1, { ...all, bytesMax: 50 }).length, 2);
});

Deno.test("PullQueue.settle() reports a batch when all its records are settled, in any order", () => {
  const { queue, settled } = queueOf([1, 2], [3]);
  taken(queue, 1);
  assertEquals([2, 1, 0].map((n) => queue.settle(n)), [true, true, true]);
  assertEquals(settled, [1, 0]);
  assertEquals([queue.open, queue.heldBy(1)], [0, 0]);
  assertEquals(queue.settle(0), false);
});

Deno.test("PullQueue.settle() ignores records that were not sent or are settled already", () => {
  const { queue, settled } = queueOf([1, 2]);
  assertEquals(taken(queue, 1, { ...all, recordsMax: 1 }), [1]);
  assertEquals([0, 0, 1, 2, -1].map((n) => queue.settle(n)), [
    true,
    false,
    false,
    false,
    false,
  ]);
  assertEquals(settled, []);
});

Deno.test("PullQueue.leave() sends the records of a consumer to the next one", () => {
  const { queue, settled } = queueOf([1, 2, 3]);
  taken(queue, 1);
  queue.settle(0);
  queue.leave(1);
  assertEquals([queue.heldBy(1), queue.waiting], [0, 2]);
  // A late ack still counts.
  assertEquals(queue.settle(1), true);
  assertEquals(queue.waiting, 1);
  assertEquals(taken(queue, 2), [3]);
  queue.settle(2);
  assertEquals(settled, [0]);
});

Deno.test("PullQueue.reject() keeps a record until the next attempt", () => {
  const { queue } = queueOf([1, 2]);
  taken(queue, 1);
  assertEquals([queue.reject(0), queue.reject(0)], [true, false]);
  assertEquals([queue.heldBy(1), taken(queue, 2)], [1, []]);
  queue.sendAgain();
  assertEquals(taken(queue, 2), [1]);
});

Deno.test("PullQueue.remove() removes a batch, and its numbers are not reused", () => {
  const { queue, added, settled } = queueOf([1, 2]);
  taken(queue, 1);
  queue.remove(added[0]!);
  assertEquals([queue.open, queue.heldBy(1), queue.next], [0, 0, 2]);
  assertEquals(queue.settle(0), false);
  queue.add(viewOf(recordsOf(3)), () => {});
  assertEquals([taken(queue, 1), queue.settle(2)], [[3], true]);
  assertEquals(settled, []);
});

Deno.test("PullQueue.take() gives a record a new number if the consumer has seen higher ones", () => {
  const { queue, settled, added } = queueOf([1, 2, 3], [4]);
  const highest: number[] = [];
  const renumbering: Renumbering = {
    hasPassed: (consumer, number) => consumer === 2 && number < 2,
    renumbered: (records, i) => {
      const renamed = new RecordRewriter();
      renamed.add(records, i, new Uint8Array(0));
      return renamed;
    },
    sent: (_, number) => highest.push(number),
  };
  const take = (consumer: number, recordsMax: number): number => {
    const bounds = { ...all, recordsMax };
    return queue.take(consumer, bounds, new RecordJoin(), renumbering);
  };
  assertEquals([take(1, 2), take(2, 1)], [2, 1]);
  queue.leave(1);
  assertEquals([take(2, 9), highest, queue.next], [3, [1, 2, 5], 6]);
  // The old numbers are no longer valid.
  assertEquals([0, 4, 5, 2].map((n) => queue.settle(n)), [
    false,
    true,
    true,
    true,
  ]);
  assertEquals(settled, [0]);
  assertEquals(queue.heldBy(2), 1);
  assertEquals(queue.remove(added[1]!).get(0)?.number, 3);
});

Deno.test("PullQueue.remove() also removes records with a new number", () => {
  const { queue, added } = queueOf([1, 2]);
  taken(queue, 1);
  queue.leave(1);
  queue.take(2, { ...all, recordsMax: 1 }, new RecordJoin(), {
    hasPassed: () => true,
    renumbered: (records, i) => {
      const renamed = new RecordRewriter();
      renamed.add(records, i, new Uint8Array(0));
      return renamed;
    },
    sent: () => {},
  });
  const sent = [...queue.remove(added[0]!).values()];
  assertEquals(sent.map(({ number, place }) => [number, place]), [
    [2, "held"],
    [1, "free"],
  ]);
  assertEquals([queue.open, queue.waiting, queue.heldBy(2)], [0, 0, 0]);
});
