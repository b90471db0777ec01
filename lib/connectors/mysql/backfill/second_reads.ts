/**
 * A cascade can pass while a chunk waits, and only the target learns which rows it changes. So the chunk is read
 * once more at its place in the stream, and keeps the rows that are alike both times.
 */
import type { Read } from "../../shared/mirror/backfill/copier.ts";
import { type Key, readAgain } from "../../shared/mirror/backfill/progress.ts";
import { againKeysMax } from "../../shared/mirror/limits.ts";
import { isServerError } from "../faults.ts";
import type { ChunkReader } from "./chunk_reader.ts";
import type { MySqlForms } from "./copier.ts";
import type { CopyState } from "./copy_state.ts";

export class SecondReads {
  /** The tables whose waiting chunks a cascade has passed. */
  readonly due = new Set<number>();

  /** The first reader's memory holds the chunks, so this is another one. */
  constructor(readonly reader: ChunkReader) {}

  /** Removes what it cannot confirm from `reads`. `isSeen` is true if queries see all that has passed. */
  async confirm(
    state: CopyState,
    reads: Map<number, Read<MySqlForms>>,
    isSeen: () => Promise<boolean>,
  ): Promise<CopyState> {
    const due = [...this.due].flatMap((id) => reads.get(id) ?? []);
    const mayRead = due.length > 0 && await isSeen();
    this.due.clear();
    for (const read of due) {
      const keys = mayRead && await confirmRows(this.reader, read);
      if (keys && state.again.length + keys.length <= againKeysMax) {
        state = readAgain(state, read.known.id, keys);
      } else reads.delete(read.known.id);
    }
    // The end of a copy would remove the rows that are still to be read, and a cascade may need them.
    for (const { table } of state.again) {
      const read = reads.get(table);
      if (!read || !("of" in read) || !read.isLast) continue;
      if (read.last) reads.set(table, { ...read, isLast: false });
      else reads.delete(table);
    }
    return state;
  }
}

/** Returns the keys of the other rows, which must be read again. Undefined if the whole chunk must. */
async function confirmRows(
  reader: ChunkReader,
  read: Read<MySqlForms>,
): Promise<Key[] | undefined> {
  const { known, rows } = read;
  const keyOf = (json: string): Key => {
    const texts = JSON.parse(
      json,
      (_, value, context?: { source: string }) =>
        typeof value === "number" ? context!.source : value,
    );
    return known.key.map((name) => texts[name]);
  };
  try {
    const later = "of" in read
      // New rows can lie between the old ones.
      ? await reader.rows(known, read.of.after, rows.count + againKeysMax)
      : await reader.keys(
        known,
        Array.from({ length: rows.count }, (_, i) => keyOf(rows.keyAt(i))),
      );
    return rows.dropUnlike(later).map(keyOf);
  } catch (error) {
    if (!isServerError(error)) throw error;
  }
}
