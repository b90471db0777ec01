/** Reads files once, or follows them. It polls, because network file systems report no changes. */
import { compressionOfName } from "../shared/formats/format.ts";
import { systemClock } from "../../base/clock.ts";
import { ConveyorError, messageOf, quote } from "../../base/errors.ts";
import type { Log } from "../../base/log.ts";
import { pause } from "../../base/pause.ts";
import type {
  Reader,
  ReadStart,
  SourceDriver,
  SourceEvent,
  StageContext,
} from "../shared/contract/contract.ts";
import { wantsBlocks } from "../shared/source/blocks.ts";
import { ended } from "../shared/source/ended.ts";
import {
  fileFaultsLoggedMax,
  filePollMs,
  fileQuietMs,
  openFilesMax,
  quietFilePollMs,
} from "./limits.ts";
import type { FileSettings, FileSourceOptions } from "./definition.ts";
import { diskError } from "./disk.ts";
import { requireRemovable } from "./done_files.ts";
import { endCursor } from "./end_cursor.ts";
import { spansOf } from "./file_cursor.ts";
import { FileLake } from "./file_lake.ts";
import { FileSet } from "./file_set.ts";
import { withFolderPath } from "./folder_path.ts";
import { filesLag } from "./lag.ts";
import { inTurns, openFound } from "./listing.ts";
import { seesWriters } from "./open_writers.ts";
import { isStandardInput, isUrl } from "./stream_path.ts";
import { Rounds } from "../../base/rounds.ts";
import { systemScheduler } from "../../base/scheduler.ts";

/** Time between checks for new files under backpressure. A file that is there for less can be missed. */
const fileHoldPollMs = 1_000;

const streamSource = new URL("./stream_source.ts", import.meta.url);
const tableStore = new URL("./table_store.ts", import.meta.url);

// All sources of a thread look at the same moments, because to wake the thread costs more than a look.
const rounds = new Rounds(filePollMs, systemScheduler);
const quietRounds = new Rounds(quietFilePollMs);
const holdRounds = new Rounds(fileHoldPollMs);

export const driver: SourceDriver<FileSourceOptions> = {
  async check(given, stage) {
    if (isStream(given)) return await streamReader(given, stage).then(() => []);
    const { path } = given, options = withFolderPath(given, stage);
    try {
      await settingsOf(options);
      if (options.when_done) requireRemovable(options, stage);
      return [...await warningsOf(options, stage), ...writerWarnings(options)];
    } catch (error) {
      throw diskError(`read "${path}"`, error);
    }
  },
  async hasFiles(given, stage) {
    const lake = new FileLake(withFolderPath(given, stage), stage);
    return (await lake.listing(openFilesMax)).files.size > 0;
  },
  isStream,
  open,
};

function open(
  options: FileSourceOptions,
  stage: StageContext,
): Reader | Promise<Reader> {
  if (options.tables) return setReader(options, stage);
  if (isStream(options)) return streamReader(options, stage);
  const running = new Set<FileSet>();
  return {
    read: (start) => read(options, start, stage, running),
    stored: (_, cursor) => running.forEach((files) => files.stored(cursor)),
    skipped: () => [...running].at(-1)?.skipped,
    lag: filesLag(options, stage),
  };
}

/** `/dev/stdin` can also stand for a regular file, which has positions as any other. */
function isStream({ path }: FileSourceOptions): boolean {
  if (path === "-" || isUrl(path)) return true;
  try {
    const { isFile, isFifo } = Deno.statSync(path);
    return isStandardInput(path) ? !isFile : isFifo === true;
  } catch {
    return isStandardInput(path);
  }
}

async function setReader(
  options: FileSourceOptions,
  stage: StageContext,
): Promise<Reader> {
  const { setReader }: typeof import("./table_store.ts") = await import(
    tableStore.href
  );
  return setReader(options, stage, isStream(options) ? undefined : open);
}

async function streamReader(
  options: FileSourceOptions,
  stage: StageContext,
): Promise<Reader> {
  const { StreamReader }: typeof import("./stream_source.ts") = await import(
    streamSource.href
  );
  return new StreamReader(await settingsOf(options), stage);
}

async function settingsOf(options: FileSourceOptions): Promise<FileSettings> {
  if (options.multiline === undefined) return options;
  const { eventStartTest } = await import("./event_pattern.ts");
  return { ...options, beginsEvent: eventStartTest(options.multiline) };
}

function writerWarnings({ when_done }: FileSourceOptions): string[] {
  if (!when_done || seesWriters()) return [];
  return [
    `"when_done" can remove a file whose writer pauses for ${when_done.after} ms, because this router cannot see the open files of all processes. ` +
    'Rename files into the folder when they are complete, or raise "after"',
  ];
}

