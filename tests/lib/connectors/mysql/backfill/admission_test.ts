import { assertEquals } from "@std/assert";
import { Follower } from "./shapes.ts";

const guarded = () =>
  new Follower(["users id name password"], {
    exclude_columns: ["users.Password"],
  });

Deno.test("follow() copies a table whose migration was not in the binlog", () => {
  const source = new Follower(["t id", "u id"]).run("alter table t add a int");
  source.step("t id a", "u id a", "v id");
  assertEquals(source.queued, [2, 3]);
});

Deno.test("an excluded column stays excluded through renames, until its entry is removed", () => {
  const source = guarded().run(
    "alter table users rename column password to x, rename to people",
  );
  assertEquals(source.sent("people id name x"), "id name");
  assertEquals([source.step("people id name x"), source.queued], [[], []]);
  source.rules = { ...source.rules, exclude_columns: undefined };
  source.step("people id name x");
  assertEquals(
    [source.sent("people id name x"), source.queued],
    ["id name x", [
      1,
    ]],
  );
});

Deno.test("a table waits if a swap may have renamed an excluded column", () => {
  const source = guarded().run("rename table users to _old, _new to users");
  assertEquals(source.sent("users id name x"), undefined);
  assertEquals(
    [source.step("users id name x"), source.queued],
    [["shop.users"], []],
  );
});

Deno.test("a table of exclude waits if it gets a new name", () => {
  const source = new Follower([], { exclude: ["_*"] }).run(
    "rename table _secret to open",
  );
  assertEquals(source.step("open id"), ["shop.open"]);
});

Deno.test("a table waits for a new small integer that may take an excluded value", () => {
  const source = guarded().run("alter table users add password_new smallint");
  assertEquals(
    source.step("users id name password password_new:smallint"),
    ["shop.users"],
  );
});

Deno.test("a table of exclude frees its new name when it is dropped or renamed", () => {
  for (const sql of ["drop table open", "rename table open to _x"]) {
    const source = new Follower([], { exclude: ["_*"] }).run(
      "rename table _secret to open",
    ).run(sql);
    assertEquals(source.step("open id"), []);
  }
});

Deno.test("a table waits that may have got excluded values with a partition", () => {
  const tables = ["old id card", "sales id card", "other id card"];
  for (
    const sql of [
      "alter table sales exchange partition p0 with table _spare",
      "ALTER TABLE `old` EXCHANGE PARTITION `p0` WITH TABLE `shop`.`sales`",
      "alter table sales convert table old to partition p1 values less than (9)",
    ]
  ) {
    const source = new Follower(tables, { exclude_columns: ["old.card"] }).run(
      sql,
    );
    assertEquals(source.sent("sales id card"), undefined, sql);
    for (const _ of [1, 2]) {
      assertEquals(source.step(...tables), ["shop.sales"]);
    }
    source.rules = { ...source.rules, exclude_columns: ["*.card"] };
    assertEquals(
      [source.step(...tables), source.sent("sales id card")],
      [[], "id"],
    );
  }
});
