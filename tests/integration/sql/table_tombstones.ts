/** `tombstones: delete` of the sinks that write rows. Each sink runs this against its own database. */
import { assertEquals, assertStringIncludes } from "@std/assert";
import {
  bytesOf,
  type DirectSink,
} from "../../fixtures/drivers/direct_stage.ts";

export interface TableAccess {
  open(given: object): Promise<DirectSink>;
  execute(sql: string): unknown;
  /** The first column of each row, as text. */
  texts(sql: string): string[] | Promise<string[]>;
}

export const tombstone = (key: string) => ({
  key: bytesOf(key),
  metadata: { "kafka.tombstone": "true" },
});

export async function assertTombstonesDelete(
  database: TableAccess,
): Promise<void> {
  const open = (table: string, more = {}) =>
    database.open({
      table,
      on_conflict: "update",
      tombstones: "delete",
      ...more,
    });
  const large = "9007199254740993";
  await using byId = await open("by_id", { create: true, key: ["id"] });
  assertEquals(await byId.write([tombstone("1")]), ["ok"]);
  const results = await byId.write([
    ...["1", "2", "3", large, "9007199254740992"].map((id) =>
      `{"id":${id},"v":"old"}`
    ),
    tombstone("1"),
    tombstone('{"id":2}'),
    '{"id":2,"v":"new"}',
    tombstone(large),
    tombstone("404"),
    tombstone('{"other":3}'),
  ]);
  assertStringIncludes(results.pop()!, 'key column "id"');
  assertEquals(new Set(results), new Set(["ok"]));
  assertEquals(await database.texts("select id || v from by_id order by id"), [
    "2new",
    "3old",
    "9007199254740992old",
  ]);

  await database.execute(
    "create table pairs (a text, b text, primary key (a, b))",
  );
  await using pairs = await open("pairs", {
    columns: { a: "json.row.x", b: "json.row.b" },
  });
  const rows = ["1.1", "1.10"].map((x) =>
    JSON.stringify({ row: { x, b: "é\n" } })
  );
  const [, , one, whole] = await pairs.write([
    ...rows,
    tombstone("1.1"),
    tombstone('{"x":"1.10","b":"é\\n"}'),
  ]);
  assertStringIncludes(one!, "must have a value for the key column");
  assertEquals(
    [whole, await database.texts("select a from pairs")],
    ["ok", [
      "1.1",
    ]],
  );

  // Without the option, a row with the key and the text shows the delete as an empty text.
  await database.execute("create table latest (k text primary key, v text)");
  await using latest = await database.open({
    table: "latest",
    on_conflict: "update",
    columns: { k: "key", v: "text" },
  });
  await latest.write([{ key: bytesOf("7"), payload: bytesOf("old") }]);
  assertEquals(await latest.write([tombstone("7")]), ["ok"]);
  assertEquals(await database.texts("select k || '=' || v from latest"), [
    "7=",
  ]);
}
