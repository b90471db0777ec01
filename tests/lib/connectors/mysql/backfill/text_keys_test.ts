import { assertEquals } from "@std/assert";
import {
  ignoresCase,
  isComparable,
  isPlain,
} from "../../../../../lib/connectors/mysql/backfill/text_keys.ts";
import { viewOf } from "../../../../../lib/core/records/byte_writer.ts";
import { column } from "./shapes.ts";

Deno.test("isPlain() refuses each text that a collation can take for another one", () => {
  const texts = ["", " a-B 1~", "a ", "é", "a\t", "a\0b", "\x7f"];
  assertEquals(
    texts.filter((text) => {
      const bytes = new TextEncoder().encode(text);
      return isPlain(viewOf(bytes), 0, bytes.length);
    }),
    ["", " a-B 1~"],
  );
});

Deno.test("a target compares texts only by the collations of no language", () => {
  const kinds = {
    utf8mb4_0900_ai_ci: "any case",
    utf8mb4_uca1400_nopad_ai_ci: "any case",
    latin1_swedish_ci: "any case",
    utf8mb4_0900_as_cs: "exact",
    ascii_bin: "exact",
    utf8mb4_turkish_ci: "copy",
    utf16_bin: "copy",
  };
  for (const [collation, kind] of Object.entries(kinds)) {
    const text = { ...column("char(2)"), collation };
    const found = ignoresCase(text) ? "any case" : "exact";
    assertEquals(isComparable(text) ? found : "copy", kind, collation);
  }
  assertEquals(isComparable(column("enum('a')")), false);
});
