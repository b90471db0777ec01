/**
 * A replication connection that streams. It stops reading under backpressure, but it keeps sending
 * its status, so the server does not close it. The server sends each message in its own packet, so
 * a busy stream lets them collect. A quiet stream passes each message on at once.
 */
import type postgres from "postgres";
import { systemClock } from "../../../base/clock.ts";
import { nextTurn } from "../../../base/pause.ts";
import { pollMs } from "../../../base/poll.ts";
import { viewOf } from "../../../core/records/byte_writer.ts";
import type { PacedSocket } from "../../shared/connection/paced_socket.ts";
import type { ReadEvent } from "../../shared/contract/contract.ts";
import { type Hold, leftBlocked } from "../../shared/source/held.ts";
import {
  postgresLeaveMs,
  postgresReadPauseMs,
  postgresSilenceMs,
  postgresSmallReadBytes,
  postgresStatusMs,
} from "../limits.ts";
import { errorOf, frame, frameOf, FrameReader } from "./frames.ts";
import { epochMicros } from "./pgoutput.ts";

/** With this many changes in about this time, a source is busy. Below it, no change waits. */
const postgresBusyChanges = 250;
const postgresBusyWindowMs = 100;
/** Time for which a busy source collects changes. Then it yields them. */
const postgresGatherMs = 25;
/** With this many changes in `postgresBusyWindowMs`, a busy source's pause is a short sleep of the whole thread. */
const postgresFloodChanges = 800;
const postgresThreadSleepMs = 2;

/** Gets the message that starts at `at`. Returns false if it has no room for another message. */
export type WalVisitor = (view: DataView, at: number) => boolean;

export class WalStream {
  readonly #socket: PacedSocket;
  readonly #onNotice: (notice: postgres.PostgresError) => void;
  readonly #statusMs = pollMs(postgresStatusMs);
  readonly #statusTimer = setInterval(() => this.#tick(), this.#statusMs);
  readonly #forData = new Wait();
  readonly #forRoom = new Wait();
  readonly #betweenReads = new Wait();
  readonly #frames = new FrameReader();
  #confirmedLsn: bigint;
  #confirmedAtMs = systemClock.monotonicMs();
  /** The highest LSN of the messages that were read. */
  #readLsn = 0n;
  #failure: Error | undefined;
  #silentMs = 0;
  /** A count that fades with time, and the time of its last update. */
  #recentChanges = 0;
  #countedAtMs = 0;
  #isGathering = false;

  /** `command` starts the replication. The stream ends when the socket is closed. */
  constructor(
    socket: PacedSocket,
    command: string,
    startLsn: bigint,
    onNotice: (notice: postgres.PostgresError) => void,
  ) {
    this.#socket = socket;
    this.#onNotice = onNotice;
    this.#confirmedLsn = startLsn;
    socket.takeOver({
      data: (bytes) => this.#receive(bytes),
      pace: (size) => this.#pace(size),
      end: (error) => this.#end(error),
    });
    this.#send(frame.query, new TextEncoder().encode(`${command}\0`));
  }

