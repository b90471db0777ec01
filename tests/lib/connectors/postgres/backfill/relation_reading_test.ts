import { assertEquals } from "@std/assert";
import type { MigrationOptions } from "../../../../../lib/connectors/postgres/backfill/copy_state.ts";
import { readingOf } from "../../../../../lib/connectors/postgres/backfill/relation_reading.ts";
import { copied, tableOf } from "./marks.ts";

/** `secret` is the number of an excluded column. */
function read(
  [before, change, now]: readonly [string, string, string?],
  { secret, id = 7, hasFullIdentity = false, key, ...options }:
    & MigrationOptions
    & {
      secret?: number;
      id?: number;
      hasFullIdentity?: boolean;
      key?: string[];
    } = {},
): string {
  const table = tableOf(change, "users", id);
  const reading = readingOf(
    { ...table, columns: table.streamed, hasFullIdentity },
    now ? { ...tableOf(now, "users", id), ...key && { key } } : undefined,
    copied([tableOf(before)]),
    {
      options: {
        ...options,
        ...secret && { exclude_columns: ["users.password"] },
      },
      isExcluded: (_, { number }) => number === secret,
    },
  );
  if (!reading) return "skip";
  return `${
    reading.columns.map(({ name }) => name).join(" ")
  } by ${reading.key}${reading.needsCopy ? ", copy" : ""}`;
}

Deno.test("readingOf() gives a change the names and the key of its own time", () => {
  const history = ["id a", "no b", "key c d"] as const;
  assertEquals(read(history), "no b by no");
  assertEquals(read(history, { hasFullIdentity: true }), "no b by no");
  assertEquals(read(history, { hasFullIdentity: true, key: ["c"] }), "skip");
  assertEquals(
    read(["id a", "id b", "id a"], { renames: "copy" }),
    "id b by id, copy",
  );
  assertEquals(read(["id a", "id a", "id - b"]), "id a by id, copy");
  assertEquals(read(["id a", "id a"]), "id a by id");
});

Deno.test("readingOf() sends no column that can be an excluded one", () => {
  assertEquals(
    read(["id !password", "id pw tmp", "id !digest -"], { secret: 2 }),
    "id by id",
  );
  assertEquals(
    read(["id a !password", "id x y", "id - !digest b"], { secret: 3 }),
    "skip",
  );
  assertEquals(read(["id !password", "id pw"], { secret: 2 }), "skip");
});

Deno.test("readingOf() skips a new table while another one has its name", () => {
  assertEquals(read(["id a", "id b", "id b"], { id: 8 }), "skip");
});
