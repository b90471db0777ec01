import { assertEquals } from "@std/assert";
import { coverageOf } from "../../../../../../lib/connector/builtin/postgres/cutover/coverage.ts";

const tables = ["users", "history", "tmp"].map((name) => ({
  ...{ schema: "public", name, sqlName: name, from: name },
  ...{ columns: ["id", "secret"], isPublished: false, hasFilter: false },
}));
const mirrored = [{
  schema: "public",
  name: "users",
  columns: [["id", "integer"]],
}] as const;
const options = {
  tables: ["public.*"],
  exclude: ["tmp"],
  exclude_columns: ["*.secret"],
};

Deno.test("coverageOf() copies the named tables that the mirror lacks, without excluded columns", () => {
  const { copies, unnamed, omissions } = coverageOf(
    tables,
    mirrored,
    options,
    false,
  );
  assertEquals(copies.map(({ name, columns }) => [name, columns]), [[
    "history",
    ["id"],
  ]]);
  assertEquals(unnamed.map(({ name }) => name), ["tmp"]);
  assertEquals(omissions.map(({ object }) => object), [
    "column users.secret",
    "column history.secret",
  ]);
});

Deno.test("coverageOf() lets no row pass a function by", () => {
  const { copies, unnamed } = coverageOf(tables, mirrored, options, true);
  assertEquals([copies, unnamed.map(({ name }) => name)], [[], [
    "history",
    "tmp",
  ]]);
});
