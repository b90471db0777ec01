/** Calls a function for each record of a batch, in order. Every failure is that of its record. */
import { messageOf } from "../../base/errors.ts";
import { outputsOf, ViewedRecord } from "./payload_views.ts";
import { RequestReader } from "./request_reader.ts";
import type { ResponseWriter } from "./response_writer.ts";

export type LoadedFunction = (record: ViewedRecord, context: object) => unknown;

/**
 * Answers a serialized ProcessBatchRequest. `mayBegin` is called before each record but the first.
 * If it returns false, the record is not tried.
 */
export async function runBatch(
  transform: LoadedFunction,
  request: Uint8Array,
  writer: ResponseWriter,
  mayBegin: () => boolean,
): Promise<Uint8Array> {
  const reader = new RequestReader(request);
  const { config, starts } = reader;
  const context = { config, signal: new AbortController().signal };
  for (let i = 0; i < starts.length; i++) {
    const read = reader.record(starts[i]!);
    writer.begin(read.id);
    if (i > 0 && !mayBegin()) {
      writer.notTried();
      continue;
    }
    try {
      const record = new ViewedRecord(read);
      let returned = transform(record, context);
      if (returned instanceof Promise) returned = await returned;
      writer.passed(outputsOf(returned), record, read);
    } catch (error) {
      writer.failed(describeError(error));
    }
  }
  return writer.take();
}

/** The message of an error, with its line in the function's code. That code is a `blob:` module. */
export function describeError(error: unknown): string {
  const stack = error instanceof Error ? `${error.stack}` : "";
  const [, line] = /blob:null\/[\w-]+:(\d+):\d+/.exec(stack) ?? [];
  const message = messageOf(error).slice(0, 2000)
    .replace(/(\n +\|\n|\s+at blob:null\/).*/s, "")
    .replaceAll(/blob:null\/[\w-]+/g, "the function")
    .replace(/^invalid URL: relative URL.*/, "a function cannot import files")
    .replace(
      /, run again with the --allow-\w+ flag|[,;] but --no-\w+ is specified\.?/,
      ", but a function has no network, files or environment",
    ) || "an error without a message";
  return line ? `${message} (line ${line} of the function)` : message;
}
