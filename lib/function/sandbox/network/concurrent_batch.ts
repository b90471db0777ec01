/**
 * Runs the records of a batch at the same time, and records with the same key one after the other. The
 * answer ends before the first record that has no result. Later results are kept for the next call, so
 * their requests are not repeated.
 */
import { AsyncLocalStorage } from "node:async_hooks";
import { systemClock } from "../../../base/clock.ts";
import { BatchView } from "../../../data/batch_view.ts";
import { ByteWriter } from "../../../data/byte_writer.ts";
import {
  endAnswer,
  type Exception,
  type Outcome,
} from "../../../data/function_answer.ts";
import { JsonDigits, type Roundable } from "../../../data/json_digits.ts";
import {
  functionBatchBytesMax,
  functionBatchMsMax,
  functionKeptBytesMax,
} from "../limits.ts";
import type { Reply } from "../../network_protocol.ts";
import { describeError, type LoadedFunction } from "../load_function.ts";
import { configOf, RecordCodec } from "../record_codec.ts";
import { writeOutputs } from "./outputs.ts";
import { RecordPace } from "./record_pace.ts";
import { Outage, type Requests } from "./requests.ts";

interface Result {
  readonly outputs: Uint8Array;
  readonly outcome: Outcome;
}

/** Gives each sequence of bytes a text of its own. */
const latin1 = new TextDecoder("latin1");

/** A rounding concerns only the record for which the function makes it. */
const roundables = new AsyncLocalStorage<Roundable>();

export class ConcurrentBatches {
  readonly #transform: LoadedFunction;
  readonly #requests: Requests;
  readonly #concurrency: number;
  readonly #progress: () => void;
  readonly #pace = new RecordPace();
  /** By the bytes of the record, oldest first. */
  readonly #kept: Map<string, Result> = new Map();
  #keptBytes = 0;
  /** The server of the latest failed request, and whether a record has passed with an answer of it since. */
  #suspect: { readonly origin?: string; servesOthers?: boolean } = {};

  /** `progress` is called whenever a record ends. */
  constructor(
    transform: LoadedFunction,
    requests: Requests,
    concurrency: number,
    progress: () => void,
  ) {
    this.#transform = transform;
    this.#requests = requests;
    this.#concurrency = concurrency;
    this.#progress = progress;
    JsonDigits.roundable = () => roundables.getStore();
  }

