import { assertEquals } from "@std/assert";
import { Lake, Leftovers } from "../../../../lib/connector/files/lake.ts";
import { isLeftover } from "../../../../lib/formats/lake_names.ts";
import { ByteWriter } from "../../../../lib/data/byte_writer.ts";
import { stageOf, textOf } from "../../../fixtures/drivers/direct_stage.ts";

/** The row as a record of each file. */
function rowsIn(paths: readonly string[], base = "", row = "{}"): string[] {
  const lake = new Lake(base, {}, stageOf().log);
  for (const path of paths) lake.see(path);
  return paths.map((path) => {
    const payload = new ByteWriter().text(row);
    lake.columnsOf(path)?.addTo(payload, 0, new ByteWriter());
    return textOf(payload.written);
  });
}

Deno.test("Lake gives a column the type that holds all its folders", () => {
  const hive = "__HIVE_DEFAULT_PARTITION__";
  const columns: [string[], unknown[]][] = [
    [["2026", "-1", hive, "NULL"], [2026, -1, null, null]],
    [["10", "007"], ["10", "007"]],
    [["1.10", "2"], ["1.10", "2"]],
    [["99999999999999999999"], ["99999999999999999999"]],
    [["true", "false"], [true, false]],
    [["a%20b%2Fc+%C3%A9%3D%25", "5%", "%FF", ""], [
      "a b/c+é=%",
      "5%",
      "%FF",
      "",
    ]],
    [["DE", "NULL"], ["DE", null]],
    [["DE", "NULL", hive], ["DE", "NULL", null]],
    [['"%5C'], ['"\\']],
  ];
  for (const [folders, values] of columns) {
    assertEquals(
      rowsIn(folders.map((each) => `c=${each}/a.csv`)),
      values.map((c) => JSON.stringify({ c })),
    );
  }
});

Deno.test("Lake takes no column from a folder above the data set, or from the name of a file", () => {
  const path = "env=a/orders/y=1/m=2/x=3.csv";
  for (const base of ["env=a/orders/", "env=a/orders", "env=a/orders/y=1/"]) {
    assertEquals(rowsIn([path], base), ['{"y":1,"m":2}'], base);
  }
  assertEquals(rowsIn(["y=1/part-0"], "y=1/part-"), ['{"y":1}']);
  assertEquals(rowsIn(["YWJj==/=a/b.csv"]), ["{}"]);
});

Deno.test("Lake keeps the fields of a row, and announces the others", () => {
  const path = "year=2026/day=2026-01-31/a.jsonl";
  for (
    const [row, record] of [
      ['{"Year":"x"}', '{"Year":"x","day":"2026-01-31"}'],
      ['{"d\\u0061y":{"year":1} }', '{"d\\u0061y":{"year":1} ,"year":2026}'],
      ["[{}]", "[{}]"],
    ]
  ) assertEquals(rowsIn([path], "", row), [record]);
  const columns = new Lake("", {}, stageOf().log).columnsOf(path)!;
  const own = ["day", { kind: "string" }] as const;
  assertEquals(columns.typeWith({ kind: "object", fields: [own] }), {
    kind: "object",
    fields: [own, ["year", { kind: "long" }]],
  });
});

const uuid = "0b1c2d3e-4f50-4a6b-8c7d-9e0f1a2b3c4d";

Deno.test("isLeftover() knows the names of tools, and no name of a user", () => {
  const ofTools = `_SUCCESS ._SUCCESS.crc .part-0.parquet.crc _temporary
    _committed_123 _committed_vacuum45 _started_123 _metadata _common_metadata
    _spark_metadata y=1_$folder$ a.csv._COPYING_ .part-0-1.inprogress.${uuid}
    _part-0-1.in-progress _part-0-1.pending .hive-staging_hive_2026 _tmp.000000_0
    .spark-staging-${uuid} __magic_job-1 _impala_insert_staging _delta_log .hoodie
    .hoodie_partition_metadata ${uuid}.csv.metadata 00000-4-${uuid}-00001-deletes.parquet`;
  const ofUsers =
    `_notes.csv _metadata.csv _temporary.csv _started_jobs.csv a.crc
    _tmp.csv SUCCESS metadata v1.metadata.json orders-deletes.parquet 000000_0`;
  assertEquals(ofTools.split(/\s+/).filter((name) => !isLeftover(name)), []);
  assertEquals(ofUsers.split(/\s+/).filter((name) => isLeftover(name)), []);
});

Deno.test("Leftovers finds the tables by their logs", () => {
  const leftovers = new Leftovers();
  leftovers.add("a/_delta_log/00000000000000000000.json");
  leftovers.add(".hoodie");
  leftovers.add(`b/c/metadata/00001-${uuid}.metadata.json`);
  leftovers.add("d/_SUCCESS");
  assertEquals([...leftovers.tables], [
    ["a/", "Delta Lake"],
    ["", "Hudi"],
    ["b/c/", "Iceberg"],
  ]);
});
