import { assert, assertEquals, assertStrictEquals } from "@std/assert";
import {
  changeEntry,
  ChangeReader,
  positionText,
  tableText,
  versionOf,
} from "../../../lib/data/table_change.ts";
import { batchOf } from "../../fixtures/batches.ts";

function metadataOf(name: string, nth: number) {
  return {
    [changeEntry.position]: positionText(0x1_0000_00ffn, nth),
    [changeEntry.table]: tableText({
      origin: "o",
      schema: "public",
      name,
      key: ["id"],
      columns: [["id", "integer"]],
    }),
  };
}

Deno.test("ChangeReader reads each description of a batch once", () => {
  const reader = new ChangeReader(batchOf([
    { metadata: metadataOf("a", 1) },
    { metadata: { ...metadataOf("b", 2), [changeEntry.copied]: "true" } },
    {
      metadata: {
        ...metadataOf("a", 3),
        [changeEntry.notice]: '{"kind":"copy"}',
      },
    },
    { metadata: { [changeEntry.position]: positionText(1n, 1) } },
  ]));
  const seen = [0, 1, 2].map((i) => {
    assert(reader.read(i));
    const { table, isCopied, notice, position } = reader;
    return { table, facts: [table.name, isCopied, notice?.kind, position] };
  });
  assertEquals(seen.map(({ facts }) => facts), [
    ["a", false, undefined, "00000001000000ff00000001"],
    ["b", true, undefined, "00000001000000ff00000002"],
    ["a", false, "copy", "00000001000000ff00000003"],
  ]);
  assertStrictEquals(seen[0]!.table, seen[2]!.table);
  assertEquals(
    [2, 3, 16].map((nth) => reader.isBefore(positionText(0x1_0000_00ffn, nth))),
    [false, false, true],
  );
  assertEquals(reader.read(3), false);
});

Deno.test("versionOf() stays below the next commit, however large a transaction is", () => {
  const version = (lsn: bigint, nth: number) =>
    versionOf(positionText(lsn, nth));
  assert(version(800n, 1) < version(800n, 2));
  assert(version(800n, 2 ** 32 - 1) < version(832n, 0));
  assert(version(2n ** 53n - 32n, 2 ** 32 - 1) < 2n ** 63n);
});
