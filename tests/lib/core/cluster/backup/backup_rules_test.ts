import { assertEquals, assertThrows } from "@std/assert";
import {
  checkedId,
  checkSize,
} from "../../../../../lib/core/cluster/backup/backup_rules.ts";
import { Code, ConveyorError } from "../../../../../lib/base/errors.ts";
import { restoreBytesMax } from "../../../../../lib/core/cluster/limits.ts";

Deno.test("checkedId() accepts ids that are valid file names on every system", () => {
  for (const id of ["a", "2026-01-01_a.b", "-"]) {
    assertEquals(checkedId(id), id);
  }
});

Deno.test("checkSize() refuses backups that could not be restored", () => {
  checkSize("a", restoreBytesMax);
  const error = assertThrows(
    () => checkSize("a", restoreBytesMax + 1),
    ConveyorError,
  );
  assertEquals(error.code, Code.ResourceExhausted);
});
