/** Pushes the records of a source to a router or a sidecar, and reports the result of each. */
import { Code, ConveyorError } from "../lib/base/errors.ts";
import {
  booleanOption,
  requiredFunction,
  requiredObject,
  requiredString,
} from "../lib/base/options.ts";
import { refuseUnknownOptions } from "../lib/base/unknown_options.ts";
import {
  type ConnectOptions,
  refuseUnknownCallOptions,
} from "../lib/core/net/channel_options.ts";
import type { CallOptions, Transport } from "../lib/core/net/transport.ts";
import type { MessageInit } from "../proto/codec.ts";
import type { RecordId } from "../proto/messages/common.ts";
import { checkpointService } from "../proto/services.ts";
import { ackWaitsOf } from "./ack_waits.ts";
import { FreshEvents, randomPartition } from "./fresh_events.ts";
import { type BatchPush, pushBatches } from "./push_all.ts";
import { checkedIds, checkedRecords } from "./push_checks.ts";
import { PushConnection } from "./push_connection.ts";
import { type PushSummary, requireSettled } from "./push_error.ts";
import { PushLedger, type RecordOutcome } from "./push_ledger.ts";
import { type PushedRecords, PushQueue } from "./push_queue.ts";
import { PushRetries } from "./push_retries.ts";
import {
  limitWait,
  mayArrive,
  type PushOptions,
  requirePushOptions,
} from "./push_wait.ts";
import { PushWindow } from "./push_window.ts";
import type { Records } from "./record_stream.ts";
import { type RecordInput, withPayloads } from "./records.ts";
import { RouterPush } from "./router_push.ts";
import { SentRecords } from "./sent_records.ts";
import { SidecarChannel } from "./sidecar_channel.ts";
import { SidecarPush } from "./sidecar_push.ts";
import { connected, connectOptionsIn, noticeOf } from "./source_connection.ts";

/** What a producer says about itself. */
export interface ProducerOptions {
  /**
   * True if the producer reads a log, so that a sequence number always means the same record. A
   * settled number is then a duplicate. Otherwise a new record with such a number fails its push.
   * @default false
   */
  readonly replays?: boolean;
}

/** Options of `SourceClient.connect`. */
export interface SourceConnectOptions extends ConnectOptions, ProducerOptions {}

/** Options of a push to a sidecar. */
export interface SidecarPushOptions {
  /** Pipeline for the records. @default all pipelines with this source */
  readonly pipelineId?: string;
}

/** Options of `SourceClient.connectToSidecar`. */
export interface SidecarConnectOptions
  extends SourceConnectOptions, SidecarPushOptions {}

/** Options of `SourceClient.pushAll`. */
export interface PushAllOptions {
  /** Called with the result of each record, not necessarily in order. @default none */
  readonly onOutcome?: (outcome: RecordOutcome) => void;
}

/**
 * Pushes records to a router or to the sidecar of a pod, within the credit and at the pace that it
 * allows. Keeps each record until it is settled. If the stream breaks, the client opens it again
 * with growing pauses, uses the next address if there are several, and sends unacked records again.
 * The router drops repeated records.
 *
 * If a record is rejected, as while its pipeline is paused, its call throws a `PushError`. A record over
 * the message limit of the router or a proxy is rejected, and the others continue. A sidecar rejects
 * only what it can never accept. Other records are sent again until it accepts them, and `refusal`
 * has the reason meanwhile.
 *
 * Each other error is a `ConveyorError` too: `InvalidArgument` for a bad record (nothing of that push is
 * sent), the router's own status for an error that a retry cannot solve, and `Canceled` after the
 * client is closed. No error ends the client, so a whole program can share one.
 *
 * @example
 * ```ts
 * import { SourceClient } from "@conveyor/grpc";
 *
 * async function upload(url: string, lines: readonly string[]): Promise<void> {
 *   await using source = await SourceClient.connect(url, "orders");
 *   await source.push(lines.map((text) => ({ text })));
 * }
 * ```
 *
 * @example To the sidecar of the source's pod
 * ```ts
 * import { SourceClient } from "@conveyor/grpc";
 *
 * async function upload(lines: readonly string[]): Promise<void> {
 *   await using source = await SourceClient.connectToSidecar(
 *     "http://localhost:9091",
 *     "orders",
 *   );
 *   await source.push(lines.map((text) => ({ text })));
 * }
 * ```
 */
export class SourceClient implements AsyncDisposable {
  /** Name of the source. */
  readonly sourceId: string;
  readonly #pipelineId: string;
  readonly #transport: Transport;
  readonly #ledger: PushLedger;
  readonly #connection: PushConnection;
  readonly #queue = new PushQueue((pushed) => this.#send(pushed));
  readonly #retries = new PushRetries(this.#queue);
  readonly #fresh: FreshEvents;
  /** For the batches of `pushAll`, on their way through `push`. */
  readonly #series = new WeakMap<object, number>();
  readonly #closing = new AbortController();
  /** The calls whose callers wait. */
  #openCalls = 0;
  /** Defined once the client drains. It resolves when no call is open. */
  #drained: PromiseWithResolvers<void> | undefined;
  #closed: Promise<void> | undefined;

