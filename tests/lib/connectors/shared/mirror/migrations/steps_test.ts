import { assertEquals } from "@std/assert";
import type {
  SourceTable,
  TableNotice,
} from "../../../../../../lib/core/records/table_change.ts";
import { keptRows } from "../../../../../../lib/connectors/shared/mirror/migrations/partitions.ts";
import {
  descriptionOf,
  planMigration,
  planStart,
} from "../../../../../../lib/connectors/shared/mirror/migrations/steps.ts";
import { announced } from "./announced.ts";

/** The steps of each migration, as short texts. */
function stepsOf(
  first: [SourceTable, TableNotice],
  ...later: typeof first[]
): string[][] {
  let before = descriptionOf(...first);
  return later.map((each) => {
    const { steps, after } = planMigration(before, ...each, "x");
    before = after;
    return steps.map((step) =>
      Object.values(step).map((it) => it?.name ?? `${it}`).join(" ")
    );
  });
}

Deno.test("planMigration() renames a table, and swaps columns through a free name", () => {
  assertEquals(
    stepsOf(announced("1:id 2:a 3:b"), announced("1:key 2:b 3:a", {}, "u")),
    [[
      "rename table t u u_old_x",
      "rename column id key",
      "rename column a a_old_x",
      "rename column b a",
      "rename column a_old_x b",
    ]],
  );
});

Deno.test("planMigration() sets a dropped column aside when another one needs its name", () => {
  assertEquals(
    stepsOf(
      announced("1:id 2:a 3:b"),
      announced("1:id 3:b"),
      announced("1:id 3:b"),
      announced("1:id 3:a"),
    ),
    [["drop column a"], [], ["rename column a a_old_x", "rename column b a"]],
  );
});

Deno.test("planMigration() adds and retypes columns before it changes the key", () => {
  const details = [{ id: "3", fill: "7" }, { id: "2" }];
  assertEquals(
    stepsOf(
      announced("1:id 2:n:integer"),
      announced("3:id 2:n:bigint", { details }),
    ),
    [[
      "rename column id id_old_x",
      "add column id,text 7",
      "retype n,integer n,bigint true",
      "new key id_old_x id",
      "drop column id_old_x",
    ]],
  );
});

Deno.test("planMigration() empties an excluded column once, and fills it if it comes back", () => {
  const excluded = announced("1:id", { excluded: [{ id: "2", name: "b" }] });
  assertEquals(
    stepsOf(announced("1:id 2:a"), excluded, excluded, announced("1:id 2:b")),
    [["empty column a"], [], ["rename column a b", "add column b,text null"]],
  );
});

Deno.test("planMigration() drops or keeps a missing partition only when the notice says so", () => {
  const rows = [{ column: "id", among: ["1"] }];
  const one = { id: "7", schema: "s", name: "p", bound: "", rows };
  const by = { method: "list", columns: ["id"] } as const;
  const first = announced("1:id", { partitioning: { by, partitions: [one] } });
  const without = (missing?: "drop" | "keep") =>
    announced("1:key", {
      partitioning: { by, partitions: [], ...missing && { missing } },
    });
  assertEquals(
    stepsOf(
      first,
      without(),
      without("keep"),
      without("keep"),
      without("drop"),
    ),
    [
      ["rename column id key"],
      ["drop partition p true"],
      [],
      ["drop partition p false"],
    ],
  );
  const { after } = planMigration(
    descriptionOf(...first),
    ...without("keep"),
    "x",
  );
  assertEquals(keptRows(after), [[{ column: "key", among: ["1"] }]]);
});

Deno.test("planStart() empties an excluded column at the first copy that is announced", () => {
  const excluded = [{ id: "2", name: "secret" }];
  const { steps, after } = planStart(
    ...announced("1:id", { excluded, hasCopy: true }),
  );
  assertEquals([steps, after.unchecked], [[], ["secret"]]);
  const next = planMigration(after, ...announced("1:id", { excluded }), "x");
  assertEquals(
    [next.steps, next.after.unchecked],
    [[{
      kind: "empty column",
      name: "secret",
    }], undefined],
  );
});

Deno.test("planMigration() also empties the dropped column whose name an excluded one has taken", () => {
  const { after } = planMigration(
    descriptionOf(...announced("1:id 2:pin")),
    ...announced("1:id 3:pin"),
    "x",
  );
  const { steps } = planMigration(
    after,
    ...announced("1:id", { excluded: [{ id: "3", name: "pin" }] }),
    "y",
  );
  assertEquals(
    steps,
    ["pin_old_x", "pin"].map((name) => ({ kind: "empty column", name })),
  );
});
