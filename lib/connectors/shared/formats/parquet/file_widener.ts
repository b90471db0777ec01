/** Gives the rows of a Parquet file a wider schema, in bounded memory. */
import { messageOf } from "../../../../base/errors.ts";
import { BatchBuilder } from "../../../../core/records/batch_builder.ts";
import { BatchView } from "../../../../core/records/batch_view.ts";
import { ByteWriter } from "../../../../core/records/byte_writer.ts";
import { type DataType, unknownType } from "../../column_types/data_type.ts";
import { type BinaryInput, EncodeAgain } from "../binary_format.ts";
import { DamagedFile } from "../format.ts";
import type { RowOutput } from "../row.ts";
import { widerColumn } from "./column_choice.ts";
import type { FileStyle } from "./file_builder.ts";
import { GrowingEncoder } from "./file_encoder.ts";
import { read } from "./file_reader.ts";

/** Bytes of the rows of a Parquet file that get a wider schema at a time. */
const widenedRowsBytes = 4 * 1024 * 1024;

/** The rows need a schema that is wider still, as long integers do that were to become doubles. */
export class TooNarrow extends Error {
  readonly needed: DataType;

  constructor(needed: DataType) {
    super("the rows need a wider schema");
    this.needed = needed;
  }
}

const reading = { infers: false, textTakesAll: true, isStored: true };
const firstId = { sourceId: "", partition: 0, sequenceNumber: 0n };

/** Yields small files for `joinedFile`. Throws TooNarrow, or DamagedFile if any row would be lost. */
export async function* widenedFiles(
  input: BinaryInput,
  type: DataType,
  style: FileStyle,
): AsyncGenerator<Uint8Array> {
  const growth = { atSource: unknownType, reading, join: widerColumn };
  const encoder = new GrowingEncoder(type, growth), out = new ByteWriter();
  let rows = new BatchBuilder();
  const output: RowOutput = {
    get payload() {
      return rows.payload;
    },
    get isFull() {
      return rows.payload.length >= widenedRowsBytes;
    },
    endRow(_end, fault) {
      if (fault) throw new DamagedFile(fault);
      rows.end();
    },
  };
  const nextFile = (): Promise<Uint8Array> => {
    const batch = new BatchView(rows.serialize(firstId)), ends: number[] = [];
    rows.release();
    rows = new BatchBuilder();
    out.length = 0;
    try {
      for (let i = 0; i < batch.count; ends[i++] = out.length) {
        encoder.row(batch, i, out);
      }
    } catch (error) {
      throw error instanceof EncodeAgain
        ? new TooNarrow(encoder.type)
        : new DamagedFile(messageOf(error));
    }
    const { bytes } = out;
    return encoder.file(
      ends.map((end, n) => bytes.subarray(n && ends[n - 1], end)),
      style,
    );
  };
  // A field of a struct that is null must not become a key of a map.
  for await (const _ of read(input, output, 0, true)) yield await nextFile();
  yield await nextFile();
}
