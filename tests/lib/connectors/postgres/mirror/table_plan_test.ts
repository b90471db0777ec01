import { assertEquals } from "@std/assert";
import {
  isBound,
  isChosen,
  planColumns,
  planRules,
  rowsSql,
} from "../../../../../lib/connectors/postgres/mirror/table_plan.ts";
import { newState } from "../../../../../lib/connectors/postgres/mirror/table_state.ts";
import type { TargetColumn } from "../../../../../lib/connectors/postgres/mirror/target_table.ts";
import type {
  SourceTable,
  TableNotice,
} from "../../../../../lib/core/records/table_change.ts";

const source: SourceTable = {
  ...{ origin: "o", schema: "s", name: "t", key: ["id"] },
  columns: [["id", "bigint"], ["a", "uuid"], ["b", "integer"], ["c", "date"]],
};
const details = source.columns.map(([id]) => ({ id, isRequired: id === "id" }));
const column = (name: string, type: string, more = {}) =>
  ({ name, type, ...more }) as TargetColumn;

Deno.test("planColumns() tells what can be altered from what must be built again", () => {
  const columns = [
    column("id", "integer", { isAlwaysIdentity: true }),
    column("a", "integer"),
    column("b", "integer", { isGenerated: true }),
  ];
  const state = { ...newState, types: null };
  assertEquals(planColumns(source, { details }, { columns }, state).freed, []);
  const notice = { details, serials: [] };
  assertEquals(planColumns(source, notice, { columns }, state), {
    added: [["c", "date"]],
    widened: [["id", "bigint"]],
    freed: ['alter "b" drop expression if exists'],
    misfits: ["a"],
    loose: [],
  });
});

Deno.test("isChosen() keeps the user's type, unless a migration needs another", () => {
  const cases = [
    ["boolean", undefined, "smallint", true],
    ["boolean", "smallint", "integer", true],
    ["boolean", "smallint", "text", false],
    ["uuid", "character varying(32)", "text", true],
    ["real", "numeric(9,2)", "numeric(9,4)", true],
    ["smallint", "bigint", "integer", true],
    ["smallint", "integer", "bigint", false],
    ["bigint", "integer", "numeric(12,2)", false],
    ["public.mood_old_1", "public.mood", "public.mood", false],
  ] as const;
  for (const [found, old, now, stays] of cases) {
    const state = { ...newState, types: old ? [["v", old] as const] : [] };
    assertEquals(isChosen(found, ["v", now], state), stays, `${found} ${now}`);
  }
});

Deno.test("planRules() relaxes only what the source had, and nothing for a repeat", () => {
  const rule = (name: string) => ({ id: name, name });
  const gone = rule("gone"), old = rule("old"), same = rule("same");
  const now = [{ id: "old", name: "new" }, { id: "other", name: "same" }];
  const notice: TableNotice = {
    kind: "table",
    types: [],
    details,
    constraints: now.map((each) => ({ ...each, definition: "" })),
    excluded: [{ id: "9", name: "secret" }],
  };
  const columns = ["id", "a", "b", "secret"].map((name) =>
    column(name, "text", { isNotNull: true })
  );
  const state = {
    ...newState,
    constraints: [gone, old, same],
    required: ["id", "a"],
    types: source.columns.map(([name, type]) => [name, type] as const),
  };
  assertEquals(planRules(source, notice, { columns }, state, false), {
    dropped: [gone],
    renamed: [[old, "new"]],
    optional: ["a", "secret"],
    state: { ...state, constraints: now, required: ["id"] },
  });
  assertEquals(planRules(source, notice, { columns }, state, true), {
    dropped: [],
    renamed: [],
    optional: ["secret"],
    state: { ...state, constraints: [...now, gone, old] },
  });
});

Deno.test("rowsSql() keeps values as text", () => {
  assertEquals(rowsSql([]), "(false)");
  assertEquals(
    rowsSql([[{ column: "a", among: ["it's"] }, { column: "b", below: "2" }]]),
    `(t."a" in (E'it''s') and t."b" < E'2')`,
  );
});

Deno.test("isBound() takes only what the server prints", () => {
  const bounds = {
    "DEFAULT": true,
    "FOR VALUES IN ('a''b', NULL, 1.5, true)": true,
    "FOR VALUES FROM (MINVALUE, '-1') TO ('2024-01-01', MAXVALUE)": true,
    "FOR VALUES WITH (modulus 2, remainder 1)": true,
    "FOR VALUES IN (now())": false,
    "DEFAULT; select": false,
  };
  for (const [text, is] of Object.entries(bounds)) {
    assertEquals(isBound(text), is, text);
  }
});
