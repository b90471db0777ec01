import { assertEquals } from "@std/assert";
import {
  filledIn,
  fixedStart,
  hasPlaceholder,
  interleaved,
  templateOf,
} from "../../../../../lib/connectors/shared/placeholders/template.ts";

Deno.test("templateOf() splits a text at its placeholders", () => {
  const { texts, names } = templateOf("a/{{ b }}{{{c.d}}}{e}");
  assertEquals([texts, names], [["a/", "{", "}{e}"], ["b", "c.d"]]);
  assertEquals(interleaved(texts, ["1", "2"]), "a/1{2}{e}");
  assertEquals(["a/{{b}}", "a{{"].map(fixedStart), ["a/", "a{{"]);
  assertEquals(["{{b}}", "{{b}"].map(hasPlaceholder), [true, false]);
});

Deno.test("filledIn() takes values as text, and keeps a placeholder without one", () => {
  const values = new Map([["a", "$&{{b}}"], ["b", "1"]]);
  assertEquals(
    filledIn("{{a}}{{b}}{{ c }}", (name) => values.get(name)),
    "$&{{b}}1{{ c }}",
  );
});
