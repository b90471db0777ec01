/** Runs a closure of the calling program on a batch. Records and answers are those of a function in its own process. */
import { systemClock } from "../base/clock.ts";
import { messageOf } from "../base/errors.ts";
import { invalidOutput, reasonToWait } from "../base/thrown_errors.ts";
import { BatchView } from "../core/records/batch_view.ts";
import { ByteWriter } from "../core/records/byte_writer.ts";
import { endAnswer, type Exception } from "../core/records/function_answer.ts";
import { functionBatchBytesMax, functionBatchMsMax } from "./sandbox/limits.ts";
import { outputsOf } from "../core/records/output_rules.ts";
import type { ViewedRecord } from "../core/records/payload_views.ts";
import { asFunctionOutput } from "../core/records/plain_views.ts";
import { haltFor } from "./sandbox/halts.ts";
import { configOf, RecordCodec } from "./sandbox/record_codec.ts";

type Closure = (
  record: ViewedRecord,
  context: { config: ViewedRecord["metadata"]; signal: AbortSignal },
) => unknown;

/** Answers a serialized ProcessBatchRequest with a FunctionAnswer. It leaves out the last records of a slow or large batch. */
export async function callClosure(
  closure: Closure,
  request: Uint8Array,
  signal: AbortSignal,
): Promise<Uint8Array> {
  const batch = BatchView.ofRequest(request), codec = new RecordCodec(batch);
  const context = { config: configOf(request), signal };
  const out = new ByteWriter(), exceptions: Exception[] = [];
  const endMs = systemClock.monotonicMs() + functionBatchMsMax;
  let tried = 0;
  while (tried < batch.count && !signal.aborted) {
    const record = codec.read(tried), start = out.length;
    try {
      let returned = codec.isNotice ? record : closure(record, context);
      if (returned instanceof Promise) returned = await returned;
      const count = writeOutputs(out, codec, returned, record);
      if (count !== 1) exceptions.push([tried, count]);
    } catch (error) {
      out.length = start;
      const reason = reasonToWait(error);
      if (reason && tried === 0) throw reason;
      // The earlier records keep their results, and the next call begins with this one.
      if (reason) break;
      const halt = haltFor(error, messageOf(error));
      if (halt) return endAnswer(out, tried, exceptions, halt);
      exceptions.push([tried, messageOf(error)]);
    }
    tried++;
    if (out.length >= functionBatchBytesMax) break;
    if (systemClock.monotonicMs() >= endMs) break;
  }
  return endAnswer(out, tried, exceptions);
}

/** Returns the number of records. */
function writeOutputs(
  out: ByteWriter,
  codec: RecordCodec,
  returned: unknown,
  origin: ViewedRecord,
): number {
  try {
    const outputs = outputsOf(returned);
    for (const output of outputs) {
      codec.write(out, asFunctionOutput(output), origin);
    }
    return outputs.length;
  } catch (error) {
    throw invalidOutput(error, returned);
  }
}
