import { assertEquals } from "@std/assert";
import {
  booleanWords,
  clockDigits,
  clockSpelling,
  spellingOf,
  timestampSpelling,
} from "../../../../../lib/connectors/shared/sql/spelling.ts";

Deno.test("spellingOf() keeps the case of a boolean", () => {
  for (const word of ["false", "False", "FALSE"]) {
    assertEquals(booleanWords(spellingOf({ kind: "boolean" }, word))[0], word);
  }
});

Deno.test("spellingOf() keeps the form of a timestamp, and none of its digits", () => {
  const type = { kind: "time", form: "instant", digits: 6 } as const;
  for (
    const [value, spelling] of [
      ["2026-01-31T13:45:07.123Z", "0000-00-00T00:00:00.000Z"],
      ["2026-01-31 13:45:07.12+02", "0000-00-00 00:00:00+02"],
      ["2026-01-31 13:45", "0000-00-00 00:00"],
      ["2026-01-31", undefined],
    ]
  ) assertEquals(spellingOf(type, value!), spelling);
});

Deno.test("clockDigits() reads what clockSpelling() writes", () => {
  for (const n of [0, 1, 6]) assertEquals(clockDigits(clockSpelling(n)), n);
});

Deno.test("timestampSpelling() ignores a mark that a user has edited", () => {
  assertEquals(timestampSpelling("0000-00-00 00:00'; --", true), {
    separator: "T",
    hasSeconds: true,
    digits: 0,
    zone: "Z",
  });
});
