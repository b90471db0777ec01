import { assertThrows } from "@std/assert";
import { refuseKeyUpdate } from "../../../../../lib/connectors/shared/sink/key_updates.ts";
import {
  newKeyEntry,
  oldKeyEntry,
} from "../../../../../lib/core/records/removal_marks.ts";
import { batchOf } from "../../../../fixtures/drivers/batches.ts";

Deno.test("an update of a key is refused also if two of its columns get the same value", () => {
  const batch = batchOf([{
    recordType: "public.lines.update",
    metadata: {
      [oldKeyEntry]: '{"order":1,"line":2}',
      [newKeyEntry]: '{"order":1,"line":1}',
    },
  }]);
  assertThrows(
    () => refuseKeyUpdate(batch, 0, "lines", () => [1, 1]),
    Error,
    "changes the key",
  );
  refuseKeyUpdate(batch, 0, "orders", () => [1]);
});