  async run(request: Uint8Array): Promise<Reply> {
    const batch = BatchView.ofRequest(request);
    const before = this.#requests.lastOutage;
    const results = await this.#results(batch, {
      config: configOf(request),
      signal: new AbortController().signal,
    });
    const out = new ByteWriter();
    const exceptions: Exception[] = [];
    let tried = 0;
    for (let result; isResult(result = results[tried]); tried++) {
      out.raw(result.outputs);
      if (result.outcome !== 1) exceptions.push([tried, result.outcome]);
    }
    results.forEach((result, i) => {
      if (i > tried && isResult(result)) this.#keep(nameOf(batch, i), result);
    });
    const [first] = results;
    if (!(first instanceof Outage)) {
      return { body: endAnswer(out, tried, exceptions), note: {} };
    }
    // Without a new outage, the function has kept a rejected promise.
    const failure = first.failure(this.#requests.lastOutage === before);
    const { sourceId, partition, sequenceNumber } = batch.id(0);
    const message =
      `${failure.message} (record ${sourceId}:${partition}:${sequenceNumber})`;
    const servesOthers = failure.isStuck
      ? undefined
      : this.#servesOthers(first, batch);
    return {
      body: out.written,
      note: { failure: { ...failure, message, servesOthers } },
    };
  }

  /** Undefined if no record can be the cause of this outage. */
  #servesOthers(
    { failedOrigin: origin }: Outage,
    batch: BatchView,
  ): boolean | undefined {
    const last = this.#suspect;
    this.#suspect = origin === undefined ? {} : { origin };
    if (origin === undefined) return undefined;
    // The flow now sends other records as a test. A kept result would not ask the server.
    if (batch.count === 1) {
      this.#kept.clear();
      this.#keptBytes = 0;
    }
    return last.origin === origin && last.servesOthers === true;
  }

  /** Starts no further record after an outage, or when the batch is slow or large. */
  async #results(
    batch: BatchView,
    context: object,
  ): Promise<readonly (Result | Outage | undefined)[]> {
    const { ready, successors } = keyOrder(batch);
    const results: (Result | Outage)[] = [];
    let endMs = Infinity, bytes = 0, running = 0;
    let wake = (): void => {};
    const nextEnd = () => new Promise<void>((resolve) => wake = resolve);
    const isOpen = (): boolean =>
      bytes < functionBatchBytesMax && systemClock.monotonicMs() < endMs;
    const run = async (i: number): Promise<void> => {
      running++;
      const kept = this.#takeKept(batch, i),
        startMs = systemClock.monotonicMs();
      if (!kept) this.#pace.began(startMs);
      const result = results[i] = kept ??
        await roundables.run(
          new Map(),
          () =>
            this.#requests.writes.ofRecord(() =>
              this.#runRecord(batch, i, context)
            ),
        );
      running--;
      const nowMs = systemClock.monotonicMs();
      if (isResult(result)) {
        if (!kept) this.#pace.passed(startMs, nowMs);
      } else if (result.status === 429) {
        this.#pace.refused(startMs, nowMs, running);
      }
      endMs = Math.min(endMs, nowMs + functionBatchMsMax);
      if (isResult(result)) bytes += sizeOf(result);
      else endMs = 0;
      const next = successors.get(i);
      if (next !== undefined) {
        ready.splice(ready.findLastIndex((each) => each > next) + 1, 0, next);
      }
      this.#progress();
      wake();
    };
    for (;;) {
      if (ready.length > 0 && running < this.#concurrency && isOpen()) {
        await this.#requests.ready();
        if (!isOpen()) continue;
        const waitMs = this.#pace.waitMs(running, systemClock.monotonicMs());
        if (waitMs === 0) void run(ready.pop()!);
        else if (waitMs === Infinity) await nextEnd();
        else await this.#requests.pause(waitMs, nextEnd());
      } else if (running === 0) return results;
      else await nextEnd();
    }
  }

  async #runRecord(
    batch: BatchView,
    i: number,
    context: object,
  ): Promise<Result | Outage> {
    // A codec remembers one record.
    const codec = new RecordCodec(batch);
    const record = codec.read(i);
    const { lastOutage: before, answers } = this.#requests;
    const suspect = this.#suspect, answered = answers.get(suspect.origin);
    try {
      // A notice has no row. A mirror needs it, whatever the function does to rows.
      const returned = codec.isNotice
        ? record
        : await this.#transform(record, context);
      const out = new ByteWriter();
      const outcome = writeOutputs(out, codec, returned, record);
      suspect.servesOthers ||= answers.get(suspect.origin) !== answered;
      return { outputs: out.written, outcome };
    } catch (error) {
      return this.#requests.outageOf(error, before) ??
        { outputs: new Uint8Array(0), outcome: describeError(error) };
    }
  }

  #keep(name: string, result: Result): void {
    this.#forget(name);
    this.#kept.set(name, result);
    this.#keptBytes += name.length + sizeOf(result);
    for (const oldest of this.#kept.keys()) {
      if (this.#keptBytes <= functionKeptBytesMax) return;
      this.#forget(oldest);
    }
  }

  #takeKept(batch: BatchView, i: number): Result | undefined {
    return this.#kept.size > 0 ? this.#forget(nameOf(batch, i)) : undefined;
  }

  #forget(name: string): Result | undefined {
    const result = this.#kept.get(name);
    this.#kept.delete(name);
    if (result) this.#keptBytes -= name.length + sizeOf(result);
    return result;
  }
}

/** The records that can start at once, with the first at the end, and the next record of each key. */
function keyOrder(
  batch: BatchView,
): { ready: number[]; successors: ReadonlyMap<number, number> } {
  const ready: number[] = [];
  const successors = new Map<number, number>();
  const lastOfKey = new Map<string, number>();
  for (let i = 0; i < batch.count; i++) {
    const key = latin1.decode(batch.key(i));
    const last = lastOfKey.get(key);
    if (last === undefined) ready.push(i);
    else successors.set(last, i);
    if (key !== "") lastOfKey.set(key, i);
  }
  return { ready: ready.reverse(), successors };
}

function nameOf({ bytes, records }: BatchView, i: number): string {
  return latin1.decode(bytes.subarray(records.starts[i], records.ends[i]));
}

function sizeOf({ outputs, outcome }: Result): number {
  return outputs.length + (typeof outcome === "string" ? outcome.length : 0);
}

function isResult(result: Result | Outage | undefined): result is Result {
  return result !== undefined && !(result instanceof Outage);
}
