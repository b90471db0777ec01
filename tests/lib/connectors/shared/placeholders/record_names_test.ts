import { assertEquals, assertMatch } from "@std/assert";
import { messageOf } from "../../../../../lib/base/errors.ts";
import { indexNaming } from "../../../../../lib/connectors/elasticsearch/index_names.ts";
import { tableNaming as postgresNaming } from "../../../../../lib/connectors/postgres/sink/table_names.ts";
import { tableNaming as sqliteNaming } from "../../../../../lib/connectors/sqlite/table_names.ts";
import { pathNaming } from "../../../../../lib/connectors/shared/files/path_names.ts";
import {
  namesFor,
  type Naming,
} from "../../../../../lib/connectors/shared/placeholders/record_names.ts";
import { batchOf } from "../../../../fixtures/drivers/batches.ts";
import { bytesOf } from "../../../../fixtures/drivers/direct_stage.ts";

/** The name or the error for each payload. A value that is no object becomes the field `a`. */
function named(
  template: string,
  naming: Naming,
  ...payloads: readonly unknown[]
): string[] {
  const nameOf = namesFor(template, naming);
  const batch = batchOf(payloads.map((each) => ({
    payload: bytesOf(
      JSON.stringify(each instanceof Object ? each : { a: each }),
    ),
    key: bytesOf("k"),
    metadata: { tier: "gold" },
    eventTime: { seconds: 1769867100n, nanos: 0 },
  })));
  return payloads.map((_, i) => {
    try {
      return nameOf(batch, i);
    } catch (error) {
      return messageOf(error);
    }
  });
}

Deno.test("namesFor() fills in the parts and the times of a record", () => {
  assertEquals(
    named(
      "{{ json.a }}/{{key}}-{{metadata.tier}}/{{date}}T{{hour}}/{{year}}{{month}}{{day}}/{{date(json.at)}}/{{month(json.at)}}",
      pathNaming,
      { a: 7, at: "2025-12-31T23:30:00-02:00" },
    ),
    ["7/k-gold/2026-01-31T13/20260131/2026-01-01/01"],
  );
  assertEquals(named("{{json.a}}{{key}}", pathNaming, "{{key}}"), ["{{key}}k"]);
});

Deno.test("namesFor() keeps a name with an unknown placeholder, as a stored pipeline can have", () => {
  assertEquals(named("t_{{a}}", sqliteNaming, "x"), ["t_{{a}}"]);
});

Deno.test("namesFor() refuses a record without a usable value, and names the field", () => {
  const odd = [{}, null, "", "a\0", "\ud800", "x".repeat(2_000)];
  for (const words of named("t_{{json.a}}", sqliteNaming, ...odd)) {
    assertMatch(words, /^The table needs "json.a"/);
  }
});

Deno.test("namesFor() refuses values that differ, and would share a target", () => {
  for (const naming of [sqliteNaming, postgresNaming, indexNaming]) {
    const [first, second, third] = named(
      "t_{{json.a}}",
      naming,
      "DE",
      "de",
      "DE",
    );
    assertEquals([first!.toLowerCase(), third], ["t_de", first]);
    assertMatch(second!, /records whose "json.a" is "DE", found "de"/);
  }
  const pairs = [{ a: "x_y", b: "z" }, { a: "x", b: "y_z" }];
  assertMatch(
    named("{{json.a}}_{{json.b}}", pathNaming, ...pairs)[1]!,
    /"x_y_z" has the records whose/,
  );
});

Deno.test("a value stays one name of a path", () => {
  const values = [
    "..",
    ".",
    "../up",
    "/a",
    "a\\b",
    "a%2Fb",
    ".x",
    "São P.",
    "a\n",
  ];
  assertEquals(
    named("{{json.a}}", pathNaming, ...values),
    [
      "%2E.",
      "%2E",
      "%2E.%2Fup",
      "%2Fa",
      "a%5Cb",
      "a%252Fb",
      "%2Ex",
      "São P.",
      "a%0A",
    ],
  );
  assertMatch(
    named("{{json.a}}", pathNaming, "ü".repeat(128))[0]!,
    /255 bytes/,
  );
});

Deno.test("a value stays inside one name of PostgreSQL", () => {
  assertEquals(
    named("Shop.{{json.a}}", postgresNaming, "DE", "other.t", 'a"; --', " a"),
    ["shop.de", 'shop."other.t"', 'shop."a""; --"', 'shop." a"'],
  );
  assertEquals(
    named('"a.""b"."T_{{json.a}}"', postgresNaming, "DE", "de"),
    ['"a.""b"."T_DE"', '"a.""b"."T_de"'],
  );
  const [long, own] = named(
    "{{json.a}}",
    postgresNaming,
    "ü".repeat(32),
    "PG_class",
  );
  assertMatch(long!, /at most 63 bytes/);
  assertMatch(own!, /must not belong to PostgreSQL/);
});

Deno.test("a value names nothing of SQLite or Elasticsearch itself, and no list of indexes", () => {
  assertMatch(
    named("{{json.a}}", sqliteNaming, "SQLite_master")[0]!,
    /^The table must not/,
  );
  for (
    const words of named(
      "{{json.a}}",
      indexNaming,
      ".security",
      "a,b",
      "*",
      "_all",
    )
  ) {
    assertMatch(words, /^The index must/);
  }
});
