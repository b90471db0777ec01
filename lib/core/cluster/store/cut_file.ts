/**
 * Detects a database file whose end is missing. Deno KV ends the whole process when it opens such a
 * file, so it is checked before. The header of an SQLite file has its number of pages. After a
 * crash, the last ones may still be in the write-ahead log. A page that is in neither place was cut
 * off.
 */

const databaseHeaderBytes = 100;
const logHeaderBytes = 32;
const frameHeaderBytes = 24;

/** Whether the file at `path` was cut. False if it is empty or missing. */
export async function isCut(path: string): Promise<boolean> {
  using file = await opened(path);
  const header = file && await read(file, 0, databaseHeaderBytes);
  if (!header) return false;
  const pageBytes = header.getUint16(16) === 1 ? 65_536 : header.getUint16(16);
  // The number of pages is valid only if both change counters agree.
  if (pageBytes < 512 || header.getUint32(24) !== header.getUint32(92)) {
    return false;
  }
  const pages = header.getUint32(28);
  const { size } = await file.stat();
  const there = Math.floor(size / pageBytes);
  if (there >= pages) return false;
  const logged = await loggedPages(`${path}-wal`, pageBytes);
  for (let page = there + 1; page <= pages; page++) {
    if (!logged.has(page)) return true;
  }
  return false;
}

/** The page numbers in a write-ahead log. */
async function loggedPages(
  path: string,
  pageBytes: number,
): Promise<ReadonlySet<number>> {
  const pages = new Set<number>();
  using log = await opened(path);
  if (!log) return pages;
  for (let at = logHeaderBytes;; at += frameHeaderBytes + pageBytes) {
    const frame = await read(log, at, frameHeaderBytes);
    if (!frame) return pages;
    pages.add(frame.getUint32(0));
  }
}

async function opened(path: string): Promise<Deno.FsFile | undefined> {
  try {
    return await Deno.open(path);
  } catch (error) {
    if (error instanceof Deno.errors.NotFound) return undefined;
    throw error;
  }
}

/** Reads bytes at a position. Undefined if the file ends before. */
async function read(
  file: Deno.FsFile,
  at: number,
  length: number,
): Promise<DataView | undefined> {
  const bytes = new Uint8Array(length);
  await file.seek(at, Deno.SeekMode.Start);
  for (let end = 0; end < length;) {
    const count = await file.read(bytes.subarray(end));
    if (count === null) return undefined;
    end += count;
  }
  return new DataView(bytes.buffer);
}
