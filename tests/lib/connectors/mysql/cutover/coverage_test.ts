import { assertEquals } from "@std/assert";
import { coverageOf } from "../../../../../lib/connectors/mysql/cutover/coverage.ts";

const table = (name: string, isSelected: boolean, ...columns: string[]) => ({
  schema: "shop",
  name,
  isSelected,
  columns,
});

Deno.test("a move from MySQL names all data that the mirror does not bring", () => {
  const { obstacles, omissions } = coverageOf(
    [
      table("users", true, "id", "secret"),
      table("huge", true, "line"),
      table("sessions", false, "id"),
    ],
    [{ schema: "shop", name: "users", columns: [["id", "integer"]] }],
    true,
  );
  assertEquals(obstacles.map(({ object }) => object), ["table shop.huge"]);
  assertEquals(omissions.map(({ object }) => object), [
    "the original rows",
    "column shop.users.secret",
    "table shop.sessions",
  ]);
});
