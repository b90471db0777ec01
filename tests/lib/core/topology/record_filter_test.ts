import { assertEquals, assertMatch, assertThrows } from "@std/assert";
import { RecordFilter } from "../../../../lib/core/topology/record_filter.ts";
import { RecordView } from "../../../../proto/record_view.ts";
import { recordCodec } from "../../../../proto/shared_codecs.ts";

function test(filter: RecordFilter, text: string, metadata = {}) {
  const record = recordCodec.encode({
    payload: new TextEncoder().encode(text),
    metadata,
  });
  return filter.test(new RecordView().reset(record).addRecord(), 0);
}

Deno.test("RecordFilter tests each record anew, and tells a missing field from a failure", () => {
  const filter = new RecordFilter("record.json.n > 1");
  assertEquals(['{"n":2}', '{"n":1}', "{}"].map((text) => test(filter, text)), [
    true,
    false,
    false,
  ]);
  assertMatch(test(filter, '{"n":"two"}'), /failed/);
  const byUser = new RecordFilter('record.metadata.user == "ada"');
  assertEquals(["ada", "bob"].map((user) => test(byUser, "", { user })), [
    true,
    false,
  ]);
});

Deno.test("RecordFilter refuses what no condition can be", () => {
  for (
    const where of ["record.", "1", "record.json.n == 99999999999999999999"]
  ) {
    assertThrows(() => new RecordFilter(where), Error, '"where"');
  }
});
