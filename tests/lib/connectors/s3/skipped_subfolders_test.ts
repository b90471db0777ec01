import { assert, assertEquals } from "@std/assert";
import { type LogLine, logTo } from "../../../../lib/base/log.ts";
import { pathTest } from "../../../../lib/connectors/file/path_pattern.ts";
import { selectionOf } from "../../../../lib/connectors/s3/key_selection.ts";
import { SkippedSubfolders } from "../../../../lib/connectors/s3/skipped_subfolders.ts";

function warningFor(path: string, ...keys: string[]): LogLine | undefined {
  const skipped = new SkippedSubfolders(
    path,
    selectionOf({ path, prefix: "", suffix: "" }),
  );
  for (const key of keys) skipped.see({ key, size: 1 });
  const lines: LogLine[] = [];
  skipped.report(logTo((line) => void lines.push(line)));
  return lines[0];
}

Deno.test("a warning names skipped subfolders, and a pattern that reads them", () => {
  const key = "s/2024/1/a.csv";
  for (const path of ["s/*.csv", "s/20*.csv", "s/*/a.csv", "s/*"]) {
    const { message, fields } = warningFor(path, key, "s/20.csv")!;
    assertEquals(fields, { objects: 1, subfolders: "s/2024/" });
    assert(pathTest(/pattern "(.*)"/.exec(message)![1]!)(key), message);
  }
});

Deno.test("other files and leftovers in subfolders get no warning", () => {
  assertEquals(
    warningFor("s/*.csv", "s/a/b.txt", "s/_temporary/b.csv", "s/.a/b.csv"),
    undefined,
  );
});
