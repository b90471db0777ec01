/**
 * The Worker of a function's process. It calls the function for each record of a batch, in order.
 * Every failure is that of its record, unless the stage states `on_error: block`.
 */
import { BatchView } from "../../core/records/batch_view.ts";
import { ByteWriter } from "../../core/records/byte_writer.ts";
import {
  endAnswer,
  type Exception,
} from "../../core/records/function_answer.ts";
import { JsonDigits } from "../../core/records/json/json_digits.ts";
import {
  functionBatchBytesMax,
  functionBatchMsMax,
  functionLoadTimeoutMs,
  functionResultBytesMax,
} from "./limits.ts";
import { spareOutputBytesMax } from "../../core/records/limits.ts";
import { outputsOf } from "../../core/records/output_rules.ts";
import type { ViewedRecord } from "../../core/records/payload_views.ts";
import {
  describeError,
  type LoadedFunction,
  loadFunction,
  prepareGlobals,
} from "./load_function.ts";
import { haltFor } from "./halts.ts";
import { readFrame, Shared, type WorkerSetup } from "./protocol.ts";
import { configOf, RecordCodec } from "./record_codec.ts";
import {
  receiveFrame,
  sendFrame,
  shared,
  startWorker,
} from "./worker_steps.ts";

/**
 * After requests of this many bytes, a process collects its garbage between two batches, when little is
 * alive. By itself V8 would keep 32 MiB of old requests.
 */
const functionGarbageBytesMax = 512 * 1024;
/** A smaller request counts as this many bytes. Else the garbage of single records would fill the young generation. */
const countedRequestBytesMin = 4_096;

const { gc } = globalThis as unknown as { gc(how: { type: "minor" }): void };
/** The bytes of the frames since the last collection. */
let receivedBytes = 0;
/** The next frame to the router. */
let out = new ByteWriter();

startWorker(serve);

async function serve(timeoutMs: number): Promise<void> {
  await prepareGlobals();
  const { haltsAtError }: WorkerSetup = JSON.parse(
    new TextDecoder().decode(readFrame()),
  );
  let transform: LoadedFunction;
  try {
    transform = await loadFunction(receive(functionLoadTimeoutMs));
  } catch (error) {
    out.text(describeError(error));
    return send();
  }
  send();
  for (let turnMs = 0;;) {
    await runBatch(transform, timeoutMs, haltsAtError);
    // Timers and rejections that the function left behind would pile up without the event loop.
    if (msSince(turnMs) >= functionBatchMsMax) {
      turnMs = msSince(0);
      await new Promise((resolve) => setTimeout(resolve));
    }
    send();
    if (receivedBytes < functionGarbageBytesMax) continue;
    receivedBytes = 0;
    gc({ type: "minor" });
  }
}

/** Writes the answer to `out`. It leaves out the last records of a slow or large batch. */
async function runBatch(
  transform: LoadedFunction,
  timeoutMs: number,
  haltsAtError = false,
): Promise<void> {
  // In the caller, the request would still be alive during the collection.
  const request = receive(timeoutMs);
  const batch = BatchView.ofRequest(request);
  const codec = new RecordCodec(batch);
  const context = {
    config: configOf(request),
    signal: new AbortController().signal,
  };
  const exceptions: Exception[] = [];
  const startMs = msSince(0);
  let bytesMax = functionBatchBytesMax;
  let tried = 0;
  while (tried < batch.count) {
    const record = codec.read(tried);
    JsonDigits.beginRounding();
    const start = out.length;
    try {
      // A notice has no row. A mirror needs it, whatever the function does to rows.
      let returned = codec.isNotice ? record : transform(record, context);
      if (returned instanceof Promise) returned = await returned;
      const count = writeOutputs(codec, returned, record);
      if (count !== 1) exceptions.push([tried, count]);
    } catch (error) {
      const message = describeError(error);
      out.length = start;
      const halt = haltsAtError && haltFor(error, message);
      if (halt) return void endAnswer(out, tried, exceptions, halt);
      bytesMax -= message.length;
      exceptions.push([tried, message]);
    }
    tried++;
    shared[Shared.step]!++;
    if (out.length >= bytesMax || msSince(startMs) >= functionBatchMsMax) break;
  }
  endAnswer(out, tried, exceptions);
}

function writeOutputs(
  codec: RecordCodec,
  returned: unknown,
  record: ViewedRecord,
): number {
  const end = out.length + functionResultBytesMax;
  const outputs = outputsOf(returned);
  let count = 0;
  while (count < outputs.length) {
    codec.write(out, outputs[count++]!, record);
    if (out.length <= end) continue;
    throw new RangeError(
      `a transform must return at most ${functionResultBytesMax} bytes for a record`,
    );
  }
  return count;
}

function receive(limitMs: number): Uint8Array<ArrayBuffer> {
  out.length = 4;
  const message = receiveFrame(limitMs);
  receivedBytes += Math.max(message.length, countedRequestBytesMin);
  return message;
}

function send(): void {
  sendFrame(out);
  if (out.bytes.length > spareOutputBytesMax) out = new ByteWriter();
}

function msSince(watchedMs: number): number {
  return shared[Shared.watchedMs]! - watchedMs | 0;
}
