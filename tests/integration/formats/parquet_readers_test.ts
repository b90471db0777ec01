/**
 * pyarrow, pandas and DuckDB read what the sink writes, at their defaults and with all values. Each night
 * is a new sink that knows only the files.
 */
import { assertEquals, assertMatch } from "@std/assert";
import { fileSink } from "../../../lib/connectors/file/definition.ts";
import { driver } from "../../../lib/connectors/file/sink.ts";
import type { DataType } from "../../../lib/connectors/shared/column_types/data_type.ts";
import { ClusterTypes } from "../../fixtures/drivers/cluster_types.ts";
import {
  bytesOf,
  openSink,
  optionsOf,
} from "../../fixtures/drivers/direct_stage.ts";
import { parquetOf } from "../../fixtures/formats/parquet_bytes.ts";
import { inFolder } from "../../fixtures/process/in_folder.ts";
import { testOrSkip } from "../../fixtures/process/test_or_skip.ts";
import { peers, peersMissing } from "../../fixtures/servers/parquet_peers.ts";

type Row = Record<string, unknown>;

interface Load {
  /** For each night, the JSON of the field `v` of its records. Undefined leaves the field out. */
  readonly nights: readonly (readonly (string | undefined)[])[];
  /** The mark of the cells: "n" if the empty ones had no quotes. */
  readonly cells?: "n" | "t";
  readonly announced?: DataType;
  readonly options?: object;
  /** The type of `v` in DuckDB, and its values in all readers. */
  readonly type: string;
  readonly values: readonly unknown[];
}

const uuid = "00112233-4455-6677-8899-aabbccddeeff";
const votes = Array.from({ length: 12 }, (_, n) => ({ [`u${n}`]: n }));
const byV = { partition_by: ["json.v"] };

