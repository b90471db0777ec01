import { assertEquals } from "@std/assert";
import {
  excluderOf,
  type ExclusionOptions,
  type Exclusions,
  type Review,
  review,
} from "../../../../../../lib/connectors/shared/mirror/backfill/exclusions.ts";
import { tableOf } from "../../../postgres/backfill/marks.ts";

type Tables = readonly ReturnType<typeof tableOf>[];
const first = tableOf("id name password");

/** Looks at the catalog once for each list. Returns the columns that each table then sends. */
function sent(
  looks: readonly Tables[],
  more: ExclusionOptions = {},
  isSent = false,
): string[] {
  const options = { exclude_columns: ["users.password"], ...more };
  let exclusions: Exclusions = {}, suspicions: ReadonlyMap<number, string>;
  // A second look must not end a suspicion.
  for (const tables of [...looks, looks.at(-1)!]) {
    ({ exclusions, suspicions } = review(
      JSON.parse(JSON.stringify(exclusions)),
      tables,
      options,
      () => isSent,
    ));
  }
  const isExcluded = excluderOf(exclusions, options);
  return looks.at(-1)!.map((table) =>
    suspicions.has(table.id)
      ? "waits"
      : table.streamed.flatMap((it) => isExcluded(table, it) ? [] : it.name)
        .join(" ")
  );
}

Deno.test("review() holds a column through renames, and what then takes its name", () => {
  const renamed = tableOf("id name digest", "people");
  assertEquals(sent([[first], [renamed]]), ["id name"]);
  assertEquals(sent([[first], [tableOf("id password name")]]), ["id"]);
  assertEquals(
    sent([[first], [renamed], [tableOf("id name - digest", "people")]]),
    ["id name"],
  );
  assertEquals(
    sent([[first], [renamed], [tableOf("id digest name", "people", 8)]]),
    ["id name"],
  );
});

Deno.test("review() lets a table wait whose new column may replace an excluded one", () => {
  const beside = tableOf("id name password newPassword");
  assertEquals(sent([[first], [beside]]), ["waits"]);
  assertEquals(sent([[first], [tableOf("id name - pin:int")]]), ["waits"]);
  assertEquals(sent([[first], [beside], [tableOf("id name - password")]]), [
    "id name",
  ]);
  assertEquals(
    sent([[first], [beside]], { include_columns: ['users."newPassword"'] }),
    ["id name newPassword"],
  );
  assertEquals(sent([[first], [tableOf("id name - hash")]]), ["waits"]);
  assertEquals(sent([[first], [tableOf("id name hash", "users", 8)]]), [
    "waits",
  ]);
  assertEquals(
    sent([[first], [tableOf("id name password bio password_set_at:time")]]),
    ["id name bio password_set_at"],
  );
  assertEquals(
    sent([[first], [tableOf("id name -")], [tableOf("id name - bio")]]),
    ["id name bio"],
  );
});

Deno.test("review() lets a new table wait that looks like the table of an excluded column", () => {
  const twin = tableOf("id name password", "users_new", 8);
  assertEquals(sent([[first], [first, twin]]), ["id name", "waits"]);
  assertEquals(sent([[first], [twin]]), ["waits"]);
  assertEquals(sent([[first], [first, twin], [{ ...twin, name: "users" }]]), [
    "id name",
  ]);
  assertEquals(sent([[first, twin]]), ["id name", "id name password"]);
  const beside = (columns: string) =>
    sent([[first], [first, tableOf(columns, "other", 8)]])[1];
  assertEquals(
    ["user_id password", "id name password_digest", "id name bio"].map(beside),
    ["waits", "waits", "id name bio"],
  );
  const old = tableOf("id name bio", "old", 5);
  assertEquals(
    sent([[first, old], [tableOf("id name hash", "accounts", 8), old]]),
    ["waits", "id name bio"],
  );
});

Deno.test("review() doubts a pattern that has never matched, unless its table was copied as it is", () => {
  const other = tableOf("id total", "orders", 8),
    renamed = tableOf("id name digest");
  assertEquals(sent([[renamed, other]]), ["waits", "id total"]);
  assertEquals(sent([[{ ...first, name: "people" }, other]]), [
    "waits",
    "id total",
  ]);
  assertEquals(sent([[renamed]], {}, true), ["id name digest"]);
});

Deno.test("review() doubts a table that was migrated before a wildcard held its columns", () => {
  const tables = [first, tableOf("id digest", "staff", 8)];
  const waiting = (...looks: ExclusionOptions[]): number[] => {
    let last: Review = { exclusions: {}, suspicions: new Map() };
    for (const [n, options] of looks.entries()) {
      // A table that waits leaves the cursor, so only the first look knows its past.
      const isMigrated = ({ id }: { id: number }) => n === 0 && id === 8;
      last = review(
        last.exclusions,
        tables,
        options,
        () => false,
        [],
        isMigrated,
      );
    }
    return [...last.suspicions.keys()];
  };
  const all = { exclude_columns: ["*.password"] };
  assertEquals(waiting(all, all), [8]);
  const named = { exclude_columns: ["*.password", "staff.digest"] };
  assertEquals(waiting(all, named, named), []);
  assertEquals(
    waiting(all, { ...all, include_columns: ["staff.id"] }, all),
    [],
  );
  assertEquals(waiting({ exclude_columns: ["users.password"] }), []);
});
