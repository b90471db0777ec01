/** A sink that writes Parquet files, its schemas, and the rows of its files. */
import { fileSink } from "../../../lib/connectors/file/definition.ts";
import { driver } from "../../../lib/connectors/file/sink.ts";
import { openSink, optionsOf } from "../../fixtures/drivers/direct_stage.ts";
import { binaryRowsOf } from "../../fixtures/formats/binary_rows.ts";

export const record = (name: string, types: object) => ({
  type: "record",
  name,
  fields: Object.entries(types).map(([name, type]) => ({
    name,
    type: ["null", type],
  })),
});
export const decimal = (precision: number, scale: number) => ({
  type: "bytes",
  logicalType: "decimal",
  precision,
  scale,
});
export const sinkIn = (folder: string, options: object = {}) =>
  openSink(
    driver,
    optionsOf(fileSink, { folder, format: "parquet", ...options }),
  );
export const namesIn = (folder: string) =>
  Array.from(Deno.readDirSync(folder), ({ name }) => name).sort();
export const rowsIn = async (path: string, skipped = 0) =>
  (await binaryRowsOf("parquet", Deno.readFileSync(path), skipped)).flat().map(
    String,
  );
