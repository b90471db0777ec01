import { assert, assertEquals } from "@std/assert";
import {
  joinRecords,
  splitRecords,
} from "../../../../lib/core/dead_letters/letter_source.ts";
import { RecordView } from "../../../../proto/record_view.ts";
import { recordMessage } from "../../../fixtures/wire/record_messages.ts";

const record = recordMessage.encode({ payload: Uint8Array.of(5, 0, 0) });

Deno.test("splitRecords() returns the joined records in separate memory", () => {
  const sourceRecord = recordMessage.encode({
    payload: new Uint8Array(70_000),
  });
  const stored = joinRecords({ record, sourceRecord });
  const split = splitRecords(stored);
  assertEquals(split, { record, sourceRecord });
  assert(split.record.buffer !== split.sourceRecord!.buffer);
  // All stored bytes together are a valid record too.
  assertEquals(
    [...new RecordView().reset(stored).addRecord().payload(0)],
    [5, 0, 0],
  );
});

Deno.test("splitRecords() returns the stages that have the record", () => {
  const sentTo = ["archive", "é"];
  for (const more of [{}, { sourceRecord: record }]) {
    const records = { record, sentTo, ...more };
    assertEquals(splitRecords(joinRecords(records)), records);
  }
});

Deno.test("splitRecords() leaves a single record and malformed bytes as they are", () => {
  assertEquals(splitRecords(joinRecords({ record })), { record });
  assertEquals(splitRecords(record.subarray(0, 3)), {
    record: record.subarray(0, 3),
  });
});
