/**
 * Sends the content of streams, as far as their windows, the window of the connection and the
 * socket permit. The rest waits, and the streams take turns.
 */
import { tinyFrameBytes } from "../../limits.ts";
import { initialFrameBytes, initialWindowBytes } from "./codes.ts";
import { FrameWriter, type Output } from "./frame_writer.ts";
import type { Outgoing, StreamState } from "./stream_state.ts";

/** Bytes of a connection that wait in the socket. Above this, messages wait. */
export const socketBytesMax = 1024 * 1024;

/** Sends the content of one connection. */
export class Sender {
  readonly frames: FrameWriter;
  /** Number of bytes that the peer accepts now, on all streams together. */
  window = initialWindowBytes;
  /** Largest frame that the peer accepts. */
  frameBytesMax = initialFrameBytes;
  /**
   * Number of frames with only a few bytes, because the peer increases its windows in tiny steps.
   */
  tinyFrames = 0;
  /** Number of bytes that wait for the peer. */
  waitingBytes = 0;
  readonly #waiting = new Set<StreamState>();
  /** Number of bytes that the socket has not written yet. */
  #inSocket = 0;

  /** `wake` is called when there are frames to write. */
  constructor(wake: () => void) {
    this.frames = new FrameWriter(wake);
  }

  /** Takes all frames. Call `written` with their size when the socket has written them. */
  take(): Output {
    this.#inSocket += this.frames.size;
    return this.frames.take();
  }

  /** Called when the socket has written `size` bytes. */
  written(size: number): void {
    this.#inSocket -= size;
    this.pump();
  }

  /** Sends `content`, or queues it. */
  write(
    stream: StreamState,
    content: Uint8Array,
    done: Outgoing["done"],
  ): void {
    this.waitingBytes += content.length;
    stream.outgoing.push({ content, done, at: 0 });
    if (stream.outgoing.length === 1) this.#send(stream);
  }

  /** Called when nothing more will be written to the stream. */
  end(stream: StreamState): void {
    if (stream.isEnding) return;
    stream.isEnding = true;
    this.#checkDrained(stream);
  }

  /** Continues the streams that wait for the connection or the socket, in turns. */
  pump(): void {
    for (const stream of this.#waiting) {
      if (!this.#hasRoom()) return;
      this.#waiting.delete(stream);
      this.#send(stream);
    }
  }

  /** Changes the window of a stream. `bytes` can be negative. */
  changeWindow(stream: StreamState, bytes: number): void {
    stream.sendWindow += bytes;
    if (bytes > 0) this.resume(stream);
  }

  /** Continues a stream that has waited for its opening or its window. */
  resume(stream: StreamState): void {
    if (stream.outgoing.length > 0) this.#send(stream);
    else this.#checkDrained(stream);
  }

  /** Drops the queued content of a stream that has ended. */
  drop(stream: StreamState): void {
    this.#waiting.delete(stream);
    for (const { content, at } of stream.outgoing) {
      this.waitingBytes -= content.length - at;
    }
  }

  #hasRoom(): boolean {
    return this.window > 0 &&
      this.#inSocket + this.frames.size < socketBytesMax;
  }

  #send(stream: StreamState): void {
    const { outgoing } = stream;
    while (outgoing.length > 0) {
      const next = outgoing[0]!;
      if (next.at < next.content.length) {
        // Continues when the stream is opened or its window grows.
        if (stream.id === 0 || stream.sendWindow <= 0) return;
        if (!this.#hasRoom()) {
          this.#waiting.add(stream);
          return;
        }
        this.#sendFrame(stream, next);
        continue;
      }
      outgoing.shift();
      this.frames.finish(next.content);
      next.done();
    }
    this.#checkDrained(stream);
  }

  #checkDrained(stream: StreamState): void {
    if (
      !stream.isEnding || stream.isDrained || stream.isClosed ||
      stream.id === 0 || stream.outgoing.length > 0
    ) return;
    stream.isDrained = true;
    stream.events.onDrained();
  }

  #sendFrame(stream: StreamState, next: Outgoing): void {
    const { content } = next;
    const left = content.length - next.at;
    const allowed = Math.min(
      this.window,
      stream.sendWindow,
      this.frameBytesMax,
    );
    const size = Math.min(left, allowed);
    if (size < left && size < tinyFrameBytes) this.tinyFrames++;
    this.frames.data(
      stream.id,
      size === content.length
        ? content
        : content.subarray(next.at, next.at + size),
    );
    next.at += size;
    this.window -= size;
    stream.sendWindow -= size;
    this.waitingBytes -= size;
  }
}
