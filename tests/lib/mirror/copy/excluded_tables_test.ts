import { assertEquals } from "@std/assert";
import { excludedTables } from "../../../../lib/mirror/copy/excluded_tables.ts";

Deno.test("excludedTables() holds a renamed table, unless it is named or replaces a mirrored one", () => {
  const held = (name: string, options = {}) =>
    excludedTables({ 1: "audit" }, [{ id: 1, schema: "public", name }], {
      tables: ["*"],
      exclude: ["audit"],
      ...options,
    }, ({ name }) => name === "users");
  assertEquals([held("audit"), held("events")], [{ 1: "audit" }, {
    1: "audit",
  }]);
  assertEquals([
    held("users"),
    held("events", { tables: ["*", "events"] }),
    held("events", { exclude: ["other"] }),
  ], [{}, {}, {}]);
});
