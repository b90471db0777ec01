/** Parquet as a binary format. Its writer takes an Avro schema, or infers the schema from the rows. */
import { Code, ConveyorError } from "../../base/errors.ts";
import { avroType } from "../avro/schema.ts";
import type { BinaryFormat } from "../binary_format.ts";
import { Misfit } from "../misfit.ts";
import { rowType } from "./column_types.ts";
import { parquetFile } from "./file_builder.ts";
import { checksum, read } from "./file_reader.ts";
import { RowEncoder } from "./row_encoder.ts";

export const format: BinaryFormat = {
  checksum,
  read,
  writer(schema, compression = "zstd") {
    const encoder = new RowEncoder(schema && rowType(avroType(schema)));
    const name = schema
      ? "schema"
      : "schema that was inferred from the records before it";
    return {
      row(batch, i, out) {
        try {
          encoder.encode(batch, i, out);
        } catch (error) {
          if (!(error instanceof Misfit)) throw error;
          throw new ConveyorError(
            Code.InvalidArgument,
            `The payload does not fit the Parquet ${name}: ${error.sentence}`,
          );
        }
      },
      file: (rows) => parquetFile(encoder.type, rows, compression),
    };
  },
};
