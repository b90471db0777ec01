/** Goal: a list in the metadata is read, and no other text fails a write. */
import { assertEquals } from "@std/assert";
import { metadataList } from "../../../../lib/core/records/metadata_list.ts";
import { viewOfRecords } from "../../../../lib/core/records/record_view.ts";

Deno.test("metadataList() gives the names of a list, and none for another text", () => {
  const texts = ['["a",1]', "{}", "null", "["];
  const batch = viewOfRecords([
    ...texts.map((names) => ({ metadata: { names } })),
    {},
  ]);
  assertEquals(
    Array.from(
      { length: batch.count },
      (_, i) => metadataList(batch, i, "names"),
    ),
    [["a", "1"], [], [], [], []],
  );
  assertEquals(
    [batch, batch.slice(4, 5)].map((it) => it.mayHaveMetadata("names")),
    [true, false],
  );
});
