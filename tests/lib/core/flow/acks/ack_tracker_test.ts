import { assertEquals, assertThrows } from "@std/assert";
import { seededRandom } from "../../../../fixtures/seeded_random.ts";
import { AckTracker } from "../../../../../lib/core/flow/acks/ack_tracker.ts";
import {
  Budget,
  SourceAccount,
} from "../../../../../lib/core/flow/acks/budget.ts";
import {
  type InboundBatch,
  Outcome,
} from "../../../../../lib/core/flow/acks/inbound_batch.ts";
import {
  newRecord,
  PartitionWindow,
} from "../../../../../lib/core/flow/acks/partition_window.ts";
import { Rejection } from "../../../../../lib/core/flow/acks/rejection.ts";
import {
  inboundOf,
  recordsOf,
  viewOf,
} from "../../../../fixtures/flow/record_buffers.ts";
import { testSeeds } from "../../../../fixtures/test_seed.ts";

/** A tracker with one partition, and the acks that its senders got. */
class Setup {
  readonly account = new SourceAccount("orders");
  readonly buffer = new Budget({
    reserveRecords: 0,
    reserveBytes: 0,
    recordsMax: 1e6,
    bytesMax: 1e9,
    recordBytesMax: 1e9,
    sourceRecordsMax: 1e6,
    sourceBytesMax: 1e9,
  });
  readonly tracker = new AckTracker(this.buffer);
  readonly window = new PartitionWindow(
    this.account,
    0,
    this.tracker,
    undefined,
  );
  readonly acks: string[] = [];
  readonly closed: string[] = [];

  batch(batchId: string, ...sequences: readonly number[]): InboundBatch {
    const view = viewOf(recordsOf(...sequences));
    view.batchId = batchId;
    const batch = inboundOf(
      view,
      {
        closed: false,
        onAcked: ({ batchId, ids, fresh, freshCount, outcomes }) => {
          for (let n = 0; n < freshCount; n++) {
            const place = fresh[n]!;
            const name = Outcome[outcomes[place]!];
            this.acks.push(`${batchId}:${ids.sequence(place)} ${name}`);
          }
        },
      },
      () => this.closed.push(batchId),
    );
    this.tracker.batches.register(batch);
    return batch;
  }

  /** Adds a record or a copy, and returns its slot. */
  take(batch: InboundBatch, place: number, branches: number): number {
    const { ids } = batch;
    const { tracker, window } = this;
    this.buffer.addRecords(this.account, 1);
    const known = window.admit(
      ids.sequenceLows[place]!,
      ids.sequenceHighs[place]!,
      tracker.nextSlot,
    );
    if (known === newRecord) {
      return tracker.take(batch, place, window, branches);
    }
    tracker.join(known, batch, place);
    return known;
  }

  newAcks(): string[] {
    this.tracker.sendAcks();
    return this.acks.splice(0);
  }
}

Deno.test("AckTracker settles a record with its last branch", () => {
  const setup = new Setup();
  const batch = setup.batch("a", 1);
  const slot = setup.take(batch, 0, 1);
  setup.tracker.addBranches(slot, 2);
  setup.tracker.settle(slot);
  setup.tracker.settle(slot);
  assertEquals(setup.newAcks(), []);
  setup.tracker.settle(slot);
  assertEquals(setup.newAcks(), ["a:1 Accepted"]);
  assertEquals(setup.closed, ["a"]);
  assertEquals([setup.tracker.open, setup.buffer.records], [0, 0]);
  assertEquals(setup.window.offset, 1n);
  assertEquals(setup.tracker.raised, [setup.window]);
});

Deno.test("AckTracker sends acks for all copies of a record together", () => {
  const setup = new Setup();
  const slot = setup.take(setup.batch("a", 1), 0, 1);
  setup.take(setup.batch("b", 1), 0, 1);
  setup.take(setup.batch("c", 1), 0, 1);
  assertEquals(setup.buffer.records, 3);
  setup.tracker.settle(slot);
  assertEquals(setup.newAcks().sort(), [
    "a:1 Accepted",
    "b:1 Accepted",
    "c:1 Accepted",
  ]);
  assertEquals([setup.tracker.settled, setup.buffer.records], [1, 0]);
});

Deno.test("AckTracker rejects a record if one of its branches was abandoned", () => {
  const setup = new Setup();
  const slot = setup.take(setup.batch("a", 1), 0, 2);
  setup.tracker.abandon(slot);
  setup.tracker.settle(slot);
  assertEquals(setup.newAcks(), ["a:1 Rejected"]);
  assertEquals(setup.window.offset, undefined);
  assertEquals(setup.tracker.settled, 0);
});

