import { assertEquals, assertThrows } from "@std/assert";
import { fileSink } from "../../../../../lib/connectors/file/definition.ts";
import { foldersOf } from "../../../../../lib/connectors/shared/files/partitions.ts";
import { batchOf } from "../../../../fixtures/drivers/batches.ts";
import {
  bytesOf,
  optionsOf,
} from "../../../../fixtures/drivers/direct_stage.ts";

const { partition_by } = optionsOf(fileSink, {
  folder: "out",
  partition_by: ["date(json.at)", "hour(json.at)"],
});
const foldersAt = (at: string): string =>
  foldersOf(
    partition_by!,
    batchOf([{ payload: bytesOf(JSON.stringify({ at })) }]),
    0,
  );

Deno.test("a partition has the date and the hour of a text in UTC", () => {
  for (
    const [at, date, hour] of [
      ["0001-01-01T00:00:00Z", "0001-01-01", "00"],
      ["0050-03-04T05:00:00+01:00", "0050-03-04", "04"],
      ["2024-02-29", "2024-02-29", "00"],
      ["2026-01-31 13:45", "2026-01-31", "13"],
      ["2026-01-31 23:45:00.123456-01", "2026-02-01", "00"],
      ["2026-01-01T05:29:59.999999999+0530", "2025-12-31", "23"],
      ["2026-01-31T23:45-05:00[America/New_York]", "2026-02-01", "04"],
      ["2026-01-31 23:45:00.5 -0500 EST", "2026-02-01", "04"],
    ]
  ) assertEquals(foldersAt(at!), `date=${date}/hour=${hour}/`);
});

Deno.test("a partition refuses a time that does not exist", () => {
  for (
    const at of [
      "2026-13-45",
      "2026-02-30T00:00:00Z",
      "2026-01-31T25:00:00",
      "2026-01-31T13:00:00+99:00",
      "9999-12-31T23:00:00-05:00",
      "1769867100",
    ]
  ) assertThrows(() => foldersAt(at), Error, "must be a time");
});
