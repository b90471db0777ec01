/** Parquet as a binary format. Its writer takes an Avro schema, or infers the schema from the rows. */
import { Code, ConveyorError } from "../../base/errors.ts";
import { unknownType } from "../../table/data_type.ts";
import { avroType } from "../avro/schema.ts";
import type { BinaryFormat } from "../binary_format.ts";
import { Misfit } from "../misfit.ts";
import { rowType } from "./column_types.ts";
import { parquetFile } from "./file_builder.ts";
import { checksum, read } from "./file_reader.ts";
import { complete, dataTypeOf, typeAfter } from "./inferred_type.ts";
import { RowEncoder } from "./row_encoder.ts";

export const format: BinaryFormat = {
  checksum,
  read,
  writer(schema, compression = "zstd", known = {}) {
    const { earlier = unknownType, atSource = unknownType } = known;
    const type = schema ? rowType(avroType(schema)) : typeAfter(
      earlier.kind === "object" ? earlier : { kind: "object", fields: [] },
      atSource,
    );
    const encoder = new RowEncoder(type, !schema);
    return {
      row(batch, i, out) {
        try {
          encoder.encode(batch, i, out);
        } catch (error) {
          if (!(error instanceof Misfit)) throw error;
          throw new ConveyorError(
            Code.InvalidArgument,
            schema
              ? `The payload does not fit the Parquet schema: ${error.sentence}`
              : `The payload does not fit the Parquet schema of the earlier records: ${error.sentence}. Convert it in a function, or set "value_schema"`,
          );
        }
      },
      file: (rows) => parquetFile(type, rows, compression),
      ...!schema && {
        inferredType() {
          complete(type);
          return dataTypeOf(type);
        },
      },
    };
  },
};
