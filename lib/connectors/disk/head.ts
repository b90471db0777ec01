// Pure: no I/O, no clock, no randomness.
/**
 * What a buffer's file knows besides its batches. Each partition of each source stage is a log, whose records
 * have offsets from 0.
 *
 *   trimmed 100, settled 250, end 400: records 0 to 99 are deleted, 100 to 249 are kept, 250 to 399 wait.
 *
 * So a record from `trimmed` to before `end` that no batch has is lost, and the reader can count it.
 */
import { crc32c } from "../../base/crc32c.ts";

export interface Head {
  /** Random. Each cursor names it. If the offsets go on from a lost file, both ids begin with the same `lineOf`. */
  readonly id: string;
  /** Set if the file has replaced a lost one. */
  readonly loss?: Loss;
  /** Only in a mark: an edit has removed the drained file, so the next one lacks nothing. */
  readonly isRemoved?: true;
  /** The rows of a log have its index, so no log is ever removed. */
  readonly logs: Log[];
}

export interface Loss {
  readonly cause: "missing" | "damaged" | "older";
  /** The id of the lost file, if the offsets go on from it. */
  readonly id?: string | undefined;
  /** The end of each log at that time. */
  readonly ends: readonly number[];
}

export interface LogName {
  readonly source: string;
  readonly partition: number;
}

export interface Log extends LogName {
  trimmed: number;
  settled: number;
  end: number;
  /** The bytes of all batches that it has ever had. */
  bytes: number;
  /** The time of its last batch. It never goes back. */
  lastMs: number;
}

/** -1 if the file has no such log. */
export function indexOf({ logs }: Head, name: LogName): number {
  return logs.findIndex(({ source, partition }) =>
    source === name.source && partition === name.partition
  );
}

/** Adds the log if it is new, and returns its index. */
export function addLog(head: Head, { source, partition }: LogName): number {
  const index = indexOf(head, { source, partition });
  if (index >= 0) return index;
  const empty = { trimmed: 0, settled: 0, end: 0, bytes: 0, lastMs: 0 };
  return head.logs.push({ source, partition, ...empty }) - 1;
}

/** The head of a file that replaces a lost one. `known` is the last head of that file. */
export function headAfterLoss(
  id: string,
  cause: Loss["cause"],
  known: Head | undefined,
): Head {
  const logs = known?.logs ?? [];
  const ends = logs.map(({ end }) => end);
  return {
    id: known ? `${lineOf(known.id)}.${id}` : id,
    loss: { cause, id: known?.id, ends },
    logs,
  };
}

/** Equal for all files in which an offset means the same record. */
export function lineOf(id: string): string {
  return id.split(".")[0]!;
}

/** The head with the later ends that the mark knows. The file lacks these records. */
export function withEnds(head: Head, mark: Head): Head {
  const logs = [...head.logs];
  for (const [index, log] of mark.logs.entries()) {
    if (log.end > (logs[index]?.end ?? -1)) logs[index] = log;
  }
  return { ...head, logs };
}

const encoder = new TextEncoder();
const checksumDigits = 8;

/** One line, with a checksum. */
export function sealHead(head: Head): string {
  const text = JSON.stringify(head);
  return `${checksumOf(text)}${text}\n`;
}

/** Undefined if the first line of `sealed` is damaged. */
export function unsealHead(sealed: string): Head | undefined {
  const text = sealed.slice(checksumDigits, sealed.indexOf("\n"));
  return text !== "" && sealed.startsWith(checksumOf(text))
    ? JSON.parse(text)
    : undefined;
}

function checksumOf(text: string): string {
  return crc32c(encoder.encode(text)).toString(16)
    .padStart(checksumDigits, "0");
}
