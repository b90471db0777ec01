import { assertEquals } from "@std/assert";
import {
  behind,
  recordText,
} from "../../../../../lib/connectors/mysql/backfill/keys.ts";
import { column } from "./shapes.ts";

Deno.test("behind() compares an enum by its number, and a text by its collation", () => {
  assertEquals(
    behind(
      [[column("enum('z','b','a')"), "a"], [column("char(2)"), "b"]],
      ["1", "27"],
    ),
    "a in (2,3) or a = 1 and (b > _latin1 x'27' collate latin1_bin)",
  );
});

Deno.test("recordText() reads the keys that targets print, and refuses others", () => {
  const cases = [
    ["decimal(5,2)", "1.5", "1.50"],
    ["timestamp(3)", "2026-01-02 03:04:05.500+00", "2026-01-02T03:04:05.5Z"],
    ["time(1)", "-01:00:02.5", "-01:00:02.5"],
    ["int", "1 or 1", undefined],
    ["date", "2026-02-30", undefined],
    ["binary(1)", "\\x0'", undefined],
  ] as const;
  assertEquals(
    cases.map(([type, text]) => recordText(column(type), text)),
    cases.map((it) => it[2]),
  );
});
