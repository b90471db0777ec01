/**
 * The writing side of the durable buffer. A record counts as written when the stream has confirmed
 * its message. Each partition has one publish at a time, so no message overtakes a failed one.
 * A message whose outcome is unknown can still land late. Its stamp lets the reader drop it (see `Unpacker`).
 */
import { Code, ConveyorError, messageOf } from "../../base/errors.ts";
import { KeyedMutex } from "../../base/keyed_mutex.ts";
import { noteLeftOutData } from "../../base/left_out_data.ts";
import type { BatchView } from "../../core/records/batch_view.ts";
import { bufferMessageBytes } from "../shared/buffer/limits.ts";
import { pack, sharesOf } from "../shared/buffer/messages.ts";
import {
  BufferWrite,
  requireUndrained,
  tooLarge,
  tooLargeForBuffer,
} from "../shared/buffer/write.ts";
import type { Connections } from "../shared/connection/pool.ts";
import type { Redialer } from "../shared/connection/redialer.ts";
import type {
  Failure,
  SinkDriver,
  StageContext,
  StageName,
  WriteCall,
  Writer,
} from "../shared/contract/contract.ts";
import {
  joinNats,
  type Nats,
  unlessMissing,
  withNats,
} from "../nats/connection.ts";
import { natsRequestMs } from "../nats/limits.ts";
import { checkPublishRights, requireReadRights } from "../nats/rights.ts";
import type { BufferOptions } from "./definition.ts";
import {
  checkStream,
  ownStream,
  prepareStream,
  requireRoom,
} from "./stream.ts";
import { subjectOf, subjectPrefix } from "./subjects.ts";
import { syncWarning } from "./sync_interval.ts";
import { keepMsOf } from "../shared/buffer/options.ts";
import { countUnsettled } from "./kept.ts";

export const driver: SinkDriver<BufferOptions> = {
  check: async (options, stage) => {
    const { stream } = options;
    const { info, rights } = await withNats(options, async (nats) => {
      const info = await checkStream(nats, options, stage);
      if (!info) await requireRoom(nats, options);
      await requireReadRights(
        nats,
        stream,
        subjectOf(stream, stage.stageId, 0),
      );
      const rights = await checkPublishRights(nats, [
        `${subjectPrefix(stream)}.>`,
        `$JS.API.STREAM.PURGE.${stream}`,
      ]);
      return { info, rights };
    });
    const bytesMax = info?.config.max_bytes ?? 0;
    return [
      ...rights,
      await syncWarning(options),
      bytesMax > options.max_bytes
        ? `Stream "${stream}" keeps its "max_bytes" of ${bytesMax}: a buffer does not shrink`
        : undefined,
    ].filter((warning) => warning !== undefined);
  },
  open: (options, stage) => new BufferWriter(options, stage),
  holds: async (options, stage, cursors) => {
    if (keepMsOf(options) > 0 && cursors) {
      const { amount } = await withNats(
        options,
        (nats) => countUnsettled(nats, options, stage, cursors),
      );
      return amount > 0
        ? `stream "${options.stream}" holds unsettled records`
        : undefined;
    }
    const info = await findStream(options, stage);
    return info?.state.messages
      ? `stream "${options.stream}" holds ${info.state.bytes} bytes of records`
      : undefined;
  },
  exists: async (options, stage) => !!await findStream(options, stage),
  remove: (options, stage) =>
    withNats(options, async (nats) => {
      if (!await ownStream(nats, options, stage)) return;
      await unlessMissing(nats.manager.streams.delete(options.stream));
    }),
};

function findStream(options: BufferOptions, stage: StageName) {
  return withNats(options, (nats) => ownStream(nats, options, stage));
}

