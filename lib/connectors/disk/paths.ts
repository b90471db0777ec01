/** The files of a pipeline's buffer in the data directory. */
import { join, resolve } from "node:path";
import type { StageContext } from "../shared/contract/contract.ts";
import { digest } from "../shared/contract/digest.ts";

export interface BufferPaths {
  readonly file: string;
  /** The file that `file` has replaced, while it may have records to read. */
  readonly damaged: string;
  /** A copy of the last head. It has another folder, so that it outlasts a loss or a restore of `buffers`. */
  readonly mark: string;
}

export function pathsOf({ dataDir, pipelineId }: StageContext): BufferPaths {
  const label = pipelineId.replaceAll(/[^\w-]/g, "_").slice(0, 40);
  const name = `${label}-${digest([pipelineId]).slice(0, 16)}`;
  const folder = resolve(dataDir!, "buffers");
  return {
    file: join(folder, `${name}.db`),
    damaged: join(folder, `${name}.damaged.db`),
    mark: resolve(dataDir!, "buffer-marks", name),
  };
}

/** The number of the file at `path`. Undefined if there is none. */
export function fileIdOf(path: string): number | undefined {
  return unlessMissing(() => Deno.statSync(path).ino ?? 0);
}

/** 0 if there is no file at `path`. */
export function sizeOf(path: string): number {
  return unlessMissing(() => Deno.statSync(path).size) ?? 0;
}

/** Removes a file, with the files that SQLite keeps beside it. */
export function removeFile(path: string): void {
  for (const ending of ["-wal", "-shm", ""]) {
    unlessMissing(() => Deno.removeSync(path + ending));
  }
}

export function unlessMissing<T>(work: () => T): T | undefined {
  try {
    return work();
  } catch (error) {
    if (!(error instanceof Deno.errors.NotFound)) throw error;
  }
}
