/** A `file` source with `tables`: on a disk, or in a stream. */
import { join } from "node:path";
import { Code, hasCode, messageOf } from "../../base/errors.ts";
import type { BinaryInput } from "../shared/formats/binary_format.ts";
import { DamagedFile } from "../shared/formats/format.ts";
import { readChunkBytes } from "../shared/formats/limits.ts";
import type { Reader, StageContext } from "../shared/contract/contract.ts";
import { type FileStore, SetReader } from "../shared/files/set_reader.ts";
import type { Found } from "../shared/files/set_choice.ts";
import type { FileSourceOptions } from "./definition.ts";
import { diskError, readAt } from "./disk.ts";
import { FileLake } from "./file_lake.ts";
import { withFolderPath } from "./folder_path.ts";
import { failOn, openFound, slashed } from "./listing.ts";
import { isAboutPages } from "./page_facts.ts";
import { baseFolder } from "./path_pattern.ts";
import { type Stream, StreamBytes } from "./stream_bytes.ts";
import { streamFormat } from "./stream_format.ts";
import { isUrl, streamName } from "./stream_path.ts";
import { openStream, StreamReader } from "./stream_source.ts";

/** `open` reads the files on a disk. It is undefined for a stream. */
export function setReader(
  options: FileSourceOptions,
  stage: StageContext,
  open: FileStore<FileSourceOptions>["open"] | undefined,
): Reader {
  const name = streamName(options.path);
  const store: FileStore<FileSourceOptions> = open
    ? { name, open, find: (stack) => foundOnDisk(options, stage, stack) }
    : { name, ...streamStore(options) };
  return new SetReader(store, options, stage);
}

/** A stream comes only once, so each table is read from a copy. Further pages are requested for each table. */
function streamStore(
  options: FileSourceOptions,
): Omit<FileStore<FileSourceOptions>, "name"> {
  let stream: Stream, file: BinaryInput;
  return {
    async find(stack) {
      const { signal } = stack.adopt(new AbortController(), (it) => it.abort());
      try {
        stream = await openStream(options, signal);
        const bytes = await new StreamBytes(stream.read).unpacked();
        streamFormat(await bytes.start(readChunkBytes), stream, {
          ...options,
          format: options.format ?? "auto",
        });
        file = await bytes.seekable(stack);
        return { file, ...isUrl(options.path) && { isAboutPages } };
      } catch (error) {
        if (!stream && hasCode(error, Code.Unavailable)) throw error;
        throw new DamagedFile(messageOf(error));
      }
    },
    open(own, stage) {
      let byte = 0;
      const read = async () => {
        const chunk = await file.readAt(byte, readChunkBytes);
        byte += chunk.length;
        return chunk.length > 0 ? chunk : undefined;
      };
      return new StreamReader(
        own,
        stage,
        () => Promise.resolve({ ...stream, read }),
      );
    },
  };
}

async function foundOnDisk(
  given: FileSourceOptions,
  stage: StageContext,
  stack: DisposableStack,
): Promise<Found> {
  const options = withFolderPath(given, stage), { path } = options;
  try {
    const lake = new FileLake(options, stage);
    const { files, faults } = await lake.listing();
    lake.requireRows();
    failOn(faults);
    const all = [...files.values()];
    if (all[0] && path.includes("*")) {
      const folder = slashed(join(baseFolder(path), "x").slice(0, -1));
      return {
        folder,
        sizes: new Map(all.map((it) => [it.path, it.size])),
      };
    }
    const file = stack.use(all[0] && openFound(all[0], stage));
    if (!file) throw new Error("no file matches");
    const { size } = all[0]!;
    return {
      file: { size, readAt: (byte, length) => readAt(file, byte, length) },
    };
  } catch (error) {
    throw diskError(`read "${given.path}"`, error);
  }
}