Deno.test("AckTracker.answer() sets outcomes without a slot", () => {
  const setup = new Setup();
  const batch = setup.batch("a", 1, 2);
  setup.tracker.answer(batch, 1, Outcome.Duplicate);
  assertEquals(setup.newAcks(), ["a:2 Duplicate"]);
  assertEquals(setup.closed, []);
  setup.tracker.answer(batch, 0, Outcome.Rejected, Rejection.NoCredit);
  assertEquals(setup.newAcks(), ["a:1 Rejected"]);
  assertEquals(setup.closed, ["a"]);
});

Deno.test("AckTracker throws if a record is settled twice", () => {
  const setup = new Setup();
  const slot = setup.take(setup.batch("a", 1), 0, 1);
  setup.tracker.settle(slot);
  assertThrows(() => setup.tracker.settle(slot), Error, "settled twice");
});

Deno.test("AckTracker sends one ack for each record, and is empty afterwards, for any order of events", () => {
  const seed = Math.floor(performance.now() * 1_000) % 2 ** 31;
  const random = seededRandom(seed);
  const setup = new Setup();
  const owed = new Map<number, number>();
  let sequence = 0;
  let sent = 0;
  const acks: string[] = [];
  for (let step = 0; step < 4_000; step++) {
    if (random() < 0.4) {
      const sequences = Array.from(
        { length: 1 + Math.floor(random() * 5) },
        () => random() < 0.8 ? ++sequence : Math.max(1, sequence - 3),
      );
      const batch = setup.batch(`${step}`, ...sequences);
      for (const [place, number] of sequences.entries()) {
        sent++;
        const known = setup.window.offset ?? 0n;
        if (BigInt(number) <= known) {
          setup.tracker.answer(batch, place, Outcome.Duplicate);
          continue;
        }
        const before = setup.tracker.nextSlot;
        setup.buffer.addRecords(setup.account, 1);
        const found = setup.window.admit(number, 0, before);
        if (found === newRecord) {
          setup.tracker.take(batch, place, setup.window, 1);
          owed.set(before, 1);
        } else if (found > 0) setup.tracker.join(found, batch, place);
        else {
          setup.buffer.removeRecords(setup.account, 1);
          setup.tracker.answer(batch, place, Outcome.Duplicate);
        }
      }
    } else if (owed.size > 0) {
      const slots = [...owed.keys()];
      const slot = slots[Math.floor(random() * slots.length)]!;
      if (random() < 0.3) {
        setup.tracker.addBranches(slot, 1);
        owed.set(slot, owed.get(slot)! + 1);
      } else {
        setup.tracker.settle(slot);
        const left = owed.get(slot)! - 1;
        if (left === 0) owed.delete(slot);
        else owed.set(slot, left);
      }
    }
    acks.push(...setup.newAcks());
  }
  for (const [slot, branches] of owed) {
    for (let n = 0; n < branches; n++) setup.tracker.settle(slot);
  }
  acks.push(...setup.newAcks());
  assertEquals(acks.length, sent, `SEED ${seed}`);
  assertEquals(
    [setup.tracker.open, setup.buffer.records, [...setup.window.inFlight()]],
    [0, 0, []],
    `SEED ${seed}`,
  );
  assertEquals(setup.window.offset, BigInt(sequence), `SEED ${seed}`);
});

Deno.test("AckTracker.settleAll() does the same as settle() for each slot", () => {
  const outcomeOf = (seed: number, isTogether: boolean): readonly unknown[] => {
    const random = seededRandom(seed);
    const setup = new Setup();
    const { tracker, window, account } = setup;
    const branches: number[] = [];
    for (const first of [10, 20, 30]) {
      const batch = setup.batch(
        `${first}`,
        ...[0, 1, 2, 3, 4].map((n) => first + n),
      );
      for (let place = 0; place < batch.count; place++) {
        const count = random() < 0.2 ? 2 : 1;
        branches.push(...Array(count).fill(setup.take(batch, place, count)));
      }
    }
    setup.take(setup.batch("copy", 21), 0, 1);
    const takeSome = (count: number): number[] =>
      branches.splice(random() * branches.length, count);
    if (random() < 0.5) tracker.abandon(takeSome(1)[0]!);
    const steps: unknown[] = [];
    while (branches.length > 0) {
      const slots = takeSome(7);
      if (isTogether) tracker.settleAll(Uint32Array.from(slots));
      else for (const slot of slots) tracker.settle(slot);
      steps.push(setup.newAcks(), window.offset, window.hold, account.records);
      steps.push(tracker.settled, tracker.open, tracker.raised.length);
    }
    return steps;
  };
  for (const seed of testSeeds(200)) {
    assertEquals(outcomeOf(seed, true), outcomeOf(seed, false), `seed ${seed}`);
  }
});
