import { assertEquals } from "@std/assert";
import { excludedTables } from "../../../../../../lib/connectors/shared/mirror/backfill/excluded_tables.ts";

Deno.test("excludedTables() holds a renamed table, unless it is named or replaces a mirrored one", () => {
  const held = (name: string, options = {}) =>
    excludedTables({ 1: "audit" }, [{ id: 1, schema: "public", name }], {
      tables: ["*"],
      exclude: ["audit"],
      ...options,
    }, ({ name }) => name === "users");
  assertEquals(
    [held("audit"), held("events")],
    [{ 1: "audit" }, { 1: "audit" }],
  );
  assertEquals(
    [
      held("users"),
      held("events", { tables: ["*", "events"] }),
      held("events", { exclude: ["other"] }),
    ],
    [{}, {}, {}],
  );
});

Deno.test("excludedTables() holds a table that becomes a partition, and a partition that leaves", () => {
  /** `tables` has a name for each id from 1 on, and `<1` after that of a partition. */
  const held = (
    before: Record<number, string>,
    tables: string,
    exclude: string[],
    named: string[] = [],
  ) =>
    Object.keys(excludedTables(
      before,
      tables.split(" ").map((word, n) => {
        const [name, root] = word.split("<");
        return {
          id: n + 1,
          schema: "public",
          name: name!,
          root: +root! || null,
        };
      }),
      { tables: ["*", ...named], exclude },
      ({ name }) => name === "sales",
    )).join();
  assertEquals(held({ 2: "old" }, "sales old<1", ["old"], ["sales"]), "2");
  assertEquals(held({ 2: "old*" }, "sales old<1 new<1", ["old*"]), "2");
  assertEquals(held({}, "audit a<1", ["audit"]), "1,2");
  const audit = { 1: "audit", 2: "audit" };
  assertEquals(held(audit, "audit a", ["audit"]), "1,2");
  assertEquals(held(audit, "audit a<3 sales", ["audit"]), "1,2");

  assertEquals(held({ 2: "old*" }, "sales old<1", ["old*"], ["sales"]), "");
  assertEquals(held({ 2: "old" }, "sales old<1", ["other"]), "");
  assertEquals(held({ 3: "s_*" }, "sales s_1<1 s_2<1", ["s_*"]), "");
  assertEquals(held(audit, "sales a<1", ["audit"]), "", "a swap");
});
