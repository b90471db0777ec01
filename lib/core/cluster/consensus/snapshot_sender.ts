/**
 * Sends one snapshot to one peer. It uses its own connection, so that appends and heartbeats do not
 * wait behind chunks, and limits the rate. If the transfer breaks, it resumes after the last chunk
 * that the peer has stored. It stops after several attempts without progress.
 */
import type { SnapshotFrame } from "../../../../proto/messages/cluster.ts";
import { raftService } from "../../../../proto/services.ts";
import { systemClock } from "../../../base/clock.ts";
import { Code, ConveyorError, messageOf } from "../../../base/errors.ts";
import { log } from "../../../base/log.ts";
import { pause } from "../../../base/pause.ts";
import { systemRandom } from "../../../base/random.ts";
import { backoffMs } from "../../../base/retry.ts";
import type { Channel } from "../../net/channel.ts";
import { openChannel } from "../../net/late_channel.ts";
import type { Message } from "../raft/types.ts";
import type { SnapshotManifest } from "../store/store.ts";
import { redialPolicy } from "./peer_link.ts";
import type { PeerAddress } from "./peer_stream.ts";
import { chunkFrame, headerFrame } from "./snapshot_frame.ts";

/** Time without a stored chunk after which a snapshot transfer has failed. */
const snapshotStallMs = 10_000;
/** Failed transfers in a row after which Raft learns that the snapshot failed. */
export const snapshotAttempts = 5;

const { sendSnapshot } = raftService.methods;

/** A snapshot to send. */
export interface OutgoingSnapshot {
  readonly message: Message;
  readonly manifest: SnapshotManifest;
  readonly chunks: (from: number) => AsyncIterable<Uint8Array>;
}

/** One transfer. `run` is called once. */
export class SnapshotSender {
  readonly #address: PeerAddress;
  readonly #snapshot: OutgoingSnapshot;
  readonly #bytesPerSecond: number;
  readonly #stopped = new AbortController();
  /** Number of chunks that the peer has stored. */
  #stored = 0;
  /** Set if this node cannot read the snapshot. */
  #unreadable: unknown;

  constructor(
    address: PeerAddress,
    snapshot: OutgoingSnapshot,
    bytesPerSecond: number,
  ) {
    this.#address = address;
    this.#snapshot = snapshot;
    this.#bytesPerSecond = bytesPerSecond;
  }

  /** True if `stop` was called. */
  get stopped(): boolean {
    return this.#stopped.signal.aborted;
  }

  stop(): void {
    this.#stopped.abort(new Error("the transfer was stopped"));
  }

  /** Resolves with true if the peer has stored the whole snapshot. Never rejects. */
  async run(): Promise<boolean> {
    for (let attempts = 1; !this.stopped; attempts++) {
      const before = this.#stored;
      const error = await this.#attempt();
      if (!error) return true;
      if (this.stopped) return false;
      if (this.#stored > before) attempts = 1;
      if (this.#unreadable !== undefined || attempts >= snapshotAttempts) {
        log.warn("Snapshot transfer failed", this.#fields(error));
        return false;
      }
      log.info(
        "Snapshot transfer interrupted, trying again",
        this.#fields(error),
      );
      await pause(
        backoffMs(redialPolicy, attempts, systemRandom),
        this.#stopped.signal,
      );
    }
    return false;
  }

  /** Makes one attempt. Resolves with its error, if any. */
  async #attempt(): Promise<Error | undefined> {
    const stall = new Stall();
    const signal = AbortSignal.any([stall.signal, this.#stopped.signal]);
    const start = Promise.withResolvers<number | undefined>();
    let channel: Channel | undefined;
    try {
      channel = await openChannel(this.#address.url, this.#address.connect);
      const frames = this.#frames(start.promise, signal);
      const answers = channel.stream(sendSnapshot, frames, { signal });
      for await (const { chunks, complete } of answers) {
        stall.progress();
        this.#stored = this.#checked(chunks);
        start.resolve(this.#stored);
        if (complete) return undefined;
      }
      return new Error("the peer ended the transfer early");
    } catch (error) {
      return error as Error;
    } finally {
      start.resolve(undefined);
      stall.end();
      await channel?.close();
    }
  }

  async *#frames(
    start: Promise<number | undefined>,
    signal: AbortSignal,
  ): AsyncGenerator<SnapshotFrame, void, void> {
    yield headerFrame(
      this.#address.gate.hello("snapshot"),
      this.#snapshot.message,
    );
    let number = await start;
    if (number === undefined) return;
    const began = systemClock.monotonicMs();
    let bytes = 0;
    try {
      for await (const chunk of this.#snapshot.chunks(number)) {
        const dueMs = began + bytes * 1000 / this.#bytesPerSecond;
        const earlyMs = dueMs - systemClock.monotonicMs();
        if (earlyMs > 1) await pause(earlyMs, signal);
        if (signal.aborted) return;
        bytes += chunk.length;
        yield chunkFrame(number++, chunk);
      }
    } catch (error) {
      if (!signal.aborted) this.#unreadable = error;
      throw error;
    }
  }

  #checked(chunks: bigint): number {
    if (chunks <= BigInt(this.#snapshot.manifest.chunks)) return Number(chunks);
    throw new ConveyorError(
      Code.OutOfRange,
      `Cannot send chunk ${chunks} of a snapshot with ${this.#snapshot.manifest.chunks} chunks`,
    );
  }

  #fields(error: Error): Readonly<Record<string, unknown>> {
    const { index, chunks } = this.#snapshot.manifest;
    return {
      node: this.#address.peer,
      index,
      stored: `${this.#stored} of ${chunks} chunks`,
      reason: messageOf(error),
    };
  }
}

/** Aborts if there is no progress for too long. */
class Stall {
  readonly #controller = new AbortController();
  #timer: ReturnType<typeof setTimeout> = this.#start();

  get signal(): AbortSignal {
    return this.#controller.signal;
  }

  progress(): void {
    clearTimeout(this.#timer);
    this.#timer = this.#start();
  }

  end(): void {
    clearTimeout(this.#timer);
    this.#controller.abort();
  }

  #start(): ReturnType<typeof setTimeout> {
    return setTimeout(
      () =>
        this.#controller.abort(
          new Error(`no chunk was stored within ${snapshotStallMs} ms`),
        ),
      snapshotStallMs,
    );
  }
}
