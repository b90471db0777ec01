/** The cursor of a partition in the buffer `disk`, and the gaps that it shows. */
import type { ReadGap } from "../shared/contract/contract.ts";
import { plural } from "../../sdk/cursors/words.ts";
import type { Head, Log, Loss } from "./head.ts";
import type { BatchFacts } from "./tables.ts";

export interface Cursor {
  /** The id of the file. */
  readonly id: string;
  /** The offset of the next record. */
  readonly offset: number;
  /** When the record before it was stored, or 0. It shows if an older file has used the offset again. */
  readonly storedMs: number;
}

export function cursorText({ id, offset, storedMs }: Cursor): string {
  return `disk ${id} ${offset} ${storedMs}`;
}

export function parseCursor(text = ""): Cursor | undefined {
  const parts = /^disk (\S+) (\d+) (\d+)$/.exec(text);
  return parts === null ? undefined : {
    id: parts[1]!,
    offset: Number(parts[2]),
    storedMs: Number(parts[3]),
  };
}

export interface Start {
  readonly cursor: Cursor;
  /** Set if the stored cursor does not fit the file. */
  readonly loss?: {
    readonly cause: Loss["cause"];
    readonly saved: Cursor;
    /** True if the file has gone on with the offsets of the cursor. */
    readonly hasOffsets: boolean;
  };
}

/** `last` is the batch at the offset before that of `saved`, or the next one. */
export function startOf(
  { id, loss }: Head,
  log: Log,
  saved: Cursor | undefined,
  last: BatchFacts | undefined,
): Start {
  const at = (offset: number): Cursor => ({ id, offset, storedMs: 0 });
  if (!saved) return { cursor: at(log.trimmed) };
  if (saved.id !== id) {
    const hasOffsets = saved.id === loss?.id && saved.offset <= log.end;
    const cursor = at(
      hasOffsets ? Math.max(saved.offset, log.trimmed) : log.settled,
    );
    const cause = loss?.cause ?? "missing";
    return { cursor, loss: { cause, saved, hasOffsets } };
  }
  // The cursor is from a backup. The records up to `trimmed` were settled after that.
  if (saved.offset < log.trimmed) return { cursor: at(log.trimmed) };
  const isOther = last && last.end - last.count < saved.offset &&
    saved.storedMs > 0 && saved.storedMs !== last.storedMs;
  if (saved.offset <= log.end && !isOther) return { cursor: saved };
  const setBack = { cause: "older", saved, hasOffsets: false } as const;
  return { cursor: at(log.settled), loss: setBack };
}

const events: Record<Loss["cause"], string> = {
  missing: "was missing, as after the restore of a backup",
  damaged: "was damaged",
  older: "was replaced by an older one",
};

/** `count` records are known to be lost right after the cursor. */
export function lossGap(
  { cause, saved, hasOffsets }: NonNullable<Start["loss"]>,
  count: number,
): ReadGap {
  const what = hasOffsets && count > 0
    ? lacks(count)
    : "Acked records that waited there may be lost";
  return {
    kind: "gap",
    id: `${cursorText(saved)} ${cause}`,
    what: `The file of the buffer ${events[cause]}. ${what}`,
    // A deleted pipeline leaves neither a file nor a mark.
    isLikeRemoval: cause === "missing" && !hasOffsets,
  };
}

/** The file lacks the records from `from` to before `to`. */
export function holeGap(id: string, from: number, to: number): ReadGap {
  return {
    kind: "gap",
    id: `disk ${id} lacks ${from} ${to}`,
    what:
      `The file of the buffer was damaged, cut, or replaced by an older one. ${
        lacks(to - from)
      }`,
  };
}

function lacks(count: number): string {
  return `The buffer has lost ${plural(count, "acked record")}`;
}
