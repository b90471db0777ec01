/** Runs the records of a crashed batch one by one, so that only the record at fault fails. */
import { FieldReader } from "../../proto/field_reader.ts";
import { systemClock } from "../base/clock.ts";
import { BatchView } from "../core/records/batch_view.ts";
import { ByteWriter } from "../core/records/byte_writer.ts";
import {
  endAnswer,
  type Exception,
  type FunctionAnswer,
  readAnswer,
} from "../core/records/function_answer.ts";
import type { FunctionProcess } from "./function_process.ts";
import { functionBatchBytesMax } from "./sandbox/limits.ts";

/** The time limit of a call whose records run one by one after a crash. */
const functionSearchMsMax = 3_000;

/** Resolves with a process that has loaded the function. After a crash it is a new one. */
type Running = () => Promise<FunctionProcess>;

export interface Search {
  /** A serialized FunctionAnswer. */
  readonly answer: Uint8Array;
  /** True if the answer ends at a record that the stage may send again. */
  readonly hasHalted: boolean;
}

export async function runOneByOne(
  request: Uint8Array,
  running: Running,
  haltsAtError: boolean,
): Promise<Search> {
  const batch = BatchView.ofRequest(request);
  const endMs = systemClock.monotonicMs() + functionSearchMsMax;
  const out = new ByteWriter();
  const exceptions: Exception[] = [];
  let i = 0;
  while (i < batch.count && out.length <= functionBatchBytesMax) {
    const alone = requestFor(request, batch, i);
    const answer = await runAlone(alone, running, haltsAtError).catch(
      (error) => {
        if (i === 0) throw error;
      },
    );
    // At an outage, the earlier records keep their results, and the next call begins with this one.
    if (!answer) break;
    const { outputs, outcomes, halt } = answer;
    if (halt) {
      return { answer: endAnswer(out, i, exceptions, halt), hasHalted: true };
    }
    out.raw(outputs);
    exceptions.push([i++, outcomes[0]!]);
    if (systemClock.monotonicMs() > endMs) break;
  }
  return { answer: endAnswer(out, i, exceptions), hasHalted: false };
}

async function runAlone(
  request: Uint8Array,
  running: Running,
  haltsAtError: boolean,
): Promise<FunctionAnswer> {
  for (;;) {
    const process = await running();
    const { isFresh } = process;
    const answer = await process.run(request);
    if (answer instanceof Uint8Array) return readAnswer(answer, 1);
    // In a used process, earlier records can have filled the memory.
    if (answer.isTimeout || isFresh) {
      const outputs = new Uint8Array(0);
      const { message } = answer;
      return haltsAtError
        ? { outputs, outcomes: [], halt: { message } }
        : { outputs, outcomes: [message] };
    }
  }
}

/** A request with record `i` alone, and with the settings that follow the batch. */
function requestFor(
  request: Uint8Array,
  { view, records }: BatchView,
  i: number,
): Uint8Array {
  const reader = new FieldReader(request);
  reader.next(0x12);
  const out = new ByteWriter();
  const batch = out.open(0x12);
  const record = out.open(0x12);
  return out.range(view, records.starts[i]!, records.ends[i]!).close(record)
    .close(batch)
    .raw(request.subarray(reader.valueEnd)).written;
}
