/**
 * The KV file of the dead letters. SQLite leaves deleted values in its free space and in its write-ahead log. So
 * soon after a deletion, and at a stop, all that is still stored goes into a new file, which replaces the old one.
 *
 *   0 s   b is deleted from a, b, c. Further deletions join this erasure.
 *   15 s  The draft gets a. Commits take turns with the steps of the copy.
 *         d is stored, in both files.
 *         The draft gets c, and takes the name of the file.
 *
 * If a had been deleted after its copy, the draft would have its bytes, and a further erasure would follow.
 * After a long copy, the next one waits longer. So a slow replay of a large store spends little of its time on copies.
 * Each commit notes whether an erasure is due, so the next start makes up for a kill.
 */
import type { Clock } from "../../base/clock.ts";
import { invariant } from "../../base/invariant.ts";
import { log } from "../../base/log.ts";
import type { Scheduler } from "../../base/scheduler.ts";
import type { Kv, KvEntry } from "../cluster/store/kv.ts";
import { KvBatch, type KvWrite } from "../cluster/store/kv_batch.ts";
import { KvDraft } from "../cluster/store/kv_draft.ts";
import type { MarkedKv } from "../cluster/store/kv_file.ts";
import { identityKey } from "../cluster/store/kv_keys.ts";
import { bytesOf } from "../cluster/store/record.ts";
import { writeFailed } from "../cluster/store/write_failed.ts";
import { encodeNote, type LetterNote, noteKey } from "./letter_note.ts";

/** Time from a deletion of dead letters to their erasure from the file. Further deletions join that erasure. */
export const letterErasureDelayMs = 15_000;
/** The next erasure waits for this multiple of the last one's duration, as far as `letterErasedWithinMs` allows. */
const letterErasureRestFactor = 8;
/** Time from a deletion of dead letters to the end of their erasure. */
const letterErasedWithinMs = 60_000;
/** Values that an erasure copies at a time, and roughly their bytes. New dead letters wait for one such step. */
const letterCopyValuesMax = 500;
const letterCopyBytesAtOnce = 512 * 1024;
/** With less free room, an erasure gives up its copy, because Raft needs the same disk. SQLite can take half of it at once. */
const letterCopyFreeBytes = 8 * 1024 * 1024;
/**
 * Bytes that a commit of dead letters counts for a key, and its writes. The key of a spare has up to 100 bytes.
 * Deno KV counts each key twice, and takes 81,920 bytes of keys in a commit.
 */
const letterKeyBytes = 200;
const letterCommitWritesMax = 800;

export interface LetterWrite extends KvWrite {
  /** True if it deletes or overwrites a record, or a part of one. */
  readonly erases?: boolean;
}

export interface ErasingKvParts {
  readonly kv: MarkedKv;
  readonly clock: Clock;
  readonly scheduler: Scheduler;
  /** The identity record. Each commit writes it again, so that its versionstamp is the latest one. */
  readonly identity: Uint8Array;
  readonly note: LetterNote;
  /** Called with the versionstamp of each finished commit. */
  readonly committed: (stamp: string) => void;
}

/** A running erasure. */
interface Copy {
  readonly draft: KvDraft;
  /** The next key to copy. */
  from: Deno.KvKey | undefined;
  /** The number of values for the next step. */
  limit: number;
  /** The bytes of the copied values. */
  bytes: number;
  /** False if something was deleted from the draft. */
  isErased: boolean;
  /** Set if the draft has missed a commit. */
  failure?: { readonly error: unknown };
}

const lowestKeyPart = new Uint8Array(0);

export class ErasingKv {
  /** The versionstamp of the last commit. */
  stamp = "";
  readonly #parts: ErasingKvParts;
  #lastTurn: Promise<unknown> = Promise.resolve();
  #copy: Copy | undefined;
  #erasing: Promise<void> | undefined;
  #cancelTimer: (() => void) | undefined;
  /** No timer starts an erasure before this time. */
  #restUntilMs = 0;
  #isClosing = false;
  /** True until the new file is open. Meanwhile a read waits for its turn. */
  #isReplacing = false;
  readonly #reads: Set<Promise<unknown>> = new Set();

  constructor(parts: ErasingKvParts) {
    this.#parts = parts;
  }

  get(key: Deno.KvKey): Promise<KvEntry> {
    return this.#read(() => this.#parts.kv.get(key));
  }

  /** Up to `limit` entries, from the key `first` to the key `last`. */
  range(
    first: Deno.KvKey,
    last: Deno.KvKey,
    limit: number,
  ): Promise<KvEntry[]> {
    const end = [...last, lowestKeyPart];
    return this.#read(() => this.#parts.kv.page(first, limit, end));
  }

