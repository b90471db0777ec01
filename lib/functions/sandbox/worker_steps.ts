/** What both Workers of functions do alike: they start, answer the router, and report their steps to the watch. */
import type { ByteWriter } from "../../core/records/byte_writer.ts";
import { readFrame, Shared } from "./protocol.ts";

const noLimitMs = 0x7fff_ffff;
const write = Deno.stdout.writeSync.bind(Deno.stdout);

/** The numbers that the Worker shares with the watch. They are there when `serve` is called. */
export let shared: Int32Array;

/** Calls `serve` when the watch is ready. The process ends with it. */
export function startWorker(serve: (timeoutMs: number) => Promise<void>): void {
  addEventListener("message", (event) => {
    const { data } = event as MessageEvent;
    shared = data.shared;
    const end = (): void => {
      Atomics.store(shared, Shared.isDone, 1);
      beginStep(0);
    };
    serve(data.timeoutMs).then(end, end);
  }, { once: true });
  (self as unknown as Worker).postMessage(null);
}

/** Waits for the next message. From then on, each step may take `limitMs`. */
export function receiveFrame(limitMs: number): Uint8Array<ArrayBuffer> {
  const message = readFrame();
  beginStep(limitMs);
  return message;
}

/** The first four bytes of the frame are left for its length. */
export function sendFrame(frame: ByteWriter): void {
  Atomics.store(shared, Shared.limitMs, 0);
  writeFrame(frame);
}

/** Asks the router within a step. The step's time goes on, unless the router is slow. */
export function exchangeFrames(frame: ByteWriter): Uint8Array {
  const limitMs = Atomics.exchange(shared, Shared.limitMs, noLimitMs);
  const startMs = Atomics.load(shared, Shared.watchedMs);
  writeFrame(frame);
  const message = readFrame();
  const waitedMs = Atomics.load(shared, Shared.watchedMs) - startMs;
  if (waitedMs > limitMs / 4) beginStep(limitMs);
  else Atomics.store(shared, Shared.limitMs, limitMs);
  return message;
}

function writeFrame({ bytes, view, length }: ByteWriter): void {
  view.setUint32(0, length - 4, true);
  for (let at = 0; at < length;) at += write(bytes.subarray(at, length));
}

function beginStep(limitMs: number): void {
  Atomics.add(shared, Shared.step, 1);
  Atomics.store(shared, Shared.limitMs, Math.ceil(limitMs));
  Atomics.notify(shared, Shared.step);
}
