import { assertEquals, assertNotEquals, assertThrows } from "@std/assert";
import {
  decodeEnvelope,
  encodeEnvelope,
  RequestIds,
  requestKey,
} from "../../../../../lib/core/cluster/consensus/envelope.ts";
import { InvariantViolation } from "../../../../../lib/base/invariant.ts";

const requestId = new Uint8Array(16).map((_, at) => at + 1);

Deno.test("decodeEnvelope() reverses encodeEnvelope()", () => {
  const envelope = {
    requestId,
    atMs: 1_764_000_000_000.25,
    command: new Uint8Array([7, 8, 9]),
    level: 0,
  };
  assertEquals(decodeEnvelope(encodeEnvelope(envelope), 0), envelope);
  const empty = { requestId, atMs: 0, command: new Uint8Array(0), level: 3 };
  assertEquals(decodeEnvelope(encodeEnvelope(empty), 3), empty);
});

Deno.test("decodeEnvelope() refuses data that is too short or has a higher level", () => {
  const data = encodeEnvelope({
    requestId,
    atMs: 5,
    command: new Uint8Array(3),
    level: 1,
  });
  for (let length = 0; length < data.length - 3; length++) {
    assertEquals(decodeEnvelope(data.subarray(0, length), 1), undefined);
  }
  assertEquals(decodeEnvelope(data, 1)?.level, 1);
  // A router of level 0 refuses these, because it reads only entries that begin with 1.
  assertEquals(data[0], 2);
  assertEquals(decodeEnvelope(data, 0), undefined);
});

Deno.test("encodeEnvelope() stops the node for an id of the wrong length", () => {
  assertThrows(
    () =>
      encodeEnvelope({
        requestId: new Uint8Array(15),
        atMs: 0,
        command: new Uint8Array(0),
        level: 0,
      }),
    InvariantViolation,
  );
});

Deno.test("RequestIds never repeats an id, over nodes and restarts", () => {
  const keys = new Set<string>();
  for (const node of [1, 2, 300]) {
    for (const incarnation of [1, 2]) {
      const ids = new RequestIds(node, incarnation);
      for (let i = 0; i < 100; i++) keys.add(requestKey(ids.next()));
    }
  }
  assertEquals(keys.size, 600);
  const ids = new RequestIds(1, 1);
  const first = ids.next();
  assertNotEquals(ids.next(), first);
  assertEquals(requestKey(first).length, 32);
});
