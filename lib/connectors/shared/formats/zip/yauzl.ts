/** The library yauzl, which has no types, with the types of the parts that are used. */
import library from "yauzl";

export interface Entry {
  readonly generalPurposeBitFlag: number;
  readonly compressionMethod: number;
  readonly crc32: number;
  readonly compressedSize: number;
  readonly uncompressedSize: number;
  readonly relativeOffsetOfLocalHeader: number;
  readonly fileNameRaw: Uint8Array;
  readonly extraFields: unknown;
  readonly extraFieldLength: number;
  readonly fileCommentLength: number;
  isEncrypted(): boolean;
}

export interface ZipFile {
  readonly entryCount: number;
  eachEntry(): AsyncIterable<Entry>;
  readLocalFileHeaderPromise(
    entry: Pick<Entry, "relativeOffsetOfLocalHeader" | "compressedSize">,
    options: { minimal: true },
  ): Promise<{ fileDataStart: number }>;
}

interface Yauzl {
  readonly RandomAccessReader: new () => object;
  fromRandomAccessReaderPromise(
    reader: object,
    size: number,
    options: { autoClose: false; decodeStrings: false },
  ): Promise<ZipFile>;
  getFileNameLowLevel(
    flags: number,
    name: Uint8Array,
    extraFields: unknown,
    isStrict: boolean,
  ): string;
}

export const yauzl: Yauzl = library;