class BufferWriter implements Writer {
  readonly #options: BufferOptions;
  readonly #stage: StageContext;
  readonly #connections: Connections<Redialer<Nats>>;
  readonly #publishing = new KeyedMutex();
  /** False again after a failure, because the stream may be gone. */
  #isPrepared = false;
  /** The highest number that the stream has confirmed. */
  #lastSequence = 0;
  /** The setting `max_msg_size` of the stream. */
  #messageBytesMax = Infinity;

  constructor(options: BufferOptions, stage: StageContext) {
    this.#options = options;
    this.#stage = stage;
    this.#connections = joinNats(options);
  }

  write(batch: BatchView, call: WriteCall): Promise<readonly Failure[]> {
    // A publish that outlasts its call must still get its answer before the next one of its partition starts.
    return this.#connections.use(
      (connection) => connection.use((nats) => this.#write(nats, batch, call)),
      { timeoutMs: call.timeoutMs + natsRequestMs },
    );
  }

  close(): Promise<void> {
    return this.#connections.close();
  }

  async #write(
    nats: Nats,
    batch: BatchView,
    call: WriteCall,
  ): Promise<readonly Failure[]> {
    const { stream, partitions } = this.#options;
    requireUndrained(this.#options);
    if (!this.#isPrepared) {
      this.#messageBytesMax = await prepareStream(
        nats,
        this.#options,
        this.#stage,
      );
    }
    const after = await this.#lastOfStream(nats);
    const write = new BufferWrite(batch);
    const outcomes = await Promise.allSettled(
      sharesOf(batch, partitions).map((share, partition) => {
        if (share.length === 0) return;
        const subject = subjectOf(stream, this.#stage.stageId, partition);
        return this.#publishing.run(
          [subject],
          () => this.#publish(nats, subject, share, write, after, call),
        );
      }),
    );
    const failure = outcomes.find((each) => each.status === "rejected");
    this.#isPrepared = failure === undefined;
    return write.failures(failure && this.#explainFull(failure.reason));
  }

  /** Other routers write too, so only the stream knows what has had an ack before these records came. */
  async #lastOfStream({ manager }: Nats): Promise<number> {
    const { stream } = this.#options;
    const info = await unlessMissing(manager.streams.info(stream));
    return info?.state.last_seq ?? Infinity;
  }

  async #publish(
    { publisher, payloadBytesMax }: Nats,
    subject: string,
    share: readonly number[],
    write: BufferWrite,
    after: number,
    call: WriteCall,
  ): Promise<void> {
    const bytesMax = Math.min(
      payloadBytesMax,
      this.#messageBytesMax,
      bufferMessageBytes,
    );
    for (const message of pack(write.batch, share, bytesMax, after)) {
      const { bytes } = message;
      await call.checkLease?.();
      call.signal.throwIfAborted();
      const refusal =
        tooLarge(bytes, '"max_payload" of the NATS server', payloadBytesMax) ??
          tooLarge(
            bytes,
            '"max_msg_size" of the stream',
            this.#messageBytesMax,
          ) ??
          tooLargeForBuffer(bytes, this.#options);
      if (!refusal) {
        const before = this.#lastSequence;
        const [seq] = await publisher.publish([{ subject, payload: bytes }]);
        if (typeof seq !== "number") throw seq;
        this.#noteSequence(seq, before);
      }
      write.settle(message, refusal);
      // Before a mirror, a refused record is sent again. No later record may overtake it.
      if (refusal) return;
    }
  }

  /** The reader cannot notice lost messages that lay beyond its cursor. `before` is from before the publish. */
  #noteSequence(sequence: number, before: number): void {
    if (sequence > before) {
      this.#lastSequence = Math.max(this.#lastSequence, sequence);
    } else if (this.#lastSequence >= before) {
      this.#lastSequence = sequence;
      const lost = { stream: this.#options.stream, from: sequence, to: before };
      this.#stage.log.error(
        "Acked records may be lost: NATS no longer has the latest messages of the buffer",
        lost,
      );
      noteLeftOutData(this.#stage.log, "lost_buffer", lost);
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
