import { assertEquals } from "@std/assert";
import {
  type KeyedTable,
  planKeys,
} from "../../../../../../lib/connectors/shared/sql/definitions/foreign_keys.ts";
import { planTable } from "../../../../../../lib/connectors/shared/sql/definitions/plan.ts";
import { copyPurpose } from "../../../../../../lib/connectors/shared/sql/definitions/purposes.ts";

/** The keys of the table "self" to each table of the run, and to one outside. */
function keysOf(on_conflict: "error" | "update", hasDrafts: boolean) {
  const names = ["earlier", "self", "later"];
  const keys = [...names, "outside"].map((name) => ({
    name,
    columns: ["a"],
    parent: { schema: "s", name },
    referenced: ["id"],
    actions: "",
  }));
  const definition = planTable(
    { family: "", columns: [], indexes: [], keys, leftOut: [] },
    copyPurpose,
  );
  const all = names.map((name): KeyedTable => ({
    options: { on_conflict },
    target: {
      table: name,
      current: name,
      bareName: name,
      source: { schema: "s", name, definition },
    },
  }));
  const namesIn = ({ target }: KeyedTable) => (column: string) =>
    `${column} of ${target.table}`;
  return planKeys(all[1]!, all, hasDrafts, namesIn);
}

Deno.test("planKeys() leaves out a key that could refuse an update", () => {
  const built = (...args: Parameters<typeof keysOf>) =>
    keysOf(...args).flatMap(({ rule }) => rule?.name ?? []);
  assertEquals(built("update", false), ["earlier"]);
  assertEquals(built("update", true), ["earlier", "self", "later"]);
  assertEquals(built("error", false), ["earlier", "self", "later"]);
});

Deno.test("planKeys() marks the keys whose parent can come too late", () => {
  const marked = (hasDrafts: boolean) =>
    keysOf("error", hasDrafts).filter((it) => it.mayRefuse)
      .map((it) => it.source.name);
  assertEquals(marked(false), ["self", "later", "outside"]);
  assertEquals(marked(true), ["outside"]);
});

Deno.test("planKeys() has the target's names at both ends", () => {
  const { columns, referenced } = keysOf("error", false)[0]!.rule!;
  assertEquals([columns, referenced], [["a of self"], ["id of earlier"]]);
});
