/** Parquet as a binary format. */
import type { BinaryFormat } from "../binary_format.ts";
import { givenEncoder } from "./file_encoder.ts";
import { checksum, read } from "./file_reader.ts";

export const format: BinaryFormat = {
  checksum,
  read: (input, out, skipped) => read(input, out, skipped),
  writer(schema) {
    const { row, file } = givenEncoder(schema);
    return { row, file: (rows) => file(rows, { compression: "zstd" }) };
  },
};
