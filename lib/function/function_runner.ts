/**
 * Runs batches in one process, one after the other, and replaces the process when it crashes. The
 * records of a crashed batch run again one by one, so that only the record at fault fails.
 */
import type { MessageInit } from "../../proto/codec.ts";
import {
  type TransformResult,
  type TransformServiceMethods,
  TransformStatus,
} from "../../proto/messages/transform.ts";
import { serviceOf } from "../../proto/service.ts";
import { WireWriter } from "../../proto/wire_writer.ts";
import { systemClock } from "../base/clock.ts";
import { log } from "../base/log.ts";
import { functionBatchBytesMax, functionSearchMsMax } from "./limits.ts";
import type { Crash, FunctionProcess } from "./function_process.ts";

const { processBatch } = serviceOf<TransformServiceMethods>(
  "conveyor.transform.TransformService",
).methods;

export class FunctionRunner {
  readonly #name: string;
  readonly #start: () => Promise<FunctionProcess>;
  #process: FunctionProcess | undefined;
  #last: Promise<unknown> = Promise.resolve();
  /** Batches that run or wait. */
  pending = 0;

  /** `start` resolves with a new process that has loaded the function. */
  constructor(name: string, start: () => Promise<FunctionProcess>) {
    this.#name = name;
    this.#start = start;
  }

  /** Answers a serialized ProcessBatchRequest. Rejects if `start` does, or `signal` has aborted. */
  run(request: Uint8Array, signal: AbortSignal): Promise<Uint8Array> {
    this.pending++;
    const answer = this.#last.then(() => this.#run(request, signal))
      .finally(() => this.pending--);
    this.#last = answer.then(() => {}, () => {});
    return answer;
  }

  async #run(request: Uint8Array, signal: AbortSignal): Promise<Uint8Array> {
    const answer = await (await this.#running(signal)).run(request);
    if (answer instanceof Uint8Array) return answer;
    await this.#running(signal);
    log.warn("Function restarted", {
      function: this.#name,
      reason: answer.message,
    });
    return await this.#oneByOne(request, signal);
  }

  async #oneByOne(
    request: Uint8Array,
    signal: AbortSignal,
  ): Promise<Uint8Array> {
    const { inputBatch, ...rest } = processBatch.request.decode(request);
    const endMs = systemClock.monotonicMs() + functionSearchMsMax;
    // Protobuf reads responses in a row as one response with all their results.
    const response = new WireWriter(request.length);
    let bytes = 0;
    for (const record of inputBatch?.records ?? []) {
      const originalId = record.id;
      if (systemClock.monotonicMs() > endMs || bytes > functionBatchBytesMax) {
        response.raw(responseWith({ originalId, notTried: true }));
        continue;
      }
      const single = { ...rest, inputBatch: { records: [record] } };
      const answer = await this.#alone(
        processBatch.request.encode(single),
        signal,
      );
      const part = answer instanceof Uint8Array ? answer : responseWith({
        originalId,
        status: TransformStatus.Error,
        errorMessage: answer.message,
        recordAtFault: true,
      });
      response.raw(part);
      bytes += part.length;
    }
    return response.finish();
  }

  async #alone(
    request: Uint8Array,
    signal: AbortSignal,
  ): Promise<Uint8Array | Crash> {
    for (;;) {
      const process = await this.#running(signal);
      const { isFresh } = process;
      const answer = await process.run(request);
      // In a used process, earlier records can have filled the memory.
      if (answer instanceof Uint8Array || answer.isTimeout || isFresh) {
        return answer;
      }
    }
  }

  async #running(signal: AbortSignal): Promise<FunctionProcess> {
    signal.throwIfAborted();
    if (this.#process?.isClosed === false) return this.#process;
    return this.#process = await this.#start();
  }
}

function responseWith(result: MessageInit<TransformResult>): Uint8Array {
  return processBatch.response.encode({ results: [result] });
}
