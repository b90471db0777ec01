import { assertEquals } from "@std/assert";
import {
  firstPositions,
  LaneBatch,
} from "../../../../../lib/records/flow/calls/lane_batch.ts";
import { CallQueue } from "../../../../../lib/records/flow/stages/call_queue.ts";
import {
  type FailedCall,
  Inquiry,
} from "../../../../../lib/records/flow/stages/inquiry.ts";
import { bufferOf } from "../../../../fixtures/flow/record_buffers.ts";

const encoder = new TextEncoder();

/** An inquiry about the first of several records, which has no attempts left. Each record has one of these keys. */
class Scene {
  readonly batch: LaneBatch = new LaneBatch();
  readonly calls: CallQueue = new CallQueue();
  readonly inquiry: Inquiry = new Inquiry(this.batch, this.calls, () => false);
  #nowMs = 0;

  constructor(...keys: readonly string[]) {
    const records = keys.map((key, i) => ({
      id: { sourceId: "orders", sequenceNumber: i + 1 },
      key: encoder.encode(key),
    }));
    this.batch.addBuffer(bufferOf(records));
    this.batch.addRange("all", 0, keys.length);
    this.batch.attempts[0] = 2;
    this.calls.put(firstPositions(keys.length));
    this.calls.splitAt(1);
  }

  /** Fails the next call at an instance where other records passed `passedMs` ago. */
  fail(more: Partial<FailedCall> = {}): string {
    const startMs = this.#nowMs;
    this.#nowMs += 5;
    return this.inquiry.failed({
      hint: "either",
      instanceId: "archive-1",
      startMs,
      nowMs: this.#nowMs,
      lastPass: undefined,
      attemptsMax: 2,
      waiting: this.calls.count,
      overtaken: 0,
      isSink: true,
      isRefusal: false,
      areReplayed: false,
      isConnector: false,
      overwrites: false,
      unproven: 0,
      ...more,
    }).kind;
  }

  pass(): string {
    this.calls.take();
    return this.inquiry.passed().kind;
  }

  get next(): readonly number[] {
    return [...this.calls.next.positions];
  }
}

Deno.test("Inquiry tests the first record of another key, and then sends the suspect to the same instance", () => {
  const scene = new Scene("a", "a", "b", "b", "c", "c");
  assertEquals([scene.fail(), scene.next], ["send", [2]]);
  assertEquals(scene.inquiry.instanceId, "archive-1");
  assertEquals([scene.fail(), scene.next], ["send", [4]]);
  assertEquals([scene.pass(), scene.next], ["send", [0]]);
  const lastPass = { startMs: 10, endMs: 12 };
  assertEquals(scene.fail({ startMs: 12, lastPass }), "dead letters");
  assertEquals(scene.next, [1, 2, 3, 5]);
});

Deno.test("Inquiry makes the suspect a dead letter if the next record of its key passes", () => {
  const scene = new Scene("a", "a", "a", "a");
  assertEquals([scene.fail(), scene.next], ["send", [1]]);
  assertEquals([scene.pass(), scene.next], ["dead letters", [2, 3]]);
});

Deno.test("Inquiry sends a connector a suspect without a key again, after its successor has passed", () => {
  const isConnector = true;
  for (const isBad of [false, true]) {
    const scene = new Scene("", "", "", "");
    assertEquals([scene.fail({ isConnector }), scene.next], ["send", [1]]);
    assertEquals([scene.pass(), scene.next], ["send", [0]]);
    assertEquals(scene.inquiry.late, 0);
    const lastPass = { startMs: 5, endMs: 6 };
    assertEquals(
      isBad ? scene.fail({ isConnector, lastPass }) : scene.pass(),
      isBad ? "dead letters" : "send",
    );
    assertEquals([scene.inquiry.late, scene.next], [undefined, [2, 3]]);
  }
});

Deno.test("Inquiry tests no successor at a connector without an answer, if the call was slow or has a key", () => {
  const call = { isConnector: true, hint: "unavailable" } as const;
  const slow = { ...call, startMs: 0, nowMs: 5_000 };
  const keyed = new Scene("a", "a"), keyless = new Scene("", "");
  for (let round = 0; round < 8; round++) {
    assertEquals([keyed.fail(call), keyless.fail(slow)], ["wait", "wait"]);
  }
  assertEquals(keyless.fail(call), "send");
  assertEquals(new Scene("a", "b").fail(slow), "send");
});

Deno.test("Inquiry makes all records wait if no other one passes, and sometimes tests more records", () => {
  const scene = new Scene(...Array(40).fill(""));
  const asked: number[] = [];
  for (let round = 1; round <= 8; round++) {
    let count = -1;
    for (let step = "send"; step === "send"; count++) step = scene.fail();
    asked.push(count);
    assertEquals(scene.next, [0], "the order is as it was");
    assertEquals(scene.calls.rest.length, 39);
  }
  assertEquals(asked, [1, 1, 1, 16, 1, 1, 1, 32]);
});

Deno.test("Inquiry accepts no old success of another batch as proof, and none from before the last failure", () => {
  for (const lastPass of [{ startMs: 3, endMs: 9 }, { startMs: 6, endMs: 7 }]) {
    const scene = new Scene("a", "b", "c", "d");
    const round = Array.from({ length: 4 }, () => scene.fail({ nowMs: 5 }));
    assertEquals(round.at(-1), "wait");
    const startMs = lastPass.startMs === 3 ? 10 : 500;
    assertEquals(scene.fail({ startMs, nowMs: startMs, lastPass }), "send");
  }
});

Deno.test("Inquiry takes one passed test as proof for all records of its round, but not at a function", () => {
  for (const isFunction of [false, true]) {
    const scene = new Scene(..."abcdefgh");
    scene.fail({ isFunction });
    scene.fail({ isFunction });
    assertEquals([scene.pass(), scene.next], ["send", [0]]);
    const lastPass = { startMs: 10, endMs: 10 };
    assertEquals(scene.fail({ isFunction, lastPass }), "dead letters");
    scene.calls.join();
    scene.calls.splitAt(1);
    scene.batch.attempts[1] = 2;
    assertEquals(
      scene.fail({ isFunction }),
      isFunction ? "send" : "dead letters",
    );
  }
});
