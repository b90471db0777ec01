import { assert, assertEquals } from "@std/assert";
import {
  childLineage,
  hashOfNames,
  sharedKeys,
  sharesKey,
  sourceLineage,
} from "../../../../lib/core/flow/lineage.ts";
import { viewOf } from "../../../fixtures/flow/record_buffers.ts";

Deno.test("childLineage() is the same for a record that is made again", () => {
  const stage = hashOfNames("pipeline", "split");
  assertEquals(
    childLineage(sourceLineage, stage, 3),
    childLineage(sourceLineage, stage, 3),
  );
});

Deno.test("childLineage() is different for each output of a record", () => {
  for (const parent of [sourceLineage, 1, 2 ** 32 + 7, 2 ** 53 - 1]) {
    const seen = new Set<number>();
    for (let place = 0; place < 20_000; place++) {
      const lineage = childLineage(parent, hashOfNames("a"), place);
      assert(Number.isSafeInteger(lineage) && lineage >= 0, `${lineage}`);
      seen.add(lineage);
    }
    assertEquals(seen.size, 20_000);
  }
});

Deno.test("childLineage() is different for each stage and each path", () => {
  const [one, other] = [hashOfNames("p", "one"), hashOfNames("p", "other")];
  const both = childLineage(childLineage(0, one, 0), other, 0);
  const turned = childLineage(childLineage(0, other, 0), one, 0);
  assertEquals(
    new Set([childLineage(0, one, 0), childLineage(0, other, 0), both, turned])
      .size,
    4,
  );
});

Deno.test("hashOfNames() is different for lists that join to the same text", () => {
  assertEquals(
    new Set([
      hashOfNames("ab", "c"),
      hashOfNames("a", "bc"),
      hashOfNames("abc"),
      hashOfNames("abc", ""),
    ]).size,
    4,
  );
});

Deno.test("childLineage() marks shared keys, also in later generations", () => {
  const stage = hashOfNames("a");
  assert(!sharesKey(sourceLineage));
  const seen = new Set<number>();
  for (let place = 0; place < 1_000; place++) {
    for (const sharing of [true, false]) {
      const lineage = childLineage(sourceLineage, stage, place, sharing);
      assert(Number.isSafeInteger(lineage), `${lineage}`);
      assertEquals(sharesKey(lineage), sharing);
      assertEquals(sharesKey(childLineage(lineage, stage, 0)), sharing);
      seen.add(lineage);
    }
  }
  assertEquals(seen.size, 2_000);
});

/** A view of records with these keys. */
function keyed(...keys: readonly string[]) {
  return viewOf(keys.map((key) => ({
    id: {
      sourceId: "orders",
      sequenceNumber: 1,
      idempotencyKey: new TextEncoder().encode(key),
    },
  })));
}

/** The outputs that share their key, for a record with the key "a". */
function shared(lineage: number, ...outputs: readonly string[]): number[] {
  const parent = { view: keyed("x", "a"), index: 1, lineage };
  // The first output belongs to another record.
  const view = keyed("a", ...outputs);
  const shares = sharedKeys(parent, view, 1, 1 + outputs.length);
  return outputs.map((_, i) => i).filter((i) => shares(1 + i));
}

Deno.test("sharedKeys() finds the outputs of one record with the same key", () => {
  assertEquals(shared(sourceLineage, "a"), []);
  assertEquals(shared(sourceLineage, "a", "a", "a"), [0, 1, 2]);
  assertEquals(shared(sourceLineage, "a", "b", "b", "c"), [1, 2]);
  assertEquals(shared(sourceLineage, "a", "b"), []);
});

Deno.test("sharedKeys() ignores records without a key", () => {
  assertEquals(shared(sourceLineage, "", ""), []);
});

Deno.test("sharedKeys() includes records that share a key with the parent", () => {
  const sharing = childLineage(sourceLineage, 7, 1, true);
  assertEquals(shared(sharing, "a"), [0]);
  assertEquals(shared(sharing, "b"), []);
  assertEquals(shared(sharing, "a", "b", "a"), [0, 2]);
});
