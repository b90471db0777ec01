import { assertEquals } from "@std/assert";
import { mirrorKeptPartitionsMax } from "../../../../lib/mirror/limits.ts";
import type {
  SourceTable,
  TableNotice,
} from "../../../../lib/data/table_change.ts";
import {
  keepsUnnamedRows,
  keptRows,
  presentRows,
} from "../../../../lib/mirror/migrations/partitions.ts";
import {
  descriptionOf,
  planMigration,
  planStart,
} from "../../../../lib/mirror/migrations/steps.ts";

/** Each column is `id:name`, and maybe `:type`. The first one is the key. */
function announced(
  list: string,
  more: Partial<TableNotice> = {},
  name = "t",
): [SourceTable, TableNotice] {
  const parts = list.split(" ").map((each) => each.split(":"));
  const columns = parts.map(([, name, type = "text"]) =>
    [name!, type] as const
  );
  const details = parts.map(([id]) => ({ id: id! }));
  return [
    { origin: "o", schema: "s", name, key: [columns[0]![0]], columns },
    { kind: "table", types: [], details, ...more },
  ];
}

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
    [["rename column id key"], ["drop partition p true"], [], [
      "drop partition p false",
    ]],
  );
  const { after } = planMigration(
    descriptionOf(...first),
    ...without("keep"),
    "x",
  );
  assertEquals(keptRows(after), [[{ column: "key", among: ["1"] }]]);
});

Deno.test("planMigration() joins the oldest kept partitions, and still spares their rows", () => {
  const by = { method: "range", columns: ["id"] } as const;
  const partitions = Array.from(
    { length: mirrorKeptPartitionsMax + 2 },
    (_, n) => ({
      ...{ id: `${n}`, schema: "s", name: "p", bound: "" },
      rows: [{ column: "id", from: `${n}`, below: `${n + 1}` }],
    }),
  );
  const before = descriptionOf(
    ...announced("1:id", { partitioning: { by, partitions } }),
  );
  const none = announced("1:id", {
    partitioning: { by, partitions: [], missing: "keep" },
  });
  const rows = keptRows(planMigration(before, ...none, "x").after);
  assertEquals([rows.length, rows[0]], [mirrorKeptPartitionsMax, [{
    column: "id",
    from: "0",
    below: "3",
  }]]);
});

Deno.test("planStart() empties an excluded column at the first copy that is announced", () => {
  const excluded = [{ id: "2", name: "secret" }];
  const { steps, after } = planStart(
    ...announced("1:id", { excluded, hasCopy: true }),
  );
  assertEquals([steps, after.unchecked], [[], ["secret"]]);
  const next = planMigration(after, ...announced("1:id", { excluded }), "x");
  assertEquals([next.steps, next.after.unchecked], [[{
    kind: "empty column",
    name: "secret",
  }], undefined]);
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

Deno.test("an archive names the rows of hash partitions by their parent, or else doubts all rows", () => {
  const by = { method: "list", columns: ["id"] } as const;
  const part = (id: string, more: object) => ({
    id,
    schema: "s",
    name: id,
    bound: "",
    ...more,
  });
  const among = (value: string) => [{ column: "id", among: [value] }];
  const two = part("two", { rows: among("2") }), rest = part("rest", {});
  const archive = (...partitions: typeof two[]) =>
    announced("1:id", {
      isArchive: true,
      partitioning: { by, partitions, missing: "keep" },
    });
  const first = descriptionOf(
    ...archive(
      part("one", { by, rows: among("1") }),
      part("hash", { parent: "one" }),
      two,
      rest,
    ),
  );
  const after = (next: ReturnType<typeof announced>) =>
    planMigration(first, ...next, "x").after;
  assertEquals(keptRows(after(archive(two, rest))), [among("1")]);
  assertEquals(presentRows(after(archive(two, rest))), [among("2")]);
  assertEquals(presentRows(after(archive(two))), []);
  assertEquals(presentRows(after(announced("1:id", { isArchive: true }))), []);
  assertEquals(presentRows(after(announced("1:id"))), undefined);
});

Deno.test("an archive doubts all rows once it had too many partitions to list or to remember", () => {
  const by = { method: "range", columns: ["id"] } as const;
  const listing = (length: number, missing: "keep" | "drop" = "keep") => {
    const partitions = Array.from({ length }, (_, n) => ({
      id: `${n}`,
      schema: "s",
      name: `p${n}`,
      bound: "",
      rows: [{ column: "id", from: `${2 * n}`, below: `${2 * n + 1}` }],
    }));
    return announced("1:id", {
      isArchive: true,
      partitioning: { by, partitions, missing },
    });
  };
  const unlisted = announced("1:id", { isArchive: true });
  const doubts = (first: typeof unlisted, ...later: typeof first[]) =>
    keepsUnnamedRows(later.reduce(
      (before, next) => planMigration(before, ...next, "x").after,
      planStart(...first).after,
    ));
  assertEquals(doubts(listing(mirrorKeptPartitionsMax), listing(0)), false);
  assertEquals(doubts(listing(mirrorKeptPartitionsMax + 1), listing(0)), true);
  assertEquals(doubts(unlisted, listing(1)), true);
  assertEquals(doubts(unlisted, listing(1, "drop")), false);
});
