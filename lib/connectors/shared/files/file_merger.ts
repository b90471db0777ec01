/**
 * Replaces the small Parquet files of a sink by large ones. A record is settled only when its file is
 * complete, and the flow has a bound for unsettled records. So no first file can be large.
 *
 * A merge stores its plan, writes the large file, and deletes the small files only if the large file
 * exists. So each record is in a complete file at all times. After a failure or a crash, the stored plan
 * is tried until it is finished. Merges run one at a time, and no write waits for them.
 */
import { crc32 } from "node:zlib";
import { Code, ConveyorError, messageOf, quote } from "../../../base/errors.ts";
import { timeoutMsMax } from "../../../base/limits.ts";
import { pause } from "../../../base/pause.ts";
import { type Scheduler, systemScheduler } from "../../../base/scheduler.ts";
import {
  footerStart,
  joinedFile,
  schemaBytes,
} from "../formats/parquet/file_joiner.ts";
import type { StageContext } from "../contract/contract.ts";
import { digest } from "../contract/digest.ts";
import { isOutage } from "../sink/unknown_fault.ts";
import { mergeCloseMs, mergeRetryMs, mergeRetryMsMax } from "./limits.ts";
import type { MergeOptions } from "./parquet_options.ts";

/** They are also merged at this number, which S3 deletes in one request, and at this size of their footers. */
const mergedFilesMax = 1_000;
const mergedFooterBytes = 16 * 1024 * 1024;
/** Files of all partitions that collect for a merge. Then the files of the oldest partition are merged. */
const mergeCollectedFilesMax = 100_000;
/** The same, together with the files of merges that wait for their turn. A further file stays as it is. */
const mergeWaitingFilesMax = 200_000;
/** Small files that a merge reads at the same time, and their bytes. A larger file is read alone. */
const mergeReadFilesMax = 16;
const mergeReadBytesMax = 8 * 1024 * 1024;
/** Attempts of a merge. Then its files stay as they are. */
export const mergeAttemptsMax = 5;
/** The longest pause while `once` waits for the last merges. */
export const mergeLastRetryMsMax = 4_000;

/** The folder or the prefix of a sink. A path that a sink has added must never get other records. */
export interface MergeStore {
  /** Undefined if the file is missing. `read` and `has` throw if the store does not tell. */
  read(path: string): Promise<Uint8Array | undefined>;
  has(path: string): Promise<boolean>;
  /** The file appears whole and durable, or not at all. Each chunk is valid until the next one. */
  write(
    path: string,
    chunks: Iterable<Uint8Array> | AsyncIterable<Uint8Array>,
    signal: AbortSignal,
  ): Promise<void>;
  /** Frees what an unfinished `write` has left. */
  discard?(path: string): Promise<void>;
  /** A missing file is no fault. */
  remove(paths: readonly string[]): Promise<void>;
}

/** Files of one prefix and one schema. */
interface Group {
  readonly schema: string;
  /** By path. */
  readonly checksums: Map<string, number>;
  readonly cancelTimer: () => void;
  onMerged?: (() => void) | undefined;
  bytes: number;
  largestBytes: number;
  footerBytes: number;
}

/** The path of the large file, then the paths of the small files. It is stored as JSON. */
type Plan = readonly [string, ...string[]];

const extension = ".parquet";

export class FileMerger {
  readonly #store: MergeStore;
  readonly #options: MergeOptions;
  readonly #stage: StageContext;
  readonly #scheduler: Pick<Scheduler, "after">;
  /** Query engines skip a name that begins with a dot. */
  readonly #planPath: string;
  /** The groups that still take files, by prefix, the oldest first. */
  readonly #open = new Map<string, Group>();
  readonly #closing = new AbortController();
  readonly #timeUp = new AbortController();
  /** The files of the open groups, and of the groups that wait for their turn. */
  #collectedFiles = 0;
  #queuedFiles = 0;
  #work: Promise<void>;
  /** The call of `finish`. */
  #finishing:
    | { readonly waitMs: number; readonly giveUp: (cause: unknown) => void }
    | undefined;
  /** Cancels the timer that ends `finish` during an outage. */
  #cancelWait: (() => void) | undefined;