  /** The writes must leave room for the identity and the note. */
  commit(writes: readonly KvWrite[], erases: boolean): Promise<void> {
    return this.#inTurn(async () => {
      const { kv, note } = this.#parts, copy = this.#copy;
      if (erases) note.isErased = false;
      if (erases && copy) copy.isErased = false;
      const all = [...writes, ...this.#stamping(note)];
      const [own, copied] = await Promise.allSettled([
        commitTo(kv, all),
        copy && commitTo(copy.draft.kv, all),
      ]);
      for (const each of [own, copied]) {
        if (copy && each.status === "rejected") {
          copy.failure = { error: each.reason };
        }
      }
      if (own.status === "rejected") throw own.reason;
      this.#committed(own.value);
      this.#eraseLater();
    });
  }

  /** Removes the bytes of all that was deleted before this call. A failure is logged, and repeated later. */
  async erase(): Promise<void> {
    await this.#erasing;
    const { note, clock } = this.#parts, startMs = clock.monotonicMs();
    this.#cancelTimer?.();
    this.#cancelTimer = undefined;
    if (note.isErased) return;
    await (this.#erasing ??= this.#rewrite().catch((error) => {
      log.warn(
        "Cannot erase deleted dead letters from letters.kv, trying again later",
        { error },
      );
    }).finally(() => {
      const endMs = clock.monotonicMs();
      this.#restUntilMs = endMs + restMsAfter(endMs - startMs);
      this.#erasing = undefined;
      this.#eraseLater();
    }));
  }

  /** No commit may be running. */
  async close(): Promise<void> {
    this.#isClosing = true;
    await this.erase();
    await this.#lastTurn;
    this.#parts.kv.close();
  }

  #read<T>(work: () => Promise<T>): Promise<T> {
    if (this.#isReplacing) return this.#inTurn(work);
    const read = work().finally(() => this.#reads.delete(read));
    this.#reads.add(read);
    return read;
  }

  #eraseLater(): void {
    const { note, clock, scheduler } = this.#parts;
    if (note.isErased || this.#isClosing || this.#erasing) return;
    const restMs = this.#restUntilMs - clock.monotonicMs();
    const delayMs = Math.max(letterErasureDelayMs, restMs);
    this.#cancelTimer ??= scheduler.after(delayMs, () => void this.erase());
  }

  async #rewrite(): Promise<void> {
    await using draft = await KvDraft.create(this.#parts.kv.path);
    const copy: Copy = {
      draft,
      from: undefined,
      limit: 1,
      bytes: 0,
      isErased: true,
    };
    this.#copy = copy;
    try {
      while (await this.#inTurn(() => this.#copySome(copy)));
      await this.#inTurn(() => this.#finish(copy));
    } finally {
      await this.#inTurn(() => {
        this.#copy = undefined;
      });
    }
  }

  /** Resolves with false at the end of the file. */
  async #copySome(copy: Copy): Promise<boolean> {
    const entries = await this.#parts.kv.page(copy.from, copy.limit);
    const batch = letterBatch();
    let bytes = 0;
    for (const entry of entries) {
      const value = bytesOf(entry.value);
      if (!batch.fits(1, value.length)) break;
      batch.set(entry.key, value);
      bytes += value.length;
      copy.from = [...entry.key, lowestKeyPart];
    }
    if (batch.empty) return false;
    copy.bytes += bytes;
    // A small copy needs little room, also for its write-ahead log.
    await copy.draft.requireFree(Math.min(2 * copy.bytes, letterCopyFreeBytes));
    await commitTo(copy.draft.kv, batch.writes);
    const fitting = batch.writes.length * letterCopyBytesAtOnce / bytes;
    copy.limit = Math.min(Math.ceil(fitting), letterCopyValuesMax);
    return true;
  }

  async #finish({ draft, isErased, failure }: Copy): Promise<void> {
    const { kv, note } = this.#parts;
    this.#copy = undefined;
    if (failure) throw failure.error;
    draft.stampAfter(this.stamp);
    const stamping = this.#stamping({ ...note, isErased });
    const stamp = await commitTo(draft.kv, stamping);
    invariant(stamp > this.stamp, "the versionstamp of a copy has not risen");
    await draft.finish();
    this.#isReplacing = true;
    await Promise.allSettled(this.#reads);
    await kv.replaceBy(draft);
    note.isErased = isErased;
    this.#committed(stamp);
  }

  #stamping(note: LetterNote): KvWrite[] {
    return [
      { key: identityKey, value: this.#parts.identity },
      { key: noteKey, value: encodeNote(note) },
    ];
  }

  #committed(stamp: string): void {
    this.stamp = stamp;
    this.#parts.committed(stamp);
  }

  /** Runs `work` after all earlier work, with an open file. */
  #inTurn<T>(work: () => Promise<T> | T): Promise<T> {
    const turn = this.#lastTurn.then(async () => {
      await this.#parts.kv.reopen();
      this.#isReplacing = false;
      return await work();
    });
    this.#lastTurn = turn.catch(() => {});
    return turn;
  }
}

export function letterBatch(): KvBatch {
  return new KvBatch(letterKeyBytes, letterCommitWritesMax);
}

/** Resolves with the versionstamp. */
async function commitTo(
  kv: Pick<Kv, "atomic">,
  writes: readonly KvWrite[],
): Promise<string> {
  try {
    let atomic = kv.atomic();
    for (const { key, value } of writes) {
      atomic = value ? atomic.set(key, value) : atomic.delete(key);
    }
    const result = await atomic.commit();
    invariant(result.ok, "a commit without a check was refused");
    return result.versionstamp;
  } catch (error) {
    throw writeFailed("the dead letters", error);
  }
}

/** A deletion at the start of a copy waits for that copy, the rest, and the next copy, which may take twice as long. */
function restMsAfter(copyMs: number): number {
  return Math.min(
    letterErasureRestFactor * copyMs,
    letterErasedWithinMs - 3 * copyMs,
  );
}
