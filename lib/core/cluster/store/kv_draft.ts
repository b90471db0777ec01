/** A new Deno KV file that takes the place of another one. After a crash there is the old file or the new one. */
import { statfs } from "node:fs/promises";
import { dirname } from "node:path";
import { DatabaseSync } from "node:sqlite";
import { processPermits } from "../../../base/permissions.ts";
import { openDatabaseFile } from "../../../base/database_file.ts";
import { privateFileMode } from "./private_files.ts";

/** A versionstamp begins with the counter of the commits, in hex. */
const counterDigits = 16;
/** Deno KV can write by itself, for a moment. */
const lockWaitMs = 1_000;

export class KvDraft implements AsyncDisposable {
  readonly kv: Deno.Kv;
  readonly #path: string;
  #isOpen = true;

  private constructor(kv: Deno.Kv, path: string) {
    this.kv = kv;
    this.#path = path;
  }

  /** An empty draft for the file at `path`. The caller holds the lock of that file. */
  static async create(path: string): Promise<KvDraft> {
    const own = `${path}.new`;
    await removeDatabase(own);
    // SQLite gives its other files the mode of this one.
    await Deno.writeFile(own, new Uint8Array(0), { mode: privateFileMode });
    return new KvDraft(await openDatabaseFile(own, Deno.openKv), own);
  }

  /** Makes the next versionstamp higher than `stamp`. A lower one would show an older copy of the file. */
  stampAfter(stamp: string): void {
    using database = openDatabaseFile(
      this.#path,
      (at) => new DatabaseSync(at, { timeout: lockWaitMs }),
    );
    // The next commit syncs this change too.
    database.exec("PRAGMA synchronous = OFF");
    database.prepare("UPDATE data_version SET version = max(version, ?)")
      .run(BigInt(`0x${stamp.slice(0, counterDigits)}`));
  }

  /** Throws if the disk has less room. Without the permission to ask, it does nothing. */
  async requireFree(bytes: number): Promise<void> {
    if (!processPermits.query({ name: "sys", kind: "statfs" })) return;
    const { bsize, bavail } = await statfs(this.#path);
    if (bsize * bavail >= bytes) return;
    throw new Error(
      `its disk has no room for the copy ${this.#path}; free some space, or enlarge the volume`,
    );
  }

  /** A close stops the event loop until the disk has the file. So the other file must close in a later turn. */
  async finish(): Promise<void> {
    this.#close();
    await requireNoLog(this.#path);
  }

  /** Gives the finished draft the name of the closed file at `path`. */
  async moveTo(path: string): Promise<void> {
    await requireNoLog(path);
    await Deno.rename(this.#path, path);
    if (Deno.build.os === "windows") return;
    using directory = await Deno.open(dirname(path));
    await directory.sync();
  }

  /** Deletes the draft, unless it has moved. */
  async [Symbol.asyncDispose](): Promise<void> {
    this.#close();
    await removeDatabase(this.#path);
  }

  #close(): void {
    if (this.#isOpen) this.kv.close();
    this.#isOpen = false;
  }
}

/** SQLite would apply the write-ahead log of one file to the other. It deletes the log with its last connection. */
async function requireNoLog(path: string): Promise<void> {
  const log = await Deno.stat(`${path}-wal`).catch(unlessMissing);
  if (!log?.size) return;
  throw new Error(
    `${path} is still in use, or its disk is full: its write-ahead log has stayed`,
  );
}

async function removeDatabase(path: string): Promise<void> {
  for (const ending of ["-journal", "-wal", "-shm", ""]) {
    await Deno.remove(path + ending).catch(unlessMissing);
  }
}

function unlessMissing(error: unknown): undefined {
  if (!(error instanceof Deno.errors.NotFound)) throw error;
}
