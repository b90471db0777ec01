/** The folder or the prefix of a sink, for the code that keeps one schema in its Parquet files. */
import type { BinaryInput } from "../formats/binary_format.ts";
import type { MergeStore } from "./file_merger.ts";

export type Chunks = Iterable<Uint8Array> | AsyncIterable<Uint8Array>;

export interface StoredFile {
  readonly path: string;
  /** The folders of its partitions. */
  readonly folders: readonly string[];
  readonly size: number;
  readonly modifiedMs: number;
  /** Differs for a file that replaces this file. */
  readonly version: string;
}

export interface FolderStore extends MergeStore {
  /**
   * Yields the Parquet files that lie `levels` folders deep, some at a time, and an empty list for a page of
   * other files. Throws PermissionDenied if the sink cannot list them.
   */
  list(
    levels: number,
    signal: AbortSignal,
  ): AsyncIterable<readonly StoredFile[]>;
  /** `open` and `replace` throw FileChanged. A file is replaced as a whole, and is never brought back. */
  open(file: StoredFile, signal: AbortSignal): BinaryInput & Disposable;
  replace(file: StoredFile, chunks: Chunks, signal: AbortSignal): Promise<void>;
}

/** The file was deleted or replaced after its listing. */
export class FileChanged extends Error {}

/** Query engines skip names that begin with a dot or an underscore. */
export function isParquetName(name: string): boolean {
  return /^[^._].*\.parquet$/s.test(name);
}