const loads: Record<string, Load> = {
  "null, then numbers": {
    nights: [["null"], ["2.5"]],
    type: "DOUBLE",
    values: [null, 2.5],
  },
  "a new field": {
    nights: [[undefined], ['"a"'], [undefined]],
    type: "VARCHAR",
    values: [null, "a", null],
  },
  "a new field of a struct": {
    nights: [["{}"], ['{"a":"x"}'], ['{"b":[true]}']],
    type: "STRUCT(a VARCHAR, b BOOLEAN[])",
    values: [{ a: null, b: null }, { a: "x", b: null }, { a: null, b: [true] }],
  },
  "integers, then a fraction": {
    nights: [["1"], ["2.5"], ["3"]],
    type: "DOUBLE",
    values: [1, 2.5, 3],
  },
  "a long integer, then a fraction": {
    nights: [["9007199254740993"], ["0.25"]],
    type: "DECIMAL(38,2)",
    values: ["9007199254740993.00", "0.25"],
  },
  "a fraction, then a long integer": {
    nights: [["0.125"], ["9007199254740993"]],
    type: "DECIMAL(38,3)",
    values: ["0.125", "9007199254740993.000"],
  },
  "a number, then a text": {
    nights: [["1"], ['"n/a"']],
    type: "VARCHAR",
    values: ["1", "n/a"],
  },
  "mixed scalars, then a number": {
    nights: [['"01067"', "1.50", "true"], ["7"]],
    type: "VARCHAR",
    values: ["01067", "1.50", "true", "7"],
  },
  "mixed scalars without inference": {
    nights: [["1"], ['"n/a"']],
    options: { infer_types: false },
    type: "JSON",
    values: ["1", '"n/a"'],
  },
  "points, then lines": {
    nights: [["[1.5,2]"], ["[[1,2]]"]],
    type: "JSON[]",
    values: [["1.5", "2"], ["[1,2]"]],
  },
  "ids as keys": {
    nights: [
      votes.slice(0, 2).map((each) => JSON.stringify(each)),
      votes.slice(2).map((each) => JSON.stringify(each)),
    ],
    type: "MAP(VARCHAR, BIGINT)",
    values: votes,
  },
  "dates, then timestamps": {
    nights: [['"2026-01-31"'], ['"1969-12-31 23:59:59.5"']],
    type: "TIMESTAMP",
    values: ["2026-01-31 00:00:00", "1969-12-31 23:59:59.500000"],
  },
  "timestamps with offsets": {
    nights: [['"2026-01-31T08:00+05:30"', '"2026-01-31T08:00:01-0100"']],
    type: "TIMESTAMP WITH TIME ZONE",
    values: ["2026-01-31 02:30:00+00:00", "2026-01-31 09:00:01+00:00"],
  },
  "nanoseconds, and a year that they cannot hold": {
    nights: [['"2026-01-31T08:00:00.000000001"', '"9999-12-31T00:00:00"']],
    type: "VARCHAR",
    values: ["2026-01-31T08:00:00.000000001", "9999-12-31T00:00:00"],
  },
  "cells with numbers": {
    nights: [['"-1"', '""'], ['".5"', '"1e-3"']],
    cells: "n",
    type: "DOUBLE",
    values: [-1, null, 0.5, 0.001],
  },
  "cells with booleans": {
    nights: [['""'], ['"True"', '"false"']],
    cells: "n",
    type: "BOOLEAN",
    values: [null, true, false],
  },
  "cells with numbers, then a code": {
    nights: [['"12"'], ['"007"', '""']],
    cells: "n",
    type: "VARCHAR",
    values: ["12", "007", null],
  },
  "cells without inference": {
    nights: [['"12"', '""']],
    cells: "n",
    options: { infer_types: false },
    type: "VARCHAR",
    values: ["12", ""],
  },
  "announced UUIDs": {
    nights: [[`"${uuid}"`]],
    announced: { kind: "uuid" },
    type: "UUID",
    values: [uuid],
  },
  "announced unsigned integers": {
    nights: [["18446744073709551615", "1"]],
    announced: { kind: "ulong" },
    type: "UBIGINT",
    values: ["18446744073709551615", 1],
  },
  "announced integers of 8 bits, then a larger integer": {
    nights: [["255"], ["-300"]],
    announced: { kind: "utiny" },
    type: "BIGINT",
    values: [255, -300],
  },
  "announced cents, divided by 100": {
    nights: [["12", "12.5"]],
    announced: { kind: "int" },
    type: "DOUBLE",
    values: [12, 12.5],
  },
  "partitions of texts": {
    nights: [['"DE"', "null"], ['"a b/ä"', undefined]],
    options: byV,
    type: "VARCHAR",
    values: ["DE", null, "a b/ä", null],
  },
  "partitions of integers": {
    nights: [['"1"', '""'], ['"-20"']],
    cells: "n",
    options: byV,
    type: "BIGINT",
    values: [1, null, -20],
  },
  "partitions of quoted integers": {
    nights: [['""', '"1"']],
    cells: "t",
    options: byV,
    type: "BIGINT",
    values: [null, 1],
  },
  "partitions of dates": {
    nights: [['"2026-01-31"', "null"]],
    options: byV,
    type: "DATE",
    values: ["2026-01-31", null],
  },
  "partitions of integers, then a text": {
    nights: [["1"], ['"x"']],
    options: byV,
    type: "VARCHAR",
    values: ["1", "x"],
  },
  "partitions with leading zeros": {
    nights: [['"007"', "null"], ['"12"']],
    options: byV,
    type: "VARCHAR",
    values: ["007", null, "12"],
  },
  "partitions with the name of another field": {
    nights: [['"2026-01-31 08:00:00"'], ["null"]],
    options: { partition_by: ["v=date(json.v)"] },
    type: "TIMESTAMP",
    values: ["2026-01-31 08:00:00", null],
  },
};