  /** Waits for a frame or for `waitMs`, or throws at the end. `changes` counts those of the last `read`. */
  async ready(changes: number, waitMs?: number): Promise<void> {
    const nowMs = systemClock.monotonicMs();
    const kept = Math.exp((this.#countedAtMs - nowMs) / postgresBusyWindowMs);
    this.#recentChanges = this.#recentChanges * kept + changes;
    this.#countedAtMs = nowMs;
    if (this.#isBusy && !this.#frames.hasFrame && !this.#failure) {
      this.#isGathering = true;
      await this.#forData.start(postgresGatherMs);
      this.#isGathering = false;
    }
    while (!this.#frames.hasFrame) {
      if (this.#failure) throw this.#failure;
      await this.#forData.start(waitMs);
      if (waitMs) return;
    }
  }

  /** Visits the received messages. Returns false if the server has only sent other frames. */
  read(visit: WalVisitor): boolean {
    const frames = this.#frames, { view } = frames;
    let lastAt = 0;
    for (let hasRoom = true; hasRoom && frames.hasFrame;) {
      const type = frames.next();
      if (type === frame.copyData) hasRoom = visit(view, lastAt = frames.start);
      else if (type === frame.copyDone || type === frame.complete) this.#end();
      else if (type === frame.notice) this.#onNotice(errorOf(frames.body));
      else if (type === frame.error) {
        // The server's reason replaces the error of a closed connection.
        this.#end(this.#failure = errorOf(frames.body));
      }
    }
    // Changes and keepalives have their LSN in the same place.
    const lsn = lastAt > 0 ? view.getBigUint64(lastAt + 1) : 0n;
    if (lsn > this.#readLsn) this.#readLsn = lsn;
    if (!frames.hasFrame) {
      frames.drop();
      this.#forRoom.end();
    }
    return lastAt > 0;
  }

  /** Lets the server forget the transactions that committed before this LSN. */
  confirm(lsn: bigint): void {
    if (lsn <= this.#confirmedLsn) return;
    this.#confirmedLsn = lsn;
    this.#confirmedAtMs = systemClock.monotonicMs();
  }

  /** True if the server has sent more than is confirmed, and the confirmed position stands still. */
  get isStuck(): boolean {
    return (this.#frames.isFull || this.#readLsn > this.#confirmedLsn) &&
      systemClock.monotonicMs() - this.#confirmedAtMs > postgresLeaveMs;
  }

  /**
   * Yields the end of a read, and drops all further changes meanwhile. Then it sends the confirmed position,
   * and waits until the server has read it.
   */
  async *finish(): AsyncGenerator<ReadEvent> {
    const dropping = (async () => {
      while (!this.#failure) {
        await this.ready(0).then(() => this.read(() => true), () => {});
      }
    })();
    yield { kind: "end" };
    this.#tick();
    this.#send(frame.copyDone, new Uint8Array(0));
    await dropping;
  }

  /** A server that waits to send a change holds a snapshot, which stops vacuum and CREATE INDEX CONCURRENTLY. */
  readonly giveWay = ({ isBlocked }: Hold): void => {
    if (isBlocked && this.#frames.isFull) this.fail(new Error(leftBlocked));
  };

  /** Ends the stream. `ready` throws the error when the received frames are read. */
  fail(error: Error): void {
    this.#end(error);
    this.#socket.close();
  }

  get #isBusy(): boolean {
    return this.#recentChanges >= postgresBusyChanges;
  }

  #receive(bytes: Uint8Array): void {
    this.#silentMs = 0;
    this.#frames.add(bytes);
    if (!this.#isGathering || this.#frames.isFull) this.#forData.end();
  }

  #pace(size: number): Promise<void> | undefined {
    if (this.#failure) return undefined;
    if (this.#frames.isFull) return this.#forRoom.start();
    if (!this.#isBusy || size >= postgresSmallReadBytes) return undefined;
    return this.#recentChanges >= postgresFloodChanges
      ? sleepThread(postgresThreadSleepMs)
      : this.#betweenReads.start(postgresReadPauseMs);
  }

  #end(error: Error = ended()): void {
    clearInterval(this.#statusTimer);
    this.#failure ??= error;
    this.#forData.end();
    this.#forRoom.end();
    this.#betweenReads.end();
  }

  /** Sends the status. A healthy server answers, unless the stream is full and asks for no answer. */
  #tick(): void {
    const wantsAnswer = !this.#frames.isFull;
    if (wantsAnswer) this.#silentMs += this.#statusMs;
    if (this.#silentMs > postgresSilenceMs) {
      return this.fail(
        new Error(`it did not answer within ${postgresSilenceMs} ms`),
      );
    }
    const status = new Uint8Array(34);
    const view = viewOf(status);
    status[0] = "r".charCodeAt(0);
    // Written, flushed and applied are the same position.
    for (const at of [1, 9, 17]) view.setBigUint64(at, this.#confirmedLsn);
    const micros = Math.floor(systemClock.nowMs()) * 1_000;
    view.setBigInt64(25, BigInt(micros - epochMicros));
    status[33] = Number(wantsAnswer);
    this.#send(frame.copyData, status);
  }

  #send(type: number, body: Uint8Array): void {
    this.#socket.write(frameOf(type, body));
  }
}

/** One task waits here until another task ends the wait, or until its time is up. */
class Wait {
  #resolve: (() => void) | undefined;
  #timer: ReturnType<typeof setTimeout> | undefined;

  start(ms?: number): Promise<void> {
    if (ms) this.#timer = setTimeout(() => this.end(), ms);
    return new Promise((resolve) => this.#resolve = resolve);
  }

  end(): void {
    clearTimeout(this.#timer);
    this.#resolve?.();
    this.#resolve = this.#timer = undefined;
  }
}

const neverSet = new Int32Array(new SharedArrayBuffer(4));

/**
 * Lets the other stages of the Worker run, and then stops the thread. During a timer, the kernel wakes
 * the thread for each packet, also if no read is open. That costs several times as much as decoding.
 */
async function sleepThread(ms: number): Promise<void> {
  await nextTurn();
  Atomics.wait(neverSet, 0, 0, ms);
}

function ended(): Error {
  return new Error("the server ended the replication");
}
