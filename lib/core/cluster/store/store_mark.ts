/**
 * Notes the last commit of a Deno KV file in a small file next to it. If its write-ahead log was
 * cut or removed, SQLite opens the database at an earlier commit without an error. Only data
 * outside the database can show that acknowledged writes are missing.
 *
 * The mark is written after each commit, never before. So after a crash it is behind the database,
 * not ahead. It is not synced: the page cache survives a crash of the process, and after a power
 * failure an older mark is enough. A damaged mark counts as none.
 */
import { privateFileMode } from "./private_files.ts";
import { openRecord, RecordError, recordKind, seal, unseal } from "./record.ts";

/** A commit of a store. */
export interface Reached {
  /** Random id from the creation of the store, as the mark of another store does not count. */
  readonly storeId: string;
  /** The number of openings at the commit. */
  readonly incarnation: number;
  /** Versionstamp of the commit. Versionstamps rise with every commit, and sort as text. */
  readonly stamp: string;
}

export class StoreMark {
  readonly #path: string;
  #file: Deno.FsFile | undefined;

  constructor(path: string) {
    this.#path = path;
  }

  /** The last noted commit; undefined if there is no mark. */
  async read(): Promise<Reached | undefined> {
    let sealed: Uint8Array;
    try {
      sealed = await Deno.readFile(this.#path);
    } catch (error) {
      if (error instanceof Deno.errors.NotFound) return undefined;
      throw error;
    }
    try {
      return unseal(recordKind.mark, sealed, (body) => ({
        incarnation: body.fixed32(),
        storeId: body.string(),
        stamp: body.string(),
      }));
    } catch (error) {
      if (!(error instanceof RecordError)) throw error;
      return undefined;
    }
  }

  /** Notes a finished commit. */
  write({ storeId, incarnation, stamp }: Reached): void {
    // All marks of a store have the same length, so a single write replaces the old one.
    const sealed = seal(
      openRecord(recordKind.mark)
        .fixed32(incarnation).string(storeId).string(stamp),
    );
    try {
      this.#file ??= Deno.openSync(this.#path, {
        write: true,
        create: true,
        mode: privateFileMode,
      });
      this.#file.seekSync(0, Deno.SeekMode.Start);
      this.#file.writeSync(sealed);
    } catch {
      // Ignored: the commit is durable, and the next one writes the mark again.
    }
  }

  close(): void {
    this.#file?.close();
    this.#file = undefined;
  }
}