  constructor(
    store: MergeStore,
    options: MergeOptions,
    stage: StageContext,
    scheduler: Pick<Scheduler, "after"> = systemScheduler,
  ) {
    this.#store = store;
    this.#options = options;
    this.#stage = stage;
    this.#scheduler = scheduler;
    const { pipelineId, stageId, nodeId } = stage;
    this.#planPath = `.merge-${digest([pipelineId, stageId, `${nodeId}`])}`;
    this.#work = this.#run();
  }

  /** Notes a file that the sink has just created. `prefix` is the start of its path that describes its rows. */
  add(
    path: string,
    file: Uint8Array,
    prefix: string,
    onMerged?: () => void,
  ): void {
    if (this.#closing.signal.aborted) return;
    if (this.#collectedFiles >= mergeCollectedFilesMax) {
      this.#end(this.#open.keys().next().value!);
    }
    if (this.#collectedFiles + this.#queuedFiles >= mergeWaitingFilesMax) {
      return;
    }
    const schema = digest([schemaBytes(file)]);
    if (this.#open.get(prefix)?.schema !== schema) this.#end(prefix);
    const group = this.#open.get(prefix) ?? this.#begin(prefix, schema);
    if (group.checksums.has(path)) return;
    this.#collectedFiles++;
    group.onMerged = onMerged;
    group.checksums.set(path, crc32(file));
    group.bytes += file.length;
    group.largestBytes = Math.max(group.largestBytes, file.length);
    group.footerBytes += file.length - footerStart(file);
    const isFull = group.bytes >= this.#options.bytes ||
      group.footerBytes >= mergedFooterBytes ||
      group.checksums.size >= mergedFilesMax;
    if (isFull) this.#end(prefix);
  }

  /** Merges the files that have collected, so that they can be rewritten afterwards. */
  flush(): Promise<void> {
    for (const prefix of this.#open.keys()) this.#end(prefix);
    return this.#work;
  }

  /** Merges the rest, however long that takes. Rejects if the store is away for `waitMs`, or refuses again and again. */
  finish(waitMs: number): Promise<void> {
    void this.flush();
    return new Promise((resolve, reject) => {
      const giveUp = (cause: unknown) => reject(unfinished(this.#stage, cause));
      this.#finishing = { waitMs: Math.min(waitMs, timeoutMsMax), giveUp };
      this.#work.then(resolve);
    });
  }

  /** Merges the rest, as far as the time allows. */
  async close(): Promise<void> {
    void this.flush();
    this.#closing.abort();
    const cancel = this.#scheduler.after(
      mergeCloseMs,
      () => this.#timeUp.abort(new Error("the stage has stopped")),
    );
    await this.#work.finally(cancel);
    this.#endWait();
  }

  #begin(prefix: string, schema: string): Group {
    const group = {
      schema,
      checksums: new Map(),
      cancelTimer: this.#scheduler.after(
        this.#options.after,
        () => this.#end(prefix),
      ),
      bytes: 0,
      largestBytes: 0,
      footerBytes: 0,
    };
    this.#open.set(prefix, group);
    return group;
  }

  #end(prefix: string): void {
    const group = this.#open.get(prefix);
    if (!group) return;
    this.#open.delete(prefix);
    group.cancelTimer();
    const { size } = group.checksums;
    this.#collectedFiles -= size;
    if (size === 1) return;
    this.#queuedFiles += size;
    this.#work = this.#work.then(async () => {
      await this.#run(group);
      this.#queuedFiles -= size;
    });
  }

  /** A merge has a few attempts. A stored plan has no such limit, because rows can exist twice until its end. */
  async #run(group?: Group): Promise<void> {
    const { signal } = this.#closing;
    for (let n = 1, merges = 0; !this.#timeUp.signal.aborted; n++) {
      try {
        await this.#finishStoredPlan();
        this.#endWait();
        if (group && merges++ < mergeAttemptsMax) await this.#merge(group);
        return;
      } catch (error) {
        if (error === this.#timeUp.signal.reason) return;
        if (error instanceof Rewritten) return;
        this.#stage.log.warn("Merge of files failed", {
          error: messageOf(error),
        });
        if (isOutage(error) && merges < mergeAttemptsMax) this.#wait(error);
        else if (n >= mergeAttemptsMax) this.#finishing?.giveUp(error);
      }
      if (signal.aborted) return;
      const pauseMs = Math.min(
        mergeRetryMs * 2 ** (n - 1),
        this.#finishing ? mergeLastRetryMsMax : mergeRetryMsMax,
      );
      await pause(pauseMs, signal, this.#scheduler);
    }
  }

  #wait(outage: unknown): void {
    if (!this.#finishing) return;
    const { waitMs, giveUp } = this.#finishing;
    this.#cancelWait ??= this.#scheduler.after(waitMs, () => giveUp(outage));
  }

  #endWait(): void {
    this.#cancelWait?.();
    this.#cancelWait = undefined;
  }

  async #merge(group: Group): Promise<void> {
    const store = this.#store, { signal } = this.#timeUp;
    const paths = [...group.checksums.keys()];
    const large = largePath(paths);
    const json = new TextEncoder().encode(JSON.stringify([large, ...paths]));
    await store.write(this.#planPath, [json], signal);
    let isSent = false;
    async function* chunks(files: AsyncIterable<Uint8Array>) {
      yield* joinedFile(files);
      isSent = true;
    }
    try {
      if (!await store.has(large)) {
        await store.write(large, chunks(this.#files(group)), signal);
      }
    } catch (error) {
      // A server that has all bytes can make the file after the failure. Then a later turn needs the plan.
      if (!isSent || await store.has(large).catch(() => false)) {
        await this.#finishStoredPlan().catch(() => {});
      }
      throw error;
    }
    group.onMerged?.();
    await store.remove(paths);
    await store.remove([this.#planPath]);
  }

  async *#files(
    { checksums, largestBytes, schema }: Group,
  ): AsyncGenerator<Uint8Array> {
    const paths = [...checksums.keys()];
    const fitting = Math.floor(mergeReadBytesMax / largestBytes) || 1;
    while (paths.length > 0) {
      this.#timeUp.signal.throwIfAborted();
      const next = paths.splice(0, Math.min(fitting, mergeReadFilesMax));
      yield* await Promise.all(next.map(async (path) => {
        const file = await this.#store.read(path);
        if (file && crc32(file) === checksums.get(path)) return file;
        if (file && hasOtherSchema(file, schema)) throw new Rewritten();
        throw new Error(`another program has changed or deleted "${path}"`);
      }));
    }
  }

  /** Deletes the plan even if there is none. So a sink that may not delete never makes a second copy. */
  async #finishStoredPlan(): Promise<void> {
    const store = this.#store;
    const plan = planIn(await store.read(this.#planPath));
    if (plan) {
      const [large, ...small] = plan;
      // The upload can still complete until it is discarded.
      if (!await store.has(large)) await store.discard?.(large);
      if (await store.has(large)) await store.remove(small);
    }
    await store.remove([this.#planPath]);
  }
}

/** Another router has given a small file a wider schema. The files of its group stay small. */
class Rewritten extends Error {}

function hasOtherSchema(file: Uint8Array, schema: string): boolean {
  try {
    return digest([schemaBytes(file)]) !== schema;
  } catch {
    return false;
  }
}

function unfinished({ stageId }: StageContext, error: unknown): ConveyorError {
  return new ConveyorError(
    isOutage(error) ? Code.Unavailable : Code.FailedPrecondition,
    `Stage ${
      quote(stageId)
    } has stored all records, but cannot merge their files: ${
      messageOf(error)
    }. Rows can exist twice until the next run`,
  );
}

/** Others can write to the store too. So a plan counts only if its paths give the name of its large file. */
function planIn(json: Uint8Array | undefined): Plan | undefined {
  try {
    const plan: Plan = JSON.parse(new TextDecoder().decode(json));
    const [large, ...small] = plan;
    const isOwn = large === largePath(small) &&
      small.every((path) =>
        path.endsWith(extension) && !path.split(/[/\\]/).includes("..")
      );
    return isOwn ? plan : undefined;
  } catch {
    return undefined;
  }
}

/** It sorts next to the first of the small files. */
function largePath(small: readonly string[]): string {
  const start = small[0]!.slice(0, -extension.length);
  return `${start}-${digest(small).slice(0, 16)}${extension}`;
}
