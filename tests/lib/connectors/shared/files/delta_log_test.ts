import { assertEquals, assertMatch, assertRejects } from "@std/assert";
import { Code, ConveyorError } from "../../../../../lib/base/errors.ts";
import {
  DeltaLog,
  type LogFile,
} from "../../../../../lib/connectors/shared/files/delta_log.ts";
import { bytesOf } from "../../../../fixtures/drivers/direct_stage.ts";
import { parquetOf } from "../../../../fixtures/formats/parquet_bytes.ts";

function fileOf(version: number, end: string, bytes: Uint8Array): LogFile {
  return {
    name: `${`${version}`.padStart(20, "0")}.${end}`,
    size: bytes.length,
    modifiedMs: bytes.length,
    readAt: (byte, length) => bytes.subarray(byte, byte + length),
  };
}

const commit = (version: number, ...actions: object[]) =>
  fileOf(
    version,
    "json",
    bytesOf(actions.map((each) => JSON.stringify(each)).join("\n")),
  );
const add = (name: string, more = {}) => ({
  add: { path: `${name}.parquet`, ...more },
});
const remove = (name: string) => ({ remove: { path: `${name}.parquet` } });

/** The names from a to d that the table has. */
async function namesAfter(log: DeltaLog, ...files: LogFile[]): Promise<string> {
  await log.refresh(() => Promise.resolve(files));
  return [..."abcd"].filter((name) => !log.lacks(`${name}.parquet`)).join("");
}

Deno.test("DeltaLog starts at the last whole checkpoint, and follows the commits", async () => {
  const part = async (version: number, at: number, ...actions: object[]) =>
    fileOf(
      version,
      `checkpoint.000000000${at}.0000000002.parquet`,
      await parquetOf(actions),
    );
  const files = [
    await part(5, 1, add("a")),
    await part(5, 2, add("b"), remove("d")),
    commit(6, remove("a"), add("c")),
    await part(6, 1, add("b")),
  ];
  const log = new DeltaLog("");
  assertEquals(await namesAfter(log, ...files), "bc");
  assertEquals(await namesAfter(log, ...files, commit(7, remove("b"))), "c");
  assertEquals(log.obstacle, undefined);
  assertEquals(await namesAfter(log, commit(0, add("d"))), "d");
});

Deno.test("DeltaLog says why its files do not give the rows of the table", async () => {
  const first = commit(0, add("a"));
  const schemaString = '{"delta.columnMapping.physicalName":"col-1"}';
  for (
    const [second, names, obstacle] of [
      [
        commit(1, add("a", { deletionVector: {} }), remove("a")),
        "a",
        /deletion vectors/,
      ],
      [commit(1, { metaData: { schemaString } }), "a", /maps its columns/],
      [commit(2, add("b")), "abcd", /lacks the commit 1/],
      [commit(1, add("s3://other/b")), "abcd", /absolute paths/],
      [fileOf(1, "json", bytesOf("{")), "abcd", /line 1 is not JSON/],
    ] as const
  ) {
    const log = new DeltaLog("");
    assertEquals(await namesAfter(log, first, second), names);
    assertMatch(log.obstacle!, obstacle);
  }
  const outage = new ConveyorError(Code.Unavailable, "No answer");
  await assertRejects(() =>
    new DeltaLog("").refresh(() => Promise.reject(outage))
  );
});
