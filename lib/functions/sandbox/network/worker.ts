/**
 * The Worker of a function with `hosts` or `every`. The time of its requests does not count as the time of
 * the function, so a slow server makes no record fail.
 */
import { systemClock } from "../../../base/clock.ts";
import { ByteWriter } from "../../../core/records/byte_writer.ts";
import { JsonDigits } from "../../../core/records/json/json_digits.ts";
import { functionLoadTimeoutMs, functionWatchMs } from "../limits.ts";
import type {
  CallOrder,
  CallState,
  NetworkSetup,
  Reply,
} from "../../network_protocol.ts";
import {
  describeError,
  hide,
  type LoadedFunction,
  loadFunction,
  prepareGlobals,
} from "../load_function.ts";
import { readFrame, Shared } from "../protocol.ts";
import {
  exchangeFrames,
  receiveFrame,
  sendFrame,
  shared,
  startWorker,
} from "../worker_steps.ts";
import { ConcurrentBatches } from "./concurrent_batch.ts";
import { Pages, type Poll } from "./pages.ts";
import { refuseUnverifiedTls } from "./refused_tls.ts";
import { Requests } from "./requests.ts";
import { RecordPool } from "./record_pool.ts";

/** When the latest record ended, or a request was pending. */
let progressMs = 0;

startWorker(serve);

async function serve(timeoutMs: number): Promise<void> {
  refuseUnverifiedTls();
  await prepareGlobals();
  const setup: NetworkSetup = JSON.parse(new TextDecoder().decode(readFrame()));
  const requests = new Requests(setup, timeoutMs);
  globalThis.fetch = requests.fetch;
  let loaded: LoadedFunction;
  try {
    loaded = await loadFunction(receiveFrame(functionLoadTimeoutMs));
  } catch (error) {
    return sendFrame(frame().text(describeError(error)));
  }
  sendFrame(frame());
  const { concurrency } = setup;
  const work = setup.isSource
    ? new Pages(loaded as Poll, requests)
    : new ConcurrentBatches(
      new RecordPool(loaded, requests, { concurrency, timeoutMs, progress }),
      ask,
    );
  for (;;) {
    const request = receiveFrame(timeoutMs);
    JsonDigits.beginRounding();
    // The runtime must first notice the connections that a server has closed meanwhile.
    await new Promise((resolve) => setTimeout(resolve));
    const { body, note } = await watched(
      () => work.run(request),
      requests,
      timeoutMs,
    );
    // The reason of an outage can have the URL of a request.
    const failure = note.failure &&
      { ...note.failure, message: hide(note.failure.message) };
    const writes = requests.writes.take();
    sendFrame(frameOf({ body, note: { ...note, ...writes, failure } }));
  }
}

function ask(state: CallState): CallOrder {
  const question = frameOf({ body: new Uint8Array(0), note: { state } });
  return JSON.parse(new TextDecoder().decode(exchangeFrames(question)));
}

function frameOf({ body, note }: Reply): ByteWriter {
  const out = frame().raw(body);
  const start = out.length;
  out.text(JSON.stringify(note)).reserve(4);
  out.view.setUint32(out.length, out.length - start, true);
  out.length += 4;
  return out;
}

/** Keeps the watch from ending the process while the function waits for a server. */
async function watched(
  work: () => Promise<Reply>,
  requests: Requests,
  timeoutMs: number,
): Promise<Reply> {
  const before = requests.lastOutage;
  const stuck = Promise.withResolvers<Reply>();
  progress();
  const timer = setInterval(() => {
    const { pending, lastOutage } = requests;
    if (pending > 0) return progress();
    if (!requests.waitsSince(before)) return;
    // A library can sleep before its own retry. The outage is then at fault, and not the record.
    Atomics.add(shared, Shared.step, 1);
    if (systemClock.monotonicMs() - progressMs <= timeoutMs) return;
    const note = { failure: lastOutage!.failure(true) };
    stuck.resolve({ body: new Uint8Array(0), note });
  }, functionWatchMs);
  return await Promise.race([work(), stuck.promise])
    .finally(() => clearInterval(timer));
}

function progress(): void {
  progressMs = systemClock.monotonicMs();
  Atomics.add(shared, Shared.step, 1);
}

/** Leaves room for the length. */
function frame(): ByteWriter {
  return new ByteWriter().raw(new Uint8Array(4));
}
