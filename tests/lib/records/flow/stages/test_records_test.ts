import { assertEquals } from "@std/assert";
import { firstPositions } from "../../../../../lib/records/flow/calls/lane_batch.ts";
import { CallQueue } from "../../../../../lib/records/flow/stages/call_queue.ts";
import {
  type Round,
  testRecords,
} from "../../../../../lib/records/flow/stages/test_records.ts";

/** Each letter is the key of a record. The first is the suspect, and the others wait in its lane. */
function tested(keys: string, more: Partial<Round> = {}): readonly number[] {
  const calls = new CallQueue();
  calls.begin(firstPositions(1));
  const takeMore = (): boolean => {
    if (calls.count === keys.length) return false;
    calls.append(firstPositions(keys.length).subarray(1));
    return true;
  };
  return testRecords(calls, {
    number: 0,
    keyOf: (position) => keys.charCodeAt(position),
    takeMore,
    waiting: keys.length,
    keepsOrder: false,
    testsFew: false,
    failingMs: 0,
    callMs: 1,
    mayBeLost: () => true,
    mayReorder: false,
    isOfQuota: false,
    isUnordered: false,
    ...more,
  }).positions;
}

Deno.test("testRecords() prefers the first record of each other key", () => {
  assertEquals(tested("aabbc"), [2, 4]);
  assertEquals(tested("aabbc", { isUnordered: true }), [2]);
  assertEquals(tested("aabbc", { isUnordered: true, number: 1 }), [4]);
});

Deno.test("testRecords() takes the successor only if nothing else can show that the service works", () => {
  assertEquals(tested("aaa"), [1]);
  assertEquals(tested("aaa", { waiting: 4 }), []);
  assertEquals(tested("aaa", { keepsOrder: true, number: 3 }), []);
  assertEquals(tested("a"), []);
});

Deno.test("testRecords() takes records of all keys in every fourth round", () => {
  assertEquals(tested("aabbc", { number: 3 }), [2, 4, 1, 3]);
  assertEquals(tested("aabbc", { number: 3, testsFew: true }), [2, 4]);
});

Deno.test("testRecords() overtakes more records of a key after a longer wait, and fewer if calls are slow", () => {
  const count = (more: Partial<Round>): number =>
    tested("a".repeat(200), { number: 31, failingMs: 60_000, ...more }).length;
  assertEquals(count({ failingMs: 0 }), 8);
  assertEquals(count({}), 22);
  assertEquals(count({ failingMs: 240_000 }), 42);
  assertEquals(count({ callMs: 60 }), 12);
  assertEquals(count({ mayBeLost: () => false }), 128);
});
