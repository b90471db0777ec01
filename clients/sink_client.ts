/** Calls a sink service, and checks that it returns one result for each record. */
import { Code, ConveyorError } from "../lib/base/errors.ts";
import { requiredObject, requiredString } from "../lib/base/options.ts";
import {
  optionNames,
  refuseUnknownOptions,
} from "../lib/base/unknown_options.ts";
import { requireCallOptions } from "../lib/core/net/call_options.ts";
import { Channel } from "../lib/core/net/channel.ts";
import {
  callNames,
  type ConnectOptions,
} from "../lib/core/net/channel_options.ts";
import type { CallOptions, Transport } from "../lib/core/net/transport.ts";
import type { MessageInit } from "../proto/codec.ts";
import type {
  CapacityResponse,
  FlushResponse,
  RecordWriteResult,
  WriteBatchResponse,
  WriteOptions,
  WriteStreamResponse,
} from "../proto/messages/sink.ts";
import { sinkService } from "../proto/services.ts";
import { Client } from "./client.ts";
import type { Records, StreamAnswer } from "./record_stream.ts";
import { streamRecords } from "./record_streams.ts";
import {
  batchWithPayloads,
  type RecordBatchInit,
  type RecordInput,
} from "./records.ts";
import { UnansweredRecords } from "./unanswered_records.ts";
import { requireWritten } from "./write_error.ts";

const writeNames = optionNames<WriteOptions>({
  requireAck: true,
  timeoutMs: true,
  guarantee: true,
  acceptsNotTried: true,
});

/** Options of `SinkClient.writeStream`. */
export interface WriteStreamOptions extends CallOptions {
  /** Sent to the sink when the stream opens. @default { requireAck: true } */
  readonly write?: MessageInit<WriteOptions>;
}

/**
 * A client of one sink service, in any language.
 *
 * Every method rejects with a `ConveyorError`: `InvalidArgument` for a record without identity
 * (nothing is sent), `ResourceExhausted` for a batch over the message limit, `DataLoss` if an
 * answer is missing or belongs to no record, and the service's own status otherwise. If the sink
 * refuses a record, `writeBatch` throws a `WriteError`.
 *
 * @example
 * ```ts
 * import { SinkClient } from "@conveyor/grpc";
 * import { serveSink } from "@conveyor/grpc/connector";
 *
 * const stored: Uint8Array[] = [];
 * await using server = await serveSink((record) => void stored.push(record.payload), {
 *   address: "127.0.0.1:0",
 * });
 * await using client = await SinkClient.connect(server.url, "archive");
 * const { results } = await client.writeBatch({
 *   records: [{ id: { sourceId: "orders", sequenceNumber: 1n }, payload: new Uint8Array(3) }],
 * });
 * console.log(results[0]?.success, stored.length); // true 1
 * ```
 */
export class SinkClient extends Client {
  /** The options that the calls of this client take. */
  protected override readonly callNames: readonly string[] = [
    ...callNames,
    "write",
  ];

  readonly #sinkId: string;

  /** Uses an existing transport. `connect` is the usual way. */
  constructor(transport: Transport, sinkId: string) {
    super(transport);
    this.#sinkId = requiredString("sinkId", sinkId);
  }

  /**
   * Connects to the sink `sinkId` at `url` (`http://`, `https://` or `unix:`). Rejects with
   * `Unavailable` if there is no answer within `connectTimeoutMs` (10 s).
   */
  static async connect(
    url: string,
    sinkId: string,
    options?: ConnectOptions,
  ): Promise<SinkClient> {
    requiredString("sinkId", sinkId);
    return new SinkClient(await Channel.connect(url, options), sinkId);
  }

  /**
   * Writes a batch. Resolves with one result for each record, in any order, or throws a `WriteError`
   * with them. `id.tag` tells equal ids apart. With `requireAck: false` the sink may leave all results
   * out: the status of the batch then applies to every record.
   */
  async writeBatch(
    batch: RecordBatchInit<RecordInput>,
    write: MessageInit<WriteOptions> = {},
    options?: CallOptions,
  ): Promise<WriteBatchResponse> {
    const method = sinkService.methods.writeBatch;
    const answered = new UnansweredRecords(method.path);
    answered.sendAll(requiredObject("batch", batch).records, "batch.records");
    requireWriteOptions(write);
    const request = {
      sinkId: this.#sinkId,
      batch: batchWithPayloads(batch),
      options: { requireAck: true, ...write },
    };
    const message = await this.call(method, request, options);
    if (write.requireAck !== false || message.results.length > 0) {
      for (const result of message.results) answered.settle(result.recordId);
      answered.finish();
    }
    if (!batch.records?.length) return message;
    return requireWritten(this.#sinkId, message);
  }

  /**
   * Writes a stream of records, never more than the sink has room for, and commits at its end.
   * Yields the results as they come, also those of refused records.
   * The loop ends when the sink has confirmed the commit. Leaving
   * it earlier ends the stream without a commit. If a proxy resets the stream, uncommitted records are
   * written again.
   */
  writeStream(
    records: Records<RecordInput>,
    options: WriteStreamOptions = {},
  ): AsyncGenerator<RecordWriteResult, void, void> {
    const sinkId = this.#sinkId;
    const { write = {} } = requireCallOptions(options);
    requireWriteOptions(write);
    return streamRecords(
      this.transport,
      {
        method: sinkService.methods.writeStream,
        commits: true,
        first: (streamId) => ({
          init: { sinkId, streamId, options: { requireAck: true, ...write } },
        }),
        record: (record) => ({ record }),
        last: (streamId, upToSequence) => ({
          commit: { streamId, upToSequence },
        }),
        read: readAnswer,
      },
      records,
      options,
    );
  }

  /** Makes the sink flush what it holds. With `wait` it answers after the flush, else at once. Rejects with `Unavailable` if it fails. */
  async flush(wait = true, options?: CallOptions): Promise<FlushResponse> {
    const request = { sinkId: this.#sinkId, waitForCompletion: wait };
    const answer = await this.call(sinkService.methods.flush, request, options);
    if (answer.success) return answer;
    throw new ConveyorError(
      Code.Unavailable,
      `Cannot flush "${this.#sinkId}": the sink reports a failure. Write its pending records again`,
    );
  }

  /** What the sink can accept now. */
  async getCapacity(options?: CallOptions): Promise<CapacityResponse> {
    return await this.call(sinkService.methods.getCapacity, {}, options);
  }
}

function requireWriteOptions(write: MessageInit<WriteOptions>): void {
  refuseUnknownOptions("write", requiredObject("write", write), writeNames);
}

function readAnswer(
  { ready, result, commitAck, backpressure }: WriteStreamResponse,
): StreamAnswer<RecordWriteResult> {
  if (ready) return { kind: "ready", credits: ready.initialCredits };
  if (result) return { kind: "result", id: result.recordId, result };
  if (commitAck) {
    return { kind: "done", upToSequence: commitAck.committedSequence };
  }
  if (!backpressure) return { kind: "other" };
  const { availableCredits: credits, waitMs } = backpressure;
  return { kind: "limit", credits, waitMs };
}
