import { assert, assertEquals } from "@std/assert";
import {
  extendedKey,
  identityKey,
} from "../../../../../lib/core/flow/calls/idempotency_key.ts";
import {
  childLineage,
  sourceLineage,
} from "../../../../../lib/core/flow/lineage.ts";
import type { RecordView } from "../../../../../proto/record_view.ts";
import { viewOf } from "../../../../fixtures/flow/record_buffers.ts";

function keyOf(
  view: RecordView,
  i: number,
  lineage: number,
  checksum = 0,
): string {
  return identityKey(view.ids, i, lineage, checksum).written.toHex();
}

const ids = [
  { sourceId: "a", partition: 1, sequenceNumber: 1 },
  { sourceId: "a", partition: 1, sequenceNumber: 2n ** 32n + 1n },
  { sourceId: "a", partition: 2, sequenceNumber: 1 },
  { sourceId: "ключ", partition: 1, sequenceNumber: 1 },
  {
    sourceId: "x".repeat(300),
    partition: 2 ** 32 - 1,
    sequenceNumber: 2n ** 64n - 1n,
  },
];

Deno.test("identityKey() makes the keys that sinks have stored", () => {
  assertEquals(
    keyOf(viewOf([{ id: ids[1] }]), 0, 5),
    "6100" + "00000001" + "0000000100000001" + "0000000000000005",
  );
  assertEquals(
    keyOf(viewOf([{ id: ids[1] }]), 0, 5, 0xf000_0001),
    "6100" + "00000001" + "0000000100000001" + "236630303030303031" +
      "0000000000000005",
  );
});

Deno.test("identityKey() is different for each part of the id, and for each lineage", () => {
  const view = viewOf(ids.map((id) => ({ id })));
  const keys = new Set<string>();
  for (let i = 0; i < ids.length; i++) {
    for (const lineage of [0, 1, 2 ** 32, 2 ** 53 - 1]) {
      keys.add(keyOf(view, i, lineage));
    }
  }
  assertEquals(keys.size, ids.length * 4);
});

Deno.test("extendedKey() distinguishes records that share a key", () => {
  const alone = childLineage(sourceLineage, 1, 0);
  const keys = [0, 1, 2].map((place) => {
    const lineage = childLineage(alone, 7, place, true);
    return extendedKey(Uint8Array.of(1, 2, 3), lineage).written.toHex();
  });
  assertEquals(new Set(keys).size, 3);
  for (const key of keys) assert(key.startsWith("0102032f"), key);
});

Deno.test("extendedKey() makes the keys that sinks have stored", () => {
  const { written } = extendedKey(Uint8Array.of(0x61), 0x1a_09cd_f234_56b8);
  assertEquals(new TextDecoder().decode(written), "a/1a09cdf23456b8");
});
