/** Makes the whole files of a sink, whatever their format, and wherever they are stored. */
import type { BatchView } from "../../../core/records/batch_view.ts";
import {
  binaryFormat,
  type BinaryName,
  type FileWriter,
} from "../formats/binary_format.ts";
import type { PageCompression } from "../formats/format.ts";
import type { StageContext, Writer } from "../contract/contract.ts";
import { withCellsRead } from "../schemas/cell_rows.ts";
import { fileSchemas } from "../schemas/file_schemas.ts";
import type { FileSchemaChoice } from "../schemas/options.ts";
import type { FolderStore } from "./folder_store.ts";
import type { ParquetSettings } from "./parquet_folder.ts";
import { foldersOf, type Partition } from "./partitions.ts";
import type { SinkRows } from "./sink_rows.ts";

export interface SinkFiles extends Pick<Writer, "finish" | "close"> {
  forBatch(batch: BatchView): BatchFiles | Promise<BatchFiles>;
}

export interface BatchFiles extends FileWriter {
  /** The folders of record `i`, with a slash after each. */
  foldersOf(batch: BatchView, i: number): string;
  /** The one file of a batch with blocks. Undefined if the batch must take the way of `row`. */
  blockFile?(batch: BatchView): Promise<Uint8Array | undefined>;
  /** Notes a new file. `prefix` is the start of its path that describes its rows. */
  stored?(path: string, bytes: Uint8Array, prefix: string): void;
}

export interface BinaryOptions extends
  Pick<
    ParquetSettings,
    | "infer_types"
    | "keep_types"
    | "rewrite"
    | "keep_partition_fields"
    | "merge"
    | "former"
  > {
  readonly value_schema: FileSchemaChoice | undefined;
  readonly compression: PageCompression | undefined;
  readonly partition_by: readonly Partition[] | undefined;
}

export interface FilePlace
  extends Pick<ParquetSettings, "place" | "isOneFile" | "upkeep" | "merger"> {
  readonly store: FolderStore;
}

/** For a format whose files do not depend on each other. */
function plainFiles(
  writer: FileWriter,
  partitions: readonly Partition[] = [],
): SinkFiles {
  const files: BatchFiles = {
    ...writer,
    foldersOf: (batch, i) => foldersOf(partitions, batch, i),
  };
  return { forBatch: () => files };
}

/** `file` joins the head of a file and its rows. */
export function textFiles(
  text: SinkRows,
  file: (head: Uint8Array, rows: readonly Uint8Array[]) => Promise<Uint8Array>,
  partitions: readonly Partition[] | undefined,
): SinkFiles {
  return {
    async forBatch(batch) {
      const { head, row } = await text.forBatch(batch);
      return plainFiles({ row, file: (rows) => file(head, rows) }, partitions)
        .forBatch(batch);
    },
    close: () => text.close(),
  };
}

/** Throws FailedPrecondition if the given schema cannot be used. */
export async function binaryFiles(
  name: BinaryName,
  options: BinaryOptions,
  stage: StageContext,
  { store, ...place }: FilePlace,
): Promise<SinkFiles> {
  const { partition_by: partitions = [], compression = "zstd" } = options;
  const nextSchema = await fileSchemas(name, options.value_schema, stage);
  if (name === "avro") {
    const schema = await nextSchema!();
    const writer = (await binaryFormat(name)).writer(schema);
    return plainFiles(await withCellsRead(writer, schema), partitions);
  }
  const { ParquetFolder } = await import("./parquet_folder.ts");
  const settings = {
    ...options,
    ...place,
    partitions,
    compression,
    nextSchema,
  };
  return new ParquetFolder(store, settings, stage);
}
