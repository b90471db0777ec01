import { assertEquals } from "@std/assert";
import { Follower } from "./shapes.ts";

const tables = ["old id card", "sales id card", "other id card"];
const guarded = () => new Follower(tables, { exclude_columns: ["old.card"] });

Deno.test("a table waits that gets rows of an excluded column with a partition", () => {
  for (
    const sql of [
      "alter table sales exchange partition p0 with table old without validation",
      "ALTER TABLE `old` EXCHANGE PARTITION `p0` WITH TABLE `shop`.`sales`",
      "alter table sales convert table old to partition p1 values less than (9)",
      "alter table old convert partition p0 to table sales",
    ]
  ) {
    const source = guarded().run(sql);
    assertEquals(source.sent("sales id card"), undefined, sql);
    for (const _ of [1, 2]) {
      assertEquals(source.step(...tables), ["shop.sales"]);
    }
    source.rules = {
      ...source.rules,
      exclude_columns: ["old.card", "sales.card"],
    };
    assertEquals([source.step(...tables), source.sent("sales id card")], [
      [],
      "id",
    ]);
  }
});

Deno.test("such rows are followed through a table that is not mirrored, until it is dropped", () => {
  const waiting = (between: string) =>
    guarded().run("alter table old exchange partition p0 with table _a")
      .run(between).run("alter table sales exchange partition p0 with table _b")
      .run("alter table other exchange partition p0 with table _c").step(
        ...tables,
      );
  assertEquals(waiting("rename table _a to _b"), ["shop.sales"]);
  assertEquals(waiting("drop table _a"), []);
});
