import { assertEquals } from "@std/assert";
import { newNameIn } from "../../../../../../lib/connectors/shared/mirror/migrations/new_names.ts";

/** Each word is a column, whose place is its id. `-` is a dropped column. */
function table(words: string, name = "t") {
  const columns = words.split(" ").flatMap((word, n) =>
    word === "-" ? [] : { id: `${n}`, column: [word, "text"] as const }
  );
  return { schema: "s", name, columns };
}

Deno.test("newNameIn finds each name that old values may have got", () => {
  const renamed = 'the column "a" was renamed to';
  const added = 'the column "c" is new';
  const cases = [
    ["id a b", undefined, undefined],
    ["id - b", undefined, undefined],
    ["id a b c", added, added],
    ["id a b c d", "the columns c, d are new", "the columns c, d are new"],
    ["id c b", `${renamed} "c"`, added],
    ["id - b c", added, added],
    ["id b a", `${renamed} "b"`, '"b" may be a new name of "a"'],
    ["id c b a", `${renamed} "c"`, added],
  ] as const;
  const before = table("id a b");
  for (const [words, withIds, withoutIds] of cases) {
    assertEquals(newNameIn(before, table(words), true), withIds);
    assertEquals(newNameIn(before, table(words), false), withoutIds);
  }
  assertEquals(
    newNameIn(before, table("id a b", "u"), true),
    'the table "s.t" was renamed to "s.u"',
  );
});
