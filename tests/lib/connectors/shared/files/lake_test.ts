import { assertEquals } from "@std/assert";
import {
  Lake,
  Leftovers,
} from "../../../../../lib/connectors/shared/files/lake.ts";
import { lakeTablesMax } from "../../../../../lib/connectors/shared/files/limits.ts";
import { ByteWriter } from "../../../../../lib/core/records/byte_writer.ts";
import { stageOf, textOf } from "../../../../fixtures/drivers/direct_stage.ts";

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
    [
      ["a%20b%2Fc+%C3%A9%3D%25", "5%", "%FF", ""],
      ["a b/c+é=%", "5%", "%FF", ""],
    ],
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

Deno.test("Leftovers finds the tables by their logs", () => {
  const leftovers = new Leftovers();
  leftovers.add("a/_delta_log/00000000000000000000.json");
  leftovers.add(".hoodie");
  leftovers.add(`b/c/metadata/00001-${uuid}.metadata.json`);
  leftovers.add("d/_SUCCESS");
  assertEquals(
    [...leftovers.tables],
    [["a/", "Delta Lake"], ["", "Hudi"], ["b/c/", "Iceberg"]],
  );
});

function faultOf(lake: Lake): string {
  try {
    lake.requireRows();
    return "";
  } catch (error) {
    return `${error}`;
  }
}

Deno.test("Lake has a fault while a listing has changes of Hudi or Iceberg", () => {
  const lake = new Lake("", {});
  const id = "0a1b2c3d-0000-4000-8000-0123456789ab";
  for (
    const [path, isFault] of [
      [`t/.${id}-0_20260101.log.1_0-1-2`, true],
      [`t/data/00000-4-${id}-00001-deletes.parquet`, true],
      // Each table of Hudi has such files for its own index.
      ["t/.hoodie/metadata/files/.files-0_000.log.1_0-0-0", false],
    ] as const
  ) {
    const leftovers = new Leftovers();
    leftovers.add(path);
    lake.report(leftovers);
    assertEquals(faultOf(lake).includes(path), isFault, path);
  }
});

Deno.test("Lake has a fault while a listing has more tables than it can follow", () => {
  const lake = new Lake("", {});
  for (const surplus of [0, 1, 0]) {
    const leftovers = new Leftovers();
    for (let n = 0; n < lakeTablesMax + surplus; n++) {
      leftovers.add(`t${n}/_delta_log`);
    }
    lake.adopt(leftovers);
    lake.report(leftovers);
    assertEquals(/at most 50000 tables/.test(faultOf(lake)), surplus > 0);
  }
});
