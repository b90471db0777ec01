import { assertEquals } from "@std/assert";
import { coverageOf } from "../../../../../lib/connectors/postgres/cutover/coverage.ts";

const tables = ["users", "history", "tmp"].map((name) => ({
  ...{ schema: "public", name, sqlName: name, from: name },
  ...{ columns: ["id", "secret"], isPublished: false, hasFilter: false },
  hasColumnList: false,
}));
const mirrored = [{
  schema: "public",
  name: "users",
  columns: [["id", "integer"]],
}] as const;
const options = {
  tables: ["public.*"],
  exclude: ["tmp"],
  exclude_columns: undefined,
};
const namesOf = (list: readonly { name: string }[]) =>
  list.map(({ name }) => name);

Deno.test("coverageOf() copies the named tables that the mirror lacks", () => {
  const { copies, unnamed, omissions } = coverageOf(
    tables,
    mirrored,
    options,
    false,
  );
  assertEquals([copies, unnamed].map(namesOf), [["history"], ["tmp"]]);
  assertEquals(omissions.map(({ object }) => object), ["column users.secret"]);
});

Deno.test("coverageOf() lets no row pass a function or an excluded column by", () => {
  const excluding = { ...options, exclude_columns: ["old_name.secret"] };
  for (
    const { copies, withheld } of [
      coverageOf(tables, mirrored, options, true),
      coverageOf(tables, mirrored, excluding, false),
    ]
  ) assertEquals([copies, withheld].map(namesOf), [[], ["history"]]);
});
