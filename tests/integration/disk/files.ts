/** Looks at the files of a buffer on disk. */
import { Buffer } from "node:buffer";
import { existsSync, readFileSync } from "node:fs";
import { DatabaseSync } from "node:sqlite";
import { openDatabaseFile } from "../../../lib/base/database_file.ts";
import { type Head, unsealHead } from "../../../lib/connectors/disk/head.ts";
import {
  type BufferPaths,
  pathsOf,
} from "../../../lib/connectors/disk/paths.ts";
import { stageOf } from "../../fixtures/drivers/direct_stage.ts";

export function bufferFiles(dataDir: string, pipelineId: string): BufferPaths {
  return pathsOf({ ...stageOf(pipelineId), dataDir });
}

export function headIn(file: string): Head {
  using database = openDatabaseFile(
    file,
    (at) => new DatabaseSync(at, { readOnly: true, timeout: 5_000 }),
  );
  const { sealed } = database.prepare("select sealed from head").get()!;
  return unsealHead(`${sealed}`)!;
}

/** The content of the file, with that of its write-ahead log. */
export function bytesIn(file: string): Buffer {
  return Buffer.concat(
    [file, `${file}-wal`].filter((path) => existsSync(path))
      .map((path) => readFileSync(path)),
  );
}

export function flipByte(path: string, at: number): void {
  using file = Deno.openSync(path, { read: true, write: true });
  const byte = new Uint8Array(1);
  file.seekSync(at, Deno.SeekMode.Start);
  file.readSync(byte);
  file.seekSync(at, Deno.SeekMode.Start);
  file.writeSync(byte.map((value) => ~value));
}

/** The sum of the counts in these texts of gaps. */
export function countedIn(texts: readonly string[]): number {
  return texts.reduce(
    (sum, text) => sum + Number(/lost (\d+) acked/.exec(text)?.[1] ?? 0),
    0,
  );
}
