import { assertEquals } from "@std/assert";
import { renameIn } from "../../../../../../lib/connectors/shared/mirror/migrations/new_names.ts";

/** Each word is a column, whose place is its id. `-` is a dropped column. */
function table(words: string, name = "t") {
  const columns = words.split(" ").flatMap((word, n) =>
    word === "-" ? [] : { id: `${n}`, column: [word, "text"] as const }
  );
  return { schema: "s", name, columns };
}

Deno.test("renameIn finds each name that old values may have got", () => {
  const renamed = 'the column "a" was renamed to';
  const cases = [
    ["id a b", undefined, undefined],
    ["id a b c", undefined, undefined],
    ["id - b", undefined, undefined],
    ["id c b", `${renamed} "c"`, "c may be a new name of a"],
    ["id - b c", "c may be a new name of a", "c may be a new name of a"],
    ["id b a", `${renamed} "b"`, '"b" may be a new name of "a"'],
    ["id c b a", `${renamed} "c"`, '"c" may be a new name of "a"'],
  ] as const;
  const before = table("id a b");
  for (const [words, withIds, withoutIds] of cases) {
    assertEquals(renameIn(before, table(words), true), withIds);
    assertEquals(renameIn(before, table(words), false), withoutIds);
  }
  assertEquals(
    renameIn(before, table("id a b", "u"), true),
    'the table "s.t" was renamed to "s.u"',
  );
});
