/** Encodes records for Parquet files, with a schema that is given or that grows with the records. */
import { Code, ConveyorError } from "../../../../base/errors.ts";
import { optionText } from "../../../../base/option_words.ts";
import type { BatchView } from "../../../../core/records/batch_view.ts";
import type { ByteWriter } from "../../../../core/records/byte_writer.ts";
import { type DataType, isSameType } from "../../column_types/data_type.ts";
import { avroType } from "../avro/schema.ts";
import { EncodeAgain } from "../binary_format.ts";
import type { Schema } from "../message_codec.ts";
import { Misfit } from "../misfit.ts";
import { BlockFile } from "./block_file.ts";
import { withTextAt } from "./column_choice.ts";
import { dataTypeOf, rowType, valueTypeOf } from "./column_types.ts";
import { type FileStyle, parquetFile } from "./file_builder.ts";
import type { FormerColumns } from "./former_columns.ts";
import { type Reading, Unstorable } from "./plain_values.ts";
import { RowEncoder } from "./row_encoder.ts";
import { shownColumns } from "./row_sample.ts";

export interface FileEncoder {
  /** The type of the rows so far. */
  readonly type: DataType;
  /** As in `FileWriter`. */
  row(batch: BatchView, i: number, out: ByteWriter): void;
  file(rows: readonly Uint8Array[], style: FileStyle): Promise<Uint8Array>;
  /** The file of a whole batch with blocks. Undefined if the batch must take the way of `row`. */
  blockFile?(
    batch: BatchView,
    styleOf: (type: DataType) => FileStyle,
  ): Promise<Uint8Array | undefined>;
}

/** Throws InvalidSchema. */
export function givenEncoder(schema: Schema): FileEncoder {
  const type = rowType(avroType(schema));
  const encoder = new RowEncoder(type, { infers: false, isGiven: true });
  return {
    type: dataTypeOf(type),
    row(batch, i, out) {
      try {
        encoder.encode(batch, i, out);
      } catch (error) {
        if (!(error instanceof Misfit)) throw error;
        throw new ConveyorError(
          Code.InvalidArgument,
          `The payload does not fit the Parquet schema: ${error.sentence}`,
        );
      }
    },
    file: (rows, style) => parquetFile(type, rows, style),
  };
}

export interface Growth {
  readonly atSource: DataType;
  readonly reading: Reading;
  readonly former?: FormerColumns | undefined;
  /** True if `join` keeps columns from becoming text, by `keep_types`. */
  readonly keepsTypes?: boolean;
  /** Joins the present columns with the columns that records need. */
  join(present: DataType, needed: DataType): DataType;
}

/**
 * Most batches fit the schema, and take one pass. At the first record that does not fit, the whole batch
 * is sampled, and `row` throws EncodeAgain if the schema has grown.
 */
export class GrowingEncoder implements FileEncoder {
  type: DataType;
  readonly #growth: Growth;
  #encoder: RowEncoder;
  /** The batch whose sample changes nothing more. */
  #sampled: BatchView | undefined;

  constructor(type: DataType, growth: Growth) {
    this.type = type;
    this.#growth = growth;
    this.#encoder = new RowEncoder(valueTypeOf(type), growth.reading);
  }

  row(batch: BatchView, i: number, out: ByteWriter): void {
    try {
      this.#encoder.encode(batch.inPlace, i, out);
    } catch (error) {
      if (!(error instanceof Misfit)) throw error;
      if (
        this.#growsFor(batch, batch.hasCells(i)) ||
        error instanceof Unstorable &&
          this.#grows(withTextAt(this.type, error.path))
      ) throw new EncodeAgain();
      throw new ConveyorError(
        Code.InvalidArgument,
        `The payload does not fit the Parquet schema of the earlier records: ${error.sentence}. Convert it in a function, or set ${
          this.#growth.keepsTypes
            ? optionText("sink", "keep_types", false)
            : optionText("sink", "value_schema")
        }`,
      );
    }
  }

  file(rows: readonly Uint8Array[], style: FileStyle): Promise<Uint8Array> {
    return parquetFile(this.#encoder.type, rows, style);
  }

  async blockFile(
    batch: BatchView,
    styleOf: (type: DataType) => FileStyle,
  ): Promise<Uint8Array | undefined> {
    for (const { runs } = batch; runs;) {
      const file = new BlockFile(this.#encoder, styleOf(this.type));
      try {
        return await file.of(runs);
      } catch (error) {
        // `row` meets the same error, and blames its record.
        if (!(error instanceof Misfit)) break;
        if (!this.#growsFor(batch, file.hasCells)) break;
      }
    }
  }

  #growsFor(batch: BatchView, hasCells: boolean): boolean {
    if (this.#sampled === batch) return false;
    const { atSource, reading, former } = this.#growth;
    const shown = (columns: DataType) =>
      shownColumns(batch, columns, atSource, reading);
    const needed = former?.needed(this.type, atSource, shown, hasCells) ??
      shown(this.type);
    this.#sampled = batch;
    return this.#grows(needed);
  }

  #grows(needed: DataType): boolean {
    const type = this.#growth.join(this.type, needed);
    if (isSameType(type, this.type)) return false;
    this.type = type;
    this.#encoder = new RowEncoder(valueTypeOf(type), this.#growth.reading);
    this.#sampled = undefined;
    return true;
  }
}
