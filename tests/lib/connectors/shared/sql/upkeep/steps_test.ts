import { assert, assertEquals } from "@std/assert";
import { copiedComment } from "../../../../../../lib/connectors/shared/sql/definitions/copied_table.ts";
import type { FoundTable } from "../../../../../../lib/connectors/shared/sql/upkeep/editor.ts";
import {
  noInventoryYet,
  originOf,
} from "../../../../../../lib/connectors/shared/sql/upkeep/inventory.ts";
import {
  isMadeFromValues,
  nextInventory,
} from "../../../../../../lib/connectors/shared/sql/upkeep/pairing.ts";
import {
  canRefuse,
  isWaiting,
  stepsAfter,
  stepsBefore,
  type UpkeepStep,
} from "../../../../../../lib/connectors/shared/sql/upkeep/steps.ts";
import type {
  WantedPart,
  WantedTable,
} from "../../../../../../lib/connectors/shared/sql/upkeep/wanted_table.ts";

const postgres = { textType: "text", swapsTypes: true, hasStrictTypes: true };
const origin = originOf();
const key: WantedPart = {
  kind: "primary key",
  columns: ["id"],
  name: "",
  origin,
};
const required: WantedPart = {
  kind: "not null",
  columns: ["rate"],
  name: "",
  origin,
};
const unique: WantedPart = {
  kind: "unique index",
  columns: ["rate"],
  name: "one",
  origin,
  rule: {
    kind: "index",
    name: "one",
    isUnique: true,
    isPlain: true,
    parts: [],
  },
};

/** Without a type, the source lacks the column "rate". */
function plan(
  mode: WantedTable["mode"],
  parts: WantedPart[],
  rate = "integer",
): WantedTable {
  const columns = Object.entries({ id: "integer", ...rate && { rate } }).map((
    [name, sql],
  ) => (
    { name, type: { sql }, source: { name, shown: sql, isRequired: false } }
  ));
  return {
    origin,
    namesakeOrigin: origin,
    isNamesake: true,
    isCreated: false,
    mode,
    usedKey: mode === "update" ? ["id"] : undefined,
    columns,
    parts,
  };
}

/** The table that a first run leaves. */
function copied(...parts: WantedPart[]): FoundTable {
  const type = "integer";
  const columns = ["id", "rate"].map((
    name,
  ) => ({ name, type, mark: "copied", comment: copiedComment(type) } as const));
  const table = { name: "t", columns, parts, children: [], comment: "" };
  return {
    ...table,
    comment: nextInventory(plan("replace", parts), table, "end")!,
  };
}

function wordsOf(step: UpkeepStep): string {
  if ("part" in step) return `${step.kind} ${step.part.kind}`;
  if (step.kind !== "retype") return step.kind;
  const types = step.types.map(({ sql }) => sql).join(" or ");
  return types
    ? `${step.isRequired ? "require" : "try"} ${types}`
    : "swap type";
}

function run(wanted: WantedTable, found: FoundTable): string {
  return [
    ...stepsBefore(wanted, found, postgres).map(wordsOf),
    "rows",
    ...stepsAfter(wanted, found).map(wordsOf),
  ].join(", ");
}

Deno.test("a rule goes before the rows, and comes after them", () => {
  assertEquals(
    run(plan("replace", [key, unique]), copied(key, unique)),
    "rows",
  );
  assertEquals(
    run(plan("replace", [unique]), copied(required)),
    "drop not null, rows, add unique index",
  );
});

Deno.test("only a replace drops a lost column", () => {
  assertEquals(
    run(plan("replace", [], ""), copied(required)),
    "drop not null, rows, drop column",
  );
  assertEquals(
    run(plan("append", [], ""), copied(required)),
    "drop not null, rows",
  );
});

Deno.test("the user's rules stay, and so do those of an unknown owner", () => {
  const found = { ...copied(), parts: [required, unique] };
  assertEquals(run(plan("replace", []), found), "rows");
  assertEquals(
    run(plan("replace", []), { ...found, comment: "" }),
    "keep unknown not null, keep unknown unique index, rows",
  );
});

Deno.test("a unique index gives way to an append only beside a primary key", () => {
  assertEquals(
    run(plan("append", [key, unique]), copied(key, unique)),
    "lift unique index, rows",
  );
  assertEquals(run(plan("append", [unique]), copied(unique)), "rows");
});

