/** Calls the driver of a connector as the host does, without a router. */
import { assertEquals } from "@std/assert";
import { systemClock } from "../../lib/base/clock.ts";
import { inTime } from "../../lib/base/pause.ts";
import type { CursorRecord } from "../../lib/connector/kit/cursor_record.ts";
import type {
  Reader,
  ReadEvent,
  ReadGap,
  SinkDriver,
  StageContext,
} from "../../lib/connector/contract.ts";
import type { Spec } from "../../lib/connector/definition.ts";
import { Faults } from "../../lib/records/pipeline/faults.ts";
import type { Record } from "../../proto/messages/common.ts";
import { batchOf, recordsOf } from "../fixtures/batches.ts";

export const bytesOf = (text: string): Uint8Array =>
  new TextEncoder().encode(text);
export const textOf = (bytes?: Uint8Array): string =>
  new TextDecoder().decode(bytes);

/** Reads valid options as they stand in a pipeline file. */
export function optionsOf<T>(spec: Spec<T>, given: object): T {
  const faults = new Faults();
  const options = spec.options.read(given, "options", faults);
  assertEquals(faults.list(), []);
  return options;
}

/** A stage that keeps its warnings and errors in `logged`. */
export function stageOf(
  pipelineId = "test",
): StageContext & { readonly logged: string[] } {
  const logged: string[] = [];
  const keep = (message: string, fields?: object): void =>
    void logged.push(`${message} ${Deno.inspect(fields)}`);
  const log = { debug: () => {}, info: () => {}, warn: keep, error: keep };
  return {
    pipelineId,
    stageId: "stage",
    nodeId: 1,
    log,
    logged,
    countValues: () => {},
  };
}

export interface DirectSink extends AsyncDisposable {
  /** A text is a payload. Resolves with "ok" or the error of each record. */
  write(
    records: readonly (string | Partial<Record>)[],
    timeoutMs?: number,
    signal?: AbortSignal,
  ): Promise<string[]>;
  finish(): Promise<void>;
}

export async function openSink<T>(
  driver: SinkDriver<T>,
  options: T,
  stage: StageContext = stageOf(),
): Promise<DirectSink> {
  const sink = await driver.open(options, stage);
  return {
    write: async (
      records,
      timeoutMs = 60_000,
      signal = new AbortController().signal,
    ) => {
      const failures = await sink.write(batchOf(records.map(recordOf)), {
        timeoutMs,
        deadlineMs: systemClock.monotonicMs() + timeoutMs,
        signal,
      });
      const results = records.map(() => "ok");
      for (const { from, to, error = "not tried" } of failures) {
        results.fill(String(error), from, to);
      }
      return results;
    },
    finish: async () => await sink.finish?.(0),
    [Symbol.asyncDispose]: async () => await sink.close?.(),
  };
}

function recordOf(given: string | Partial<Record>, at: number): Record {
  return {
    id: {
      sourceId: "test",
      partition: 0,
      sequenceNumber: BigInt(at),
      idempotencyKey: bytesOf(`${at}`),
    },
    recordType: "",
    key: new Uint8Array(),
    payload: new Uint8Array(),
    metadata: {},
    ...typeof given === "string" ? { payload: bytesOf(given) } : given,
  } as Record;
}

/** One call of `read`. The reader advances only while the test waits for it. */
export class Reading implements AsyncDisposable {
  /** The gaps that the read has passed. */
  readonly gaps: ReadGap[] = [];
  readonly #abort = new AbortController();
  readonly #events: AsyncIterator<ReadEvent>;
  #rest: CursorRecord[] = [];

  constructor(reader: Reader, cursor?: string, partition = 0) {
    const { signal } = this.#abort;
    this.#events = reader.read({ partition, cursor, signal })
      [Symbol.asyncIterator]();
  }

  /** The next record, or the next cursor without a record. */
  async next(): Promise<CursorRecord> {
    while (this.#rest.length === 0) {
      const { done, value } = await this.#events.next();
      if (done) throw new Error("the reader has ended");
      if (value.kind === "gap") this.gaps.push(value);
      this.#rest = recordsOf(value).toReversed();
    }
    return this.#rest.pop()!;
  }

  /** Reads until it has passed a gap with these words. No record may come first. */
  async until(what: RegExp): Promise<void> {
    while (!this.gaps.some((gap) => what.test(gap.what))) {
      const { done, value } = await this.#events.next();
      if (done || value.kind === "records") throw new Error(`no gap ${what}`);
      if (value.kind === "gap") this.gaps.push(value);
    }
  }

  /** Resolves when an idle source says so, which clears its error from the status. */
  async idle(): Promise<void> {
    assertEquals(await inTime(20_000, this.#events.next()), {
      done: false,
      value: { kind: "idle" },
    });
  }

  async take(count: number): Promise<CursorRecord[]> {
    const records: CursorRecord[] = [];
    while (records.length < count) {
      const record = await this.next();
      if (!record.skip) records.push(record);
    }
    return records;
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#abort.abort();
    await this.#events.return?.();
  }
}