/** Returns the warnings. */
async function night(
  options: object,
  payloads: readonly string[],
  { cells, announced }: Partial<Load> = {},
): Promise<string> {
  const cluster = new ClusterTypes(), stage = cluster.stage("out");
  if (announced) {
    await cluster.stage("in").types
      .announce({ kind: "object", fields: [["v", announced]] });
  }
  const given = optionsOf(fileSink, { format: "parquet", ...options });
  await using sink = await openSink(driver, given, stage);
  const results = await sink.write(payloads.map((json) => (
    { payload: bytesOf(json), ...cells && { cells } }
  )));
  assertEquals(results, payloads.map(() => "ok"));
  await sink.finish();
  return stage.logged.join("\n");
}

async function readers(folder: string, paths: readonly string[]) {
  const found: Record<
    string,
    { types: Row } & Record<"duckdb" | "pyarrow" | "pandas", Row[]>
  > = JSON.parse(await peers(folder, "readers", ...paths));
  return (path: string, name: string) => {
    const { types, ...rows } = found[path]!;
    const columns = Object.values(rows).map((rows) =>
      rows.sort((a, b) => Number(a.id) - Number(b.id)).map((row) => row[name])
    );
    return [types[name], ...columns];
  };
}

testOrSkip(
  peersMissing,
  "three readers find all values of several nights, in a folder and in one file",
  (t) =>
    inFolder(async (folder) => {
      const runs = Object.entries(loads).flatMap(([name, load], n) => [
        { name, load, option: "folder", path: `${n}` },
        ...load.options ? [] : [
          {
            name: `${name}, in one file`,
            load,
            option: "path",
            path: `${n}.parquet`,
          },
        ],
      ]);
      for (const { load, option, path } of runs) {
        let id = 0;
        for (const values of load.nights) {
          await night(
            { [option]: `${folder}/${path}`, ...load.options },
            values.map((v) => `{"id":${id++}${v ? `,"v":${v}` : ""}}`),
            load,
          );
        }
      }
      const column = await readers(folder, runs.map(({ path }) => path));
      for (const { name, load: { type, values }, path } of runs) {
        await t.step(
          name,
          () => assertEquals(column(path, "v"), [type, values, values, values]),
        );
      }
    }),
);

testOrSkip(
  peersMissing,
  "a folder that exists keeps its form and its files, until the advice of the warning is followed",
  () =>
    inFolder(async (folder) => {
      const [old, other] = [`${folder}/old`, `${folder}/other`];
      const first = await parquetOf(['{"id":0,"n":"1","day":"2026-01-30"}']);
      for (const each of [old, other]) Deno.mkdirSync(each);
      Deno.writeFileSync(`${old}/0.parquet`, first);
      assertMatch(
        await night({ folder: old }, [
          '{"id":"1","n":"","day":"2026-01-31","more":"2"}',
        ], { cells: "n" }),
        /set rewrite: true.*"more"/s,
      );
      assertEquals(Deno.readFileSync(`${old}/0.parquet`), first);
      assertEquals(await night({ folder: old, rewrite: true }, []), "");

      await peers(other, "foreign", "0.parquet");
      const foreign = Deno.readFileSync(`${other}/0.parquet`);
      assertEquals(await night({ folder: other }, ['{"id":1,"n":2}']), "");
      assertMatch(
        await night({ folder: other, rewrite: true }, ['{"id":2,"more":1}']),
        /move the file away.*"more".*0\.parquet.*another program/s,
      );
      assertEquals(Deno.readFileSync(`${other}/0.parquet`), foreign);
      Deno.removeSync(`${other}/0.parquet`);

      const column = await readers(folder, ["old", "other"]);
      const same = (
        type: string,
        values: unknown[],
      ) => [type, values, values, values];
      assertEquals(column("old", "n"), same("VARCHAR", ["1", ""]));
      assertEquals(column("old", "day")[0], "VARCHAR");
      assertEquals(column("old", "more"), same("VARCHAR", [null, "2"]));
      assertEquals(column("other", "id"), same("INTEGER", [1, 2]));
      assertEquals(column("other", "more"), same("BIGINT", [null, 1]));
    }),
);
