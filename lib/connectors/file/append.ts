/**
 * Appends rows to a file that other stages and routers may share. A writer holds the file's lock
 * while it writes, but not while it flushes, so the writers do not wait for each other's flushes.
 */
import { dirname } from "node:path";
import { systemClock } from "../../base/clock.ts";
import { pause } from "../../base/pause.ts";
import { flushed } from "../../base/flush.ts";
import { syncFolder } from "../../base/folders.ts";
import { thisSystem } from "../../base/platform.ts";
import { appendMode, type System } from "../../base/systems.ts";
import { compressionOf, magicBytes } from "../shared/formats/compression.ts";
import {
  type Compression,
  compressionOfName,
} from "../shared/formats/format.ts";
import { type Header, withHead } from "../shared/formats/row_writer.ts";
import type { WriteCall } from "../shared/contract/contract.ts";
import { publishedName } from "./drafts/options.ts";
import type { Members } from "./compressed_members.ts";
import { openToWrite, readAt, writeAll, writeAllSync } from "./disk.ts";
import { headerFault } from "./file_header.ts";
import { fileLockPollMsMax } from "./limits.ts";

/** Bytes that a `file` sink copies into the system's cache itself. Another thread writes more. */
const directWriteBytesMax = 64 * 1024;

/** Resolves when the rows are durable. Each call opens the file, so that it can be rotated. */
export async function append(
  path: string,
  head: Uint8Array,
  rows: Uint8Array,
  call: WriteCall,
  header?: Header,
  system: System = thisSystem,
): Promise<void> {
  const members = await membersFor(path);
  let member = await members?.memberOf(rows);
  const mode = appendMode(system);
  // Closing the file releases the lock.
  using file = openToWrite(path, { read: true, ...mode });
  if (!file.tryLockSync(true)) await lock(file, call);
  const info = file.statSync();
  if (!info.isFile) throw new Error("it is not a file");
  const size = members?.wholeSize(file, info.size) ?? info.size;
  if (members && size > 0) requireCompressed(file, members.compression);
  if (size < info.size) await file.truncate(size);
  const fault = header && faultOfHeader(file, header, members);
  if (fault) throw new Error(fault);
  // A crash can leave half a line, which must not run into the next record.
  const isTorn = size > 0 && readAt(file, size - 1, 1)[0] !== 10;
  let start = size === 0 ? head : new Uint8Array(isTorn ? [10] : []);
  if (members) {
    if (size === 0) member = await members.memberOf(withHead(head, rows));
    [start, rows] = [new Uint8Array(0), member!(size)];
  }
  // Later writers rely on the first writer for the name of the file.
  if (size === 0) await syncFolder(dirname(path), system);
  try {
    if ("write" in mode) file.seekSync(size, Deno.SeekMode.Start);
    writeAllSync(file, start);
    if (rows.length <= directWriteBytesMax) writeAllSync(file, rows);
    else await writeAll(file, rows);
  } catch (error) {
    await file.truncate(size);
    throw error;
  }
  file.unlockSync();
  try {
    await flushed(file.syncData(), system);
  } catch (error) {
    // If another writer has appended since, the rows stay, and the retry repeats them.
    const isLast = file.tryLockSync(true) &&
      file.statSync().size === size + start.length + rows.length;
    if (isLast) await file.truncate(size);
    throw error;
  }
}

/** Loads zlib only for a name with `.gz` or `.zst`, because it adds to the memory of the Worker. */
export async function membersFor(path: string): Promise<Members | undefined> {
  const compression = compressionOfName(publishedName(path));
  return compression &&
    new (await import("./compressed_members.ts")).Members(compression);
}

/** Throws if a file named `.gz` or `.zst` has something else. */
export function requireCompressed(
  file: Deno.FsFile,
  compression: Compression,
): void {
  if (compressionOf(readAt(file, 0, magicBytes)) === compression) return;
  throw new Error(
    `it is not compressed with ${compression}, as its name says. Compress it, or move it away`,
  );
}

export function faultOfHeader(
  file: Deno.FsFile,
  header: Header,
  members: Members | undefined,
): string | undefined {
  return headerFault((length) => startOf(file, members, length), header);
}

export function startOf(
  file: Deno.FsFile,
  members: Members | undefined,
  length: number,
): Uint8Array {
  return members &&
      compressionOf(readAt(file, 0, magicBytes)) === members.compression
    ? members.unpackedStart(file, length)
    : readAt(file, 0, length);
}

/** Polls, because a blocking wait cannot be canceled, and takes a thread that flushes need. */
async function lock(
  file: Deno.FsFile,
  { signal, deadlineMs }: WriteCall,
): Promise<void> {
  for (let ms = 1;; ms = Math.min(2 * ms, fileLockPollMsMax)) {
    await pause(ms, signal);
    if (signal.aborted || systemClock.monotonicMs() > deadlineMs) {
      throw new Error("another writer holds the lock of the file");
    }
    if (file.tryLockSync(true)) return;
  }
}
