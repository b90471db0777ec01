import { assert, assertEquals, assertStrictEquals } from "@std/assert";
import { sharedFields } from "../../../../../../lib/core/records/batch_builder.ts";
import { BatchView } from "../../../../../../lib/core/records/batch_view.ts";
import { ByteWriter } from "../../../../../../lib/core/records/byte_writer.ts";
import {
  changeEntry,
  positionText,
  tableText,
} from "../../../../../../lib/core/records/table_change.ts";
import { ChangeReader } from "../../../../../../lib/connectors/shared/mirror/changes/change_reader.ts";
import { batchOf } from "../../../../../fixtures/drivers/batches.ts";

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

Deno.test("ChangeReader tells the rows of a chunk from records that only end alike", () => {
  const payload = Uint8Array.of(1), copied = { [changeEntry.copied]: "true" };
  const { position, table } = changeEntry;
  const row = (nth: number) => ({ ...metadataOf("a", nth), ...copied });
  const chunks = new ChangeReader(batchOf(
    [row(1), row(1), row(2), metadataOf("a", 2), row(2)]
      .map((metadata) => ({ payload, metadata })),
  ));
  assertEquals(
    [0, 1, 2, 3, 4, 0].map((i) =>
      chunks.read(i) && `${chunks.position.at(-1)} ${chunks.isCopied}`
    ),
    ["1 true", "1 true", "2 true", "2 false", "2 true", "1 true"],
  );

  // A service may write an entry before the payload.
  const out = new ByteWriter();
  for (const nth of [1, 2]) {
    const start = out.open(0x12);
    out.raw(sharedFields({ metadata: { [position]: row(nth)[position] } }))
      .raw(Uint8Array.of(0x22, 1, 1))
      .raw(sharedFields({ metadata: { [table]: row(1)[table], ...copied } }))
      .close(start);
  }
  const early = new ChangeReader(new BatchView(out.written));
  assertEquals(
    [0, 1].map((i) => early.read(i) && early.position.at(-1)),
    ["1", "2"],
  );
});