async function warningsOf(
  options: FileSourceOptions,
  stage: StageContext,
): Promise<readonly string[]> {
  const { path, follow } = options;
  const lake = new FileLake(options, stage);
  const { files, faults: ofNames } = await lake.listing(openFilesMax);
  lake.requireRows();
  if (files.size + ofNames.size === 0) {
    const mayBeEmpty = follow || options.when_done || path.includes("*");
    const failsLater = stage.run && (options.require_files ?? !mayBeEmpty);
    return failsLater ? [] : [`No file matches "${path}" yet`];
  }
  const faults = new Map(ofNames);
  for await (const file of inTurns(files.values())) {
    try {
      openFound(file, stage)?.close();
    } catch (error) {
      faults.set(file.path, messageOf(error));
    }
  }
  const warnings = [...faults].slice(0, fileFaultsLoggedMax).map((
    [file, error],
  ) => `${quote(file)} is skipped until it can be read: ${error}`);
  return follow && compressionOfName(path)
    ? [
      ...warnings,
      `The files of "${path}" are compressed, and need "follow: false"`,
    ]
    : warnings;
}

async function* read(
  given: FileSourceOptions,
  start: ReadStart,
  stage: StageContext,
  running: Set<FileSet>,
): AsyncGenerator<SourceEvent> {
  const { path, follow } = given, { signal, until } = start;
  let { cursor = "" } = start;
  try {
    const options = withFolderPath(given, stage, cursor);
    const sinks = await stage.sinksBehind?.();
    const settings = {
      ...await settingsOf(options),
      wantsBlocks: await wantsBlocks(stage),
      mustKeepKeys: sinks?.countKeys,
      appending: follow ? undefined : sinks?.appending,
    };
    if (options.start === "end" && spansOf(cursor) === "") {
      cursor = await endCursor(options, stage);
      yield { kind: "progress", cursor };
    }
    using files = new FileSet(settings, cursor, stage, until);
    running.add(files);
    using _entry = { [Symbol.dispose]: () => void running.delete(files) };
    await using holder = follow ? new FileHolder(files, stage.log) : undefined;
    let busyMs = systemClock.monotonicMs(), wasDone = false;
    do {
      let isIdle = true;
      holder?.begin();
      for await (const event of files.read(systemClock.monotonicMs())) {
        if (signal.aborted) return;
        isIdle = false;
        yield event;
      }
      holder?.end();
      if (until && files.isAtEnd) {
        yield files.end();
        return await files.removeLast(start);
      }
      if (isIdle) yield { kind: "idle" };
      else busyMs = systemClock.monotonicMs();
      if (files.isDone && !wasDone) {
        stage.log.info("Files read to their end", { path });
        wasDone = true;
      }
      if (files.isDone && !files.watchesRemoved) break;
      if (files.hasBacklog) continue;
      if (isIdle) await nextChange(files, busyMs, signal);
      else await pause(files.restMs, signal);
    } while (!signal.aborted);
  } catch (error) {
    const isRefusal = error instanceof ConveyorError &&
      error.problem?.kind === "has_rows";
    throw isRefusal ? error : diskError(`read "${path}"`, error);
  }
  yield* ended('it needs "follow: true" to read new data', signal);
}

/** `busyMs` is the time of the last event. */
async function nextChange(
  files: FileSet,
  busyMs: number,
  signal: AbortSignal,
): Promise<void> {
  const { restMs } = files;
  let lookedMs = systemClock.monotonicMs(), hasChanged = false;
  const isQuiet = () => lookedMs - busyMs >= fileQuietMs;
  const look = (): boolean => {
    const nowMs = systemClock.monotonicMs();
    if (nowMs - lookedMs < restMs) return false;
    lookedMs = nowMs;
    hasChanged = !files.looksUnchanged(nowMs);
    return hasChanged;
  };
  if (!isQuiet()) await rounds.until(() => look() || isQuiet(), signal);
  if (!hasChanged) await quietRounds.until(look, signal);
}

/** Looks for new files while backpressure holds up a read. An idle source has no timer for that. */
class FileHolder implements AsyncDisposable {
  readonly #files: FileSet;
  readonly #log: Log;
  readonly #stop = new AbortController();
  #isNeeded = false;
  #running: Promise<void> | undefined;
  #lastError = "";

  constructor(files: FileSet, log: Log) {
    this.#files = files;
    this.#log = log;
  }

  begin(): void {
    this.#isNeeded = true;
    this.#running ??= this.#run();
  }

  end(): void {
    this.#isNeeded = false;
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#stop.abort();
    await this.#running;
  }

  async #run(): Promise<void> {
    const files = this.#files, { signal } = this.#stop;
    while (this.#isNeeded) {
      // A short read must not pay for a listing.
      const restMs = Math.max(files.restMs, fileHoldPollMs / 10);
      const dueMs = systemClock.monotonicMs() + restMs;
      await holdRounds.until(() => systemClock.monotonicMs() >= dueMs, signal);
      if (signal.aborted) return;
      const error = await files.holdNewFiles().then(() => "", messageOf);
      if (error !== "" && error !== this.#lastError) {
        this.#log.warn("New files not opened: a rotation can lose them", {
          error,
        });
      }
      this.#lastError = error;
    }
    this.#running = undefined;
  }
}
