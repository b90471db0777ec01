import { assertEquals } from "@std/assert";
import { CallQueue } from "../../../../../lib/core/flow/stages/call_queue.ts";

/** Takes all calls and returns their positions in order. */
function allOf(calls: CallQueue): number[][] {
  const all: number[][] = [];
  while (!calls.isEmpty) all.push([...calls.take().positions]);
  return all;
}

Deno.test("CallQueue sends retries first", () => {
  const calls = new CallQueue();
  calls.put(Uint32Array.of(0, 1, 2, 3));
  calls.splitAt(2);
  assertEquals([...calls.next.positions], [0, 1]);
  calls.take();
  calls.put(Uint32Array.of(1));
  assertEquals(allOf(calls), [[1], [2, 3]]);
});

Deno.test("CallQueue keeps the order of a call that is halved several times", () => {
  const calls = new CallQueue();
  calls.put(Uint32Array.of(4, 5, 6, 7, 8));
  calls.halve();
  calls.halve();
  assertEquals(allOf(calls), [[4, 5], [6], [7, 8]]);
});

Deno.test("CallQueue.group() plans one call for each group", () => {
  const calls = new CallQueue();
  calls.put(Uint32Array.of(0, 1, 2));
  assertEquals(calls.next.grouped, false);
  calls.group([[0, 2], [1]]);
  assertEquals(calls.next.grouped, true);
  calls.splitAt(1);
  assertEquals(calls.next.grouped, true);
  assertEquals(allOf(calls), [[0], [2], [1]]);
});

Deno.test("CallQueue.join() joins split calls, unless they are for one instance", () => {
  const calls = new CallQueue();
  calls.put(Uint32Array.of(0, 1, 2, 3, 4));
  calls.halve();
  calls.halve();
  calls.take();
  calls.append(Uint32Array.of(5, 6));
  calls.append(Uint32Array.of(7));
  calls.join();
  assertEquals(allOf(calls), [[2, 3, 4, 5, 6, 7]]);
  calls.put(Uint32Array.of(2, 3, 4));
  calls.group([[2, 4], [3]]);
  calls.join();
  assertEquals(allOf(calls), [[2, 4], [3]]);
});
