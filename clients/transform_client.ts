/** Calls a transform service, and checks that it returns one result for each record. */
import { requiredObject, requiredString } from "../lib/base/options.ts";
import { withViews } from "../lib/core/records/plain_views.ts";
import { requireCallOptions } from "../lib/core/net/call_options.ts";
import { Channel } from "../lib/core/net/channel.ts";
import {
  callNames,
  type ConnectOptions,
} from "../lib/core/net/channel_options.ts";
import type { CallOptions, Transport } from "../lib/core/net/transport.ts";
import type {
  Capabilities,
  ProcessBatchResponse,
  ProcessStreamResponse,
  TransformResult,
} from "../proto/messages/transform.ts";
import { transformService } from "../proto/services.ts";
import { Client } from "./client.ts";
import type { Records, StreamAnswer } from "./record_stream.ts";
import { streamRecords } from "./record_streams.ts";
import {
  batchWithPayloads,
  type ReceivedRecord,
  type RecordBatchInit,
  type RecordInput,
} from "./records.ts";
import { UnansweredRecords } from "./unanswered_records.ts";

/** Settings that a transform gets with its records. */
export type TransformConfig = { readonly [name: string]: string };

/** A `TransformResult` whose records have `json` and `text`. */
export interface ReceivedResult extends TransformResult {
  /** The records that replace the original. */
  outputRecords: ReceivedRecord[];
}

/** A `ProcessBatchResponse` whose records have `json` and `text`. */
export interface ReceivedBatch extends ProcessBatchResponse {
  /** One result for each record. */
  results: ReceivedResult[];
}

/** Options of `TransformClient.processStream`. */
export interface ProcessStreamOptions extends CallOptions {
  /** Sent to the transform when the stream opens. @default {} */
  readonly config?: TransformConfig;
}

/**
 * A client of one transform service, in any language.
 *
 * Every method rejects with a `ConveyorError`: `InvalidArgument` for a record without identity
 * (nothing is sent), `ResourceExhausted` for a batch over the message limit, `DataLoss` if an
 * answer is missing or belongs to no record, and the service's own status otherwise.
 *
 * @example
 * ```ts
 * import { TransformClient } from "@conveyor/grpc";
 * import { serveTransform } from "@conveyor/grpc/connector";
 *
 * await using server = await serveTransform((record) => record, { address: "127.0.0.1:0" });
 * await using client = await TransformClient.connect(server.url, "my-transform");
 * const { results } = await client.processBatch({
 *   records: [{ id: { sourceId: "orders", sequenceNumber: 1n }, json: { total: 3 } }],
 * });
 * console.log(results[0]?.status); // 1: TransformStatus.Success
 * ```
 */
export class TransformClient extends Client {
  /** The options that the calls of this client take. */
  protected override readonly callNames: readonly string[] = [
    ...callNames,
    "config",
  ];

  readonly #transformId: string;

  /** Uses an existing transport. `connect` is the usual way. */
  constructor(transport: Transport, transformId: string) {
    super(transport);
    this.#transformId = requiredString("transformId", transformId);
  }

  /**
   * Connects to the transform `transformId` at `url` (`http://`, `https://` or `unix:`). Rejects
   * with `Unavailable` if there is no answer within `connectTimeoutMs` (10 s).
   */
  static async connect(
    url: string,
    transformId: string,
    options?: ConnectOptions,
  ): Promise<TransformClient> {
    requiredString("transformId", transformId);
    return new TransformClient(
      await Channel.connect(url, options),
      transformId,
    );
  }

  /** Transforms a batch. Resolves with one result for each record, in any order. `id.tag` tells equal ids apart. */
  async processBatch(
    batch: RecordBatchInit<RecordInput>,
    config: TransformConfig = {},
    options?: CallOptions,
  ): Promise<ReceivedBatch> {
    const method = transformService.methods.processBatch;
    const answered = new UnansweredRecords(method.path);
    answered.sendAll(requiredObject("batch", batch).records, "batch.records");
    const request = {
      transformId: this.#transformId,
      inputBatch: batchWithPayloads(batch),
      transformConfig: config,
    };
    const message = await this.call(method, request, options);
    for (const result of message.results) answered.settle(result.originalId);
    answered.finish();
    return { ...message, results: message.results.map(received) };
  }

  /**
   * Transforms a stream of records, never more at a time than the service has room for. Yields the
   * results as they come. Leaving the loop ends the stream. If a proxy resets it, records without a
   * result are sent again.
   */
  processStream(
    records: Records<RecordInput>,
    options: ProcessStreamOptions = {},
  ): AsyncGenerator<ReceivedResult, void, void> {
    const { config = {} } = requireCallOptions(options);
    const transformId = this.#transformId;
    return streamRecords(
      this.transport,
      {
        method: transformService.methods.processStream,
        first: (streamId) => ({ init: { transformId, streamId, config } }),
        record: (record) => ({ record }),
        last: (streamId) => ({ flush: { streamId } }),
        read: readAnswer,
      },
      records,
      options,
    );
  }

  /** What the transform can do. */
  async getCapabilities(options?: CallOptions): Promise<Capabilities> {
    const { getCapabilities } = transformService.methods;
    return await this.call(getCapabilities, {}, options);
  }
}

function received(result: TransformResult): ReceivedResult {
  return { ...result, outputRecords: result.outputRecords.map(withViews) };
}

function readAnswer(
  { ready, result, completed }: ProcessStreamResponse,
): StreamAnswer<ReceivedResult> {
  if (ready) return { kind: "ready", credits: ready.bufferCapacity };
  if (result) {
    return { kind: "result", id: result.originalId, result: received(result) };
  }
  return { kind: completed ? "done" : "other" };
}
