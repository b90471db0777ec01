/**
 * Notes the running replays in the file "replays.json", so that the next run of the router can list them as cut off.
 *
 *   a replay of 120 starts          the file has it, with 120 open
 *   64 are settled                  within 2 s, the file has 56 open
 *   the router is killed            the next run lists the replay as ended, with these counts
 *
 * A replay that reaches its end leaves the file. No error is noted, because an error can quote a record.
 */
import type { ReplayJob as JobMessage } from "../../../proto/messages/dead_letters.ts";
import { systemClock } from "../../base/clock.ts";
import { messageOf } from "../../base/errors.ts";
import { log, warningOnce } from "../../base/log.ts";
import { pause } from "../../base/pause.ts";
import { msOf, timestampOf } from "../../base/wire_time.ts";
import {
  readFile,
  replaceInBackground,
} from "../../core/cluster/store/replace_file.ts";

/** Time between two notes of the counts. After a crash, they lack the results of at most this time. */
const replayNoteMs = 2_000;
/** Replays that a router lists as cut off. It forgets the oldest. */
const cutOffReplaysKept = 20;

const cutOffReason = "The replay was cut off, because its router stopped";

/** The file is a JSON array of these. Later versions must read this form. */
interface Note {
  readonly replayId: string;
  readonly pipelineIds: string[];
  readonly author: string;
  readonly startedMs: number;
  readonly notedMs: number;
  readonly settled: number;
  readonly failed: number;
  readonly inUse: number;
  readonly open: number;
}

export class RunningReplays {
  /** The replays that the end of an earlier run has cut off, oldest first. */
  readonly cutOff: readonly JobMessage[];
  readonly #path: string;
  readonly #warn = warningOnce(log);
  #running: () => readonly JobMessage[] = () => [];
  #waiting = new AbortController();
  #writing: Promise<void> | undefined;
  #isClosed = false;

  private constructor(path: string, cutOff: readonly JobMessage[]) {
    this.#path = path;
    this.cutOff = cutOff;
  }

  /** A damaged file does not keep the router from starting. */
  static async open(dataDir: string): Promise<RunningReplays> {
    const path = `${dataDir}/replays.json`;
    try {
      const notes: Note[] = JSON.parse(await readFile(path) ?? "[]");
      return new RunningReplays(
        path,
        notes.slice(-cutOffReplaysKept).map(jobOf),
      );
    } catch (error) {
      log.warn("Cannot read the replays of the last run", {
        reason: messageOf(error),
      });
      return new RunningReplays(path, []);
    }
  }

  /** Writes the file soon, and again while `running` gives a replay. */
  keep(running: () => readonly JobMessage[]): void {
    if (this.#isClosed) return;
    this.#running = running;
    this.#waiting.abort();
    this.#writing ??= this.#writeWhileRunning();
  }

  /** Notes the replays that run at this moment, and none later. Idempotent. */
  async close(): Promise<void> {
    const last = this.#running();
    if (this.#writing) this.keep(() => last);
    this.#isClosed = true;
    await this.#writing;
  }

  async #writeWhileRunning(): Promise<void> {
    while (true) {
      this.#waiting = new AbortController();
      const { signal } = this.#waiting;
      const running = this.#running();
      await this.#write([...this.cutOff, ...running]);
      if (signal.aborted) continue;
      if (running.length === 0 || this.#isClosed) break;
      await pause(replayNoteMs, signal);
    }
    this.#writing = undefined;
  }

  async #write(jobs: readonly JobMessage[]): Promise<void> {
    try {
      await replaceInBackground(this.#path, JSON.stringify(jobs.map(noteOf)));
    } catch (error) {
      this.#warn("Cannot note the running replays", {
        reason: messageOf(error),
      });
    }
  }
}

function noteOf(job: JobMessage): Note {
  return {
    replayId: job.replayId,
    pipelineIds: job.pipelineIds,
    author: job.author,
    startedMs: msOf(job.started) ?? 0,
    notedMs: msOf(job.ended) ?? systemClock.nowMs(),
    settled: Number(job.settled),
    failed: Number(job.failed),
    inUse: Number(job.inUse),
    open: Number(job.open),
  };
}

function jobOf(note: Note): JobMessage {
  return {
    replayId: `${note.replayId}`,
    pipelineIds: note.pipelineIds.map(String),
    author: `${note.author}`,
    started: timestampOf(note.startedMs),
    ended: timestampOf(note.notedMs),
    settled: BigInt(note.settled),
    failed: BigInt(note.failed),
    inUse: BigInt(note.inUse),
    open: BigInt(note.open),
    errorMessage: "",
    stopReason: cutOffReason,
  };
}
