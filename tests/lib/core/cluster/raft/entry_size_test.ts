import { assertEquals } from "@std/assert";
import {
  countWithin,
  entriesBytes,
  entryBytes,
  entryFrameBytes,
  payloadBytes,
} from "../../../../../lib/core/cluster/raft/entry_size.ts";
import { entry } from "../../../../fixtures/consensus/raft_network.ts";

const frame = entryFrameBytes;
const entries = [entry(1, 1, "aa"), entry(1, 2, "bbb"), entry(1, 3)];

Deno.test("payloadBytes() counts only the data, so an empty entry has size 0", () => {
  assertEquals(payloadBytes(entries), 5);
  assertEquals(payloadBytes([entry(1, 1)]), 0);
});

Deno.test("entriesBytes() includes the framing", () => {
  assertEquals(entriesBytes(entries), 5 + 3 * frame);
  assertEquals(entryBytes(entries[0]!), 2 + frame);
});

for (
  const [max, count] of [
    [0, 1],
    [2 + frame, 1],
    [4 + 2 * frame, 1],
    [5 + 2 * frame, 2],
    [5 + 3 * frame, 3],
    [Infinity, 3],
  ] as const
) {
  Deno.test(`countWithin() accepts ${count} of three entries for ${max} bytes`, () => {
    assertEquals(countWithin(entries, 0, 3, max), count);
  });
}

Deno.test("countWithin() returns 0 without entries", () => {
  assertEquals(countWithin(entries, 3, 3, 100), 0);
  assertEquals(countWithin(entries, 3, 2, 100), 0);
});