Deno.test("a unique index gives way if two rows of an update exchange their values", () => {
  const wanted = plan("update", [key, unique]);
  const steps = stepsBefore(wanted, copied(key, unique), postgres);
  assertEquals(steps.map(wordsOf), ["lift unique index"]);
  assertEquals(steps.map(isWaiting), [true]);
});

Deno.test("a plain index gives way to a row only if the origin has dropped or changed it", () => {
  const index = { ...unique, kind: "index" } as const;
  const afterRefusal = (wanted: WantedTable) =>
    stepsBefore(wanted, copied(key, index), postgres)
      .filter((it) => isWaiting(it) && canRefuse(it)).map(wordsOf);
  const without = plan("update", [key]);
  const changed = plan("update", [key, { ...index, columns: ["id"] }]);
  assertEquals(afterRefusal(without), ["lift index"]);
  assertEquals(afterRefusal(changed), ["drop index"]);
  assertEquals(afterRefusal(plan("update", [key, index])), []);
  assertEquals(afterRefusal({ ...without, origin: originOf("other") }), []);
});

Deno.test("a dropped part goes before a new type that it could block", () => {
  const wanted = plan("update", [key], "bigint");
  for (const kind of ["index", "unique index", "default", "counter"] as const) {
    assertEquals(
      run(wanted, copied(key, { ...required, kind })),
      `drop ${kind}, try bigint, rows`,
    );
  }
  assertEquals(
    run(wanted, copied(key, required)),
    "lift not null, try bigint, rows",
  );
});

Deno.test("another source changes no type before it brings a value", () => {
  const view = { ...plan("update", [], "date"), origin: originOf("other") };
  const [step] = stepsBefore(view, copied(key), postgres);
  assert(step?.kind === "watch");
  assertEquals(step.holds("2026-05-04"), false);
  assertEquals(
    stepsBefore(view, copied(key), postgres, ["rate"]).map(wordsOf),
    ["require date or text"],
  );
});

Deno.test("a type must change first if it could change a value", () => {
  assertEquals(run(plan("update", [], "smallint"), copied()), "rows");
  assertEquals(run(plan("update", [], "bigint"), copied()), "try bigint, rows");
  assertEquals(
    run(plan("update", [], "numeric(4,2)"), copied()),
    "require numeric(12,2) or text, rows",
  );
});

Deno.test("a time with fewer decimals needs no other type", () => {
  const type = "timestamp without time zone";
  const rate = {
    name: "rate",
    type,
    mark: "copied",
    comment: copiedComment(type),
  } as const;
  const wanted = plan("update", [], "timestamp(0) without time zone");
  assertEquals(run(wanted, { ...copied(), columns: [rate] }), "rows");
});

Deno.test("a replace leaves a type to its swap, except under a view", () => {
  const wanted = plan("replace", [], "numeric");
  const columns = copied().columns.map((it) => ({ ...it, isInView: true }));
  assertEquals(run(wanted, copied()), "swap type, rows, try numeric");
  assertEquals(
    run(wanted, { ...copied(), columns }),
    "require numeric, rows, try numeric",
  );
});

Deno.test("a table of SQLite is a copy only by a mark or a rule", () => {
  const wanted = { ...plan("append", []), columns: [] };
  const columns = copied().columns.map((it) => ({
    ...it,
    mark: "chosen" as const,
  }));
  const isCopy = (comment: string, ...parts: WantedPart[]) =>
    !isMadeFromValues(
      wanted,
      { ...copied(), columns, comment, parts },
      { hasStrictTypes: false },
    );
  assertEquals(
    isCopy("", key, { ...required, columns: ["id"] }, unique),
    false,
  );
  assertEquals(isCopy("", required), true);
  assertEquals(isCopy(noInventoryYet), true);
});

Deno.test("a view drops no rule, and another table adds none", () => {
  const other = { origin: originOf("other"), isNamesake: false };
  assertEquals(
    run({ ...plan("append", []), ...other }, copied(key, required)),
    "lift not null, rows",
  );
  assertEquals(
    run({ ...plan("append", [key, unique]), ...other }, copied(key)),
    "rows",
  );
});

Deno.test("a rule that the user has dropped stays away, without a new inventory", () => {
  const wanted = plan("replace", [key, { ...unique, origin: originOf("one") }]);
  const found = { ...copied(...wanted.parts), parts: [key] };
  assertEquals(run(wanted, found), "rows");
  assertEquals(nextInventory(wanted, found, "during"), found.comment);
  assertEquals(nextInventory(wanted, found, "end"), found.comment);
});