  /**
   * Uses an existing connection, to a sidecar if `sidecar` is given. `connect` and
   * `connectToSidecar` open one.
   */
  constructor(
    transport: Transport,
    sourceId: string,
    sidecar?: SidecarPushOptions,
    producer: ProducerOptions = {},
  ) {
    this.sourceId = requiredString("sourceId", sourceId);
    this.#transport = transport;
    this.#pipelineId = sidecar?.pipelineId ?? "";
    const producerId = crypto.randomUUID();
    const { replays } = producerOf(producer);
    refuseUnknownOptions("a producer", producer, ["replays"]);
    refuseUnknownOptions("a push to a sidecar", sidecar, ["pipelineId"]);
    const freshPartition = randomPartition();
    const traits = () => ({
      replays,
      freshPartition,
      findsNumbers: true,
      unanswered: this.#ledger.unansweredRanges,
    });
    const notice = noticeOf(sidecar ? "sidecar" : "router");
    this.#ledger = new PushLedger(
      sourceId,
      () => this.#queue.allSent(),
      replays ? undefined : new SentRecords(freshPartition),
    );
    this.#connection = new PushConnection({
      transport,
      sourceId,
      notice,
      signal: this.#closing.signal,
      ledger: this.#ledger,
      waits: ackWaitsOf(this),
      wire: sidecar
        ? new SidecarPush(sourceId, this.#pipelineId, producerId, traits)
        : new RouterPush(sourceId, producerId, traits),
      onFailure: (reason) => this.#queue.fail(reason),
    });
    this.#fresh = new FreshEvents(this.#connection, freshPartition);
  }

  /**
   * Connects to a router, or to the first of several that answers: `http://host:port`,
   * `https://host:port` or `unix:/path`. While none answers it waits, and logs this once. With
   * `connectTimeoutMs` it rejects with Unavailable after that time.
   */
  static async connect(
    routers: string | readonly string[],
    sourceId: string,
    options: SourceConnectOptions = {},
  ): Promise<SourceClient> {
    requiredString("sourceId", sourceId);
    const producer = producerOf(options);
    const connect = connectOptionsIn(options, Object.keys(producer));
    const transport = await connected(routers, connect, "router");
    return new SourceClient(transport, sourceId, undefined, producer);
  }

  /**
   * Connects to a sidecar, or to the first of several that answers. Addresses and waiting are as
   * for `connect`. The addresses may include routers: they take the records while no sidecar
   * answers.
   */
  static async connectToSidecar(
    sidecars: string | readonly string[],
    sourceId: string,
    options: SidecarConnectOptions = {},
  ): Promise<SourceClient> {
    requiredString("sourceId", sourceId);
    const producer = producerOf(options);
    const { pipelineId = "" } = options;
    const connect = connectOptionsIn(options, [
      ...Object.keys(producer),
      "pipelineId",
    ]);
    const channel = await connected(sidecars, connect, "sidecar");
    const transport = new SidecarChannel(channel, connect);
    return new SourceClient(transport, sourceId, { pipelineId }, producer);
  }

  /**
   * Why the sidecar refuses records that are sent again, or why accepted records wait. Undefined if
   * all is well, and after `connect`, whose protocol rejects records instead.
   */
  get refusal(): string | undefined {
    return this.#ledger.refusal;
  }

  /**
   * Pushes one record or several. Resolves when all are settled, with a list of their outcomes in
   * order. If one is rejected, it waits for the others, and throws a `PushError`. An identity may
   * leave out the name of the source.
   *
   * Fresh events need no `id`: each gets a random idempotency key, and several clients can push to
   * one source at once. Only a producer that reads a log gives sequence numbers, which must rise
   * within a partition.
   *
   * While a router or a service is down, the call waits, unless it has a `timeoutMs` or a `signal`.
   */
  push(
    records: readonly RecordInput<string>[] | RecordInput<string>,
    options: PushOptions = {},
  ): Promise<readonly RecordOutcome[]> {
    return this.#call(() => {
      requirePushOptions("push", options);
      return this.#push(Array.isArray(records) ? records : [records], options);
    });
  }

  #push(
    records: readonly RecordInput<string>[],
    options: PushOptions,
  ): Promise<readonly RecordOutcome[]> {
    if (this.#closed) throw closed();
    if (records.length === 0) return Promise.resolve([]);
    const pushed = checkedRecords(withPayloads(records), this.sourceId);
    const mayBeRetried = pushed.areFresh &&
      records.some(({ id }) => id?.idempotencyKey);
    const series = this.#series.get(records);
    // A subclass can push a rejected batch again, and the router would reject its series for ever.
    this.#series.delete(records);
    const settled = mayBeRetried
      ? this.#retries.push(pushed.records, options, series)
      : this.#queue.add({ ...pushed, series }, options);
    return settled.then((outcomes) => requireSettled(pushed.records, outcomes));
  }

  #send(
    { records, areFresh, series, onLeft, soFar }: PushedRecords,
  ): Promise<readonly RecordOutcome[]> {
    if (!areFresh) return this.#connection.push(records, "numbered", series);
    if (!onLeft) return this.#fresh.push(records, "drawn", series);
    const isRetry = records.some(({ id }) => id!.sequenceNumber !== undefined);
    const kind = isRetry ? "retried" : "keyed";
    return this.#fresh.push(records, kind, series, soFar);
  }

  /** Runs a call for which `drain` waits. */
  async #call<T>(work: () => Promise<T>): Promise<T> {
    if (this.#closed || this.#drained) throw closed();
    this.#openCalls++;
    try {
      return await work();
    } finally {
      if (--this.#openCalls === 0) this.#becameIdle();
    }
  }

  #becameIdle(): void {
    this.#drained?.resolve();
  }

  /**
   * Gives up rejected records, so that they no longer hold the committed offset back. Resolves when
   * the router knows. Until then the source resumes at these records, however long ago they were
   * rejected.
   */
  giveUp(records: readonly MessageInit<RecordId>[]): Promise<void> {
    return this.#call(() =>
      this.#connection.giveUp(checkedIds(records, this.sourceId))
    );
  }

  /**
   * Pushes records as they come, with at most 20,000 unsettled at a time. Resolves when all are
   * settled. After an error, it pushes no further records. After a rejection, it waits for the
   * records that it has sent, and throws a `PushError`. To go on, push its `records`, and then its `rest`.
   */
  pushAll(
    records: Records<RecordInput<string>>,
    options: PushAllOptions = {},
  ): Promise<PushSummary> {
    return this.#call(() => {
      const { onOutcome } = requiredObject("options", options);
      refuseUnknownOptions("pushAll", options, ["onOutcome"]);
      if (onOutcome !== undefined) requiredFunction("onOutcome", onOutcome);
      const series = this.#ledger.newSeries();
      const client: BatchPush = {
        window: new PushWindow(ackWaitsOf(this)),
        // A subclass sees each batch in `push`, but that refuses while the client drains.
        push: (batch) => {
          this.#series.set(batch, series);
          return this.#drained ? this.#push(batch, {}) : this.push(batch);
        },
        addedBytes: () => this.#queue.addedBytes,
      };
      return pushBatches(client, records, onOutcome);
    });
  }

  /**
   * Where to resume in each partition: after the last record that is settled with all before it.
   * The map has only partitions that the cluster knows.
   *
   * This is for a producer that reads a log, and sets `replays`. After a crash, or while another
   * producer pushes, the answer can be a number that was used. So push fresh events without numbers.
   */
  async resumePositions(
    options?: CallOptions,
  ): Promise<ReadonlyMap<number, bigint>> {
    refuseUnknownCallOptions(options);
    const { message } = await this.#transport.unary(
      checkpointService.methods.getSourceOffset,
      {
        sourceId: this.sourceId,
        pipelineId: this.#pipelineId,
      },
      options,
    );
    const { offsets, holds } = message;
    for (const [partition, { last }] of Object.entries(holds)) {
      const next = offsets[Number(partition)] ?? 0n;
      this.#ledger.resumes(Number(partition), next, last);
    }
    return new Map(
      Object.entries(offsets).map(([partition, next]) => [
        Number(partition),
        next,
      ]),
    );
  }

  /**
   * Refuses new pushes, waits for the open ones, and closes. It does not wait for a push that has
   * timed out. At its own `timeoutMs` or `signal`, it closes at once, and open pushes reject.
   */
  async drain(options: PushOptions = {}): Promise<void> {
    requirePushOptions("drain", options);
    this.#drained ??= Promise.withResolvers();
    if (options.signal?.aborted) this.#abort();
    const endWait = limitWait(options, () => this.#abort());
    try {
      if (this.#openCalls > 0 && !this.#closed) await this.#drained.promise;
      await this.close();
    } finally {
      endWait();
    }
  }

  /**
   * Closes the connection. If all pushes are settled, it first waits up to 4 s until their offset is
   * stored. Unsettled pushes reject with Canceled. Idempotent.
   */
  close(): Promise<void> {
    return this.#closed ??= this.#close();
  }

  async #close(): Promise<void> {
    await this.#connection.end();
    this.#abort();
    await this.#connection.ended();
    await this.#transport.close();
  }

  #abort(): void {
    const message = `${closed().message}. ${mayArrive}`;
    this.#closing.abort(new ConveyorError(Code.Canceled, message));
    this.#becameIdle();
  }

  /** Same as `close()`. */
  [Symbol.asyncDispose](): Promise<void> {
    return this.close();
  }
}

function producerOf(options: ProducerOptions): Required<ProducerOptions> {
  const { replays } = requiredObject("options", options);
  return { replays: booleanOption("replays", replays, false) };
}

function closed(): ConveyorError {
  return new ConveyorError(
    Code.Canceled,
    "Cannot push: the client was closed",
  );
}
