/**
 * The writing side of the durable buffer. A record counts as written when the stream has confirmed
 * its message. Each partition has one publish at a time, so no message overtakes a failed one.
 */
import type { Record } from "../../../../proto/messages/common.ts";
import { Code, ConveyorError, messageOf } from "../../../base/errors.ts";
import { KeyedMutex } from "../../../base/keyed_mutex.ts";
import type { StageName } from "../../contract.ts";
import type { OpenSink, SinkDriver } from "../../record_contract.ts";
import { bufferMessageBytes } from "../../limits.ts";
import { notTried } from "../../kit/record_order.ts";
import type { SinkContext } from "../../kit/serve_sink.ts";
import {
  type Nats,
  natsConnection,
  unlessMissing,
} from "../nats/connection.ts";
import type { Redialer } from "../../parts/redialer.ts";
import { pack, partitionOf, subjectOf } from "./messages.ts";
import type { BufferOptions } from "./definition.ts";
import { checkStream, ownStream, prepareStream } from "./stream.ts";
import { syncWarning } from "./sync_interval.ts";

export const driver: SinkDriver<BufferOptions> = {
  check: async (options, stage) => {
    await using connection = natsConnection(options);
    const info = await connection.use((nats) =>
      checkStream(nats, options, stage)
    );
    const bytesMax = info?.config.max_bytes ?? 0;
    return [
      await syncWarning(options),
      bytesMax > options.max_bytes
        ? `Stream "${options.stream}" keeps its "max_bytes" of ${bytesMax}: a buffer does not shrink`
        : undefined,
    ].filter((warning) => warning !== undefined);
  },
  open: (options, stage) => new BufferWriter(options, stage),
  holds: async (options, stage) => {
    await using connection = natsConnection(options);
    const info = await connection.use((nats) =>
      ownStream(nats, options, stage)
    );
    return info?.state.messages
      ? `stream "${options.stream}" holds ${info.state.bytes} bytes of records`
      : undefined;
  },
  remove: async (options, stage) => {
    await using connection = natsConnection(options);
    await connection.use(async (nats) => {
      if (!await ownStream(nats, options, stage)) return;
      await unlessMissing(nats.manager.streams.delete(options.stream));
    });
  },
};

/** The records of a batch that are written, or refused with an error. */
type Results = Map<Record, Error | undefined>;

class BufferWriter implements OpenSink {
  readonly #options: BufferOptions;
  readonly #stage: StageName;
  readonly #connection: Redialer<Nats>;
  readonly #publishing = new KeyedMutex();
  /** False again after a failure, because the stream may be gone. */
  #isPrepared = false;

  constructor(options: BufferOptions, stage: StageName) {
    this.#options = options;
    this.#stage = stage;
    this.#connection = natsConnection(options);
  }

  readonly writeBatch = (
    records: readonly Record[],
    { signal }: SinkContext,
  ): Promise<(Error | typeof notTried | undefined)[]> =>
    this.#connection.use(async (nats) => {
      const { stream, partitions, drain } = this.#options;
      if (drain) {
        throw new ConveyorError(
          Code.Unavailable,
          'The buffer takes no records while "drain" is set',
        );
      }
      if (!this.#isPrepared) {
        await prepareStream(nats, this.#options, this.#stage);
      }
      const results: Results = new Map();
      const shares = Map.groupBy(
        records,
        (each) => partitionOf(each, partitions),
      );
      const outcomes = await Promise.allSettled(
        Array.from(shares, ([partition, share]) => {
          const subject = subjectOf(stream, this.#stage.stageId, partition);
          return this.#publishing.run(
            [subject],
            () => this.#publish(nats, subject, share, results, signal),
          );
        }),
      );
      const failure = outcomes.find((each) => each.status === "rejected");
      this.#isPrepared = failure === undefined;
      if (failure && results.size === 0) {
        throw this.#explainFull(failure.reason);
      }
      // If the whole batch were sent again, its repeats could keep a nearly full stream full.
      return records.map((each) =>
        results.has(each) ? results.get(each) : notTried
      );
    });

  close(): Promise<void> {
    return this.#connection.close();
  }

  async #publish(
    { client, payloadBytesMax }: Nats,
    subject: string,
    share: readonly Record[],
    results: Results,
    signal: AbortSignal,
  ): Promise<void> {
    for (
      const { records, bytes } of pack(
        share,
        Math.min(payloadBytesMax, bufferMessageBytes),
      )
    ) {
      signal.throwIfAborted();
      const refusal =
        tooLarge(bytes, '"max_payload" of the NATS server', payloadBytesMax) ??
          tooLarge(
            bytes,
            'half of "max_bytes"',
            Math.floor(this.#options.max_bytes / 2),
          );
      if (!refusal) await client.publish(subject, bytes);
      for (const record of records) results.set(record, refusal);
    }
  }

  #explainFull(error: unknown): unknown {
    if (!messageOf(error).includes("maximum bytes exceeded")) return error;
    return new ConveyorError(
      Code.Unavailable,
      `The buffer is full: stream "${this.#options.stream}" has reached "max_bytes", so sources wait`,
    );
  }
}

function tooLarge(
  { length }: Uint8Array,
  limit: string,
  bytesMax: number,
): ConveyorError | undefined {
  if (length <= bytesMax) return undefined;
  return new ConveyorError(
    Code.InvalidArgument,
    `Cannot buffer a record of ${length} bytes: ${limit} is ${bytesMax}`,
  );
}
