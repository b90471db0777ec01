/** Pushes the records of a source to a router or a sidecar, and reports the result of each. */
import {
  asConveyorError,
  Code,
  ConveyorError,
  hasCode,
} from "../lib/base/errors.ts";
import { log } from "../lib/base/log.ts";
import {
  booleanOption,
  requiredObject,
  requiredString,
} from "../lib/base/options.ts";
import { inTime, pause } from "../lib/base/pause.ts";
import type { ConnectOptions } from "../lib/net/channel_options.ts";
import { isReset, mayReopen, Reopening } from "../lib/net/reopening.ts";
import { asOversized } from "../lib/net/runtime/oversized.ts";
import type { CallOptions, Transport } from "../lib/net/transport.ts";
import { usedNumbersWarning } from "../lib/records/flow/admission/offers.ts";
import { recordsInFlightMax } from "../lib/records/limits.ts";
import type { MessageInit } from "../proto/codec.ts";
import type { Record, RecordId } from "../proto/messages/common.ts";
import { AckStatus } from "../proto/messages/source.ts";
import { checkpointService } from "../proto/services.ts";
import { batched } from "./batched.ts";
import { areFresh, FreshEvents } from "./fresh_events.ts";
import { pushBatchRecords, pushCloseMs, pushLingerMs } from "./limits.ts";
import { OwnTraits } from "./own_traits.ts";
import { PushLedger, type RecordOutcome } from "./push_ledger.ts";
import { PushStream } from "./push_stream.ts";
import type { PushAnswer, PushWire } from "./push_wire.ts";
import { type NumberedPush, RecordNumbers } from "./record_numbers.ts";
import type { Records } from "./record_stream.ts";
import { type RecordInput, withPayloads } from "./records.ts";
import { RouterPush } from "./router_push.ts";
import { SidecarChannel } from "./sidecar_channel.ts";
import { SidecarPush } from "./sidecar_push.ts";
import { connected, connectOptionsIn, noticeOf } from "./source_connection.ts";
import { StallNotice } from "./stall_notice.ts";
import { neverPasses, StreamQuota } from "./stream_quota.ts";
import type { RouterNotice } from "./wait_for_router.ts";

/** What a producer says about itself. */
export interface ProducerOptions {
  /**
   * True if the producer reads a log, so that a sequence number always means the same record. The
   * router then drops each settled number, and gives no warning about used numbers.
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

/** Number of records by result. */
export interface PushSummary {
  /** Settled by this call. */
  readonly accepted: number;
  /** Settled before. */
  readonly duplicate: number;
  /** Not taken. */
  readonly rejected: number;
}

/**
 * Pushes records to a router or to the sidecar of a pod, within the credit and at the pace that it
 * allows. Keeps each record until it is settled. If the stream breaks, the client opens it again
 * with growing pauses, uses the next address if there are several, and sends unacked records again.
 * The router drops repeated records.
 *
 * A rejected record is no error: its outcome has the reason, and the caller still has the record. A
 * record over the message limit of the router or a proxy is rejected, and the others continue. A sidecar rejects only what
 * it can never accept. Other records are sent again until it accepts them, and `refusal` has the
 * reason meanwhile. Methods reject with a `ConveyorError`: `InvalidArgument` if only some records
 * have a number (nothing is sent), the router's own status for an error that a retry cannot
 * solve, and `Canceled` after the client is closed.
 *
 * @example
 * ```ts
 * import { SourceClient } from "@conveyor/grpc";
 *
 * async function upload(url: string, lines: readonly string[]): Promise<number> {
 *   await using source = await SourceClient.connect(url, "orders");
 *   const outcomes = await source.push(lines.map((text) => ({ text })));
 *   return outcomes.filter(({ error }) => error === "").length;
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
  readonly #wire: PushWire;
  readonly #ledger: PushLedger;
  readonly #traits: OwnTraits;
  readonly #numbers: RecordNumbers;
  readonly #fresh: FreshEvents;
  readonly #notice: RouterNotice;
  readonly #stall: StallNotice;
  readonly #closing = new AbortController();
  #stream: PushStream | undefined;
  #pushing: Promise<void> | undefined;
  #failure: ConveyorError | undefined;
  #closed: Promise<void> | undefined;
  #hasWarned = false;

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
    const traits = this.#traits = new OwnTraits(replaysOf(producer));
    this.#wire = sidecar
      ? new SidecarPush(sourceId, this.#pipelineId, producerId, traits)
      : new RouterPush(sourceId, producerId, traits);
    this.#ledger = new PushLedger(sourceId);
    this.#notice = noticeOf(sidecar ? "sidecar" : "router");
    const client: NumberedPush = {
      transport,
      sourceId,
      producerId,
      notice: this.#notice,
      signal: this.#closing.signal,
      push: (records) => this.#add(records),
      giveUp: (ids) => this.giveUp(ids),
    };
    this.#numbers = new RecordNumbers(client);
    const shared = sidecar ? undefined : this.#numbers;
    this.#fresh = new FreshEvents(client, traits.freshPartition, shared);
    this.#stall = new StallNotice(() =>
      log.info("Waiting for acks", {
        source: sourceId,
        reason: this.refusal ?? '"conveyor status" shows why the records wait',
      })
    );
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
    const replays = replaysOf(options);
    const connect = connectOptionsIn(options, ["replays"]);
    const transport = await connected(routers, connect, "router");
    return new SourceClient(transport, sourceId, undefined, { replays });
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
    const replays = replaysOf(options);
    const { pipelineId = "" } = options;
    const connect = connectOptionsIn(options, ["replays", "pipelineId"]);
    const channel = await connected(sidecars, connect, "sidecar");
    const transport = new SidecarChannel(channel, connect);
    return new SourceClient(transport, sourceId, { pipelineId }, { replays });
  }

  /**
   * Why the sidecar refuses records that are sent again, or why accepted records wait. Undefined if
   * all is well, and after `connect`, whose protocol rejects records instead.
   */
  get refusal(): string | undefined {
    return this.#ledger.refusal;
  }

  /**
   * Pushes records. Resolves when each is settled or rejected, with one outcome per record in their
   * order. An identity may leave out the name of the source.
   *
   * Fresh events need no `id`: each gets a random idempotency key, and several clients can push to
   * one source at once. Only a producer that reads a log gives sequence numbers, which must rise
   * within a partition.
   */
  async push(
    records: readonly RecordInput[],
  ): Promise<readonly RecordOutcome[]> {
    const sent = withPayloads(records);
    if (areFresh(sent)) {
      this.#traits.pushesFresh();
      return await this.#fresh.push(sent);
    }
    this.#traits.pushes(sent, this.#numbers.used);
    return await this.#numbers.push(sent);
  }

  #add(
    records: readonly MessageInit<Record>[],
  ): Promise<readonly RecordOutcome[]> {
    return this.#pushed(() => this.#ledger.add(records));
  }

  /**
   * Gives up rejected records, so that they no longer hold the committed offset back. Resolves when
   * the router knows. Until then the source resumes at these records, however long ago they were
   * rejected.
   */
  async giveUp(records: readonly MessageInit<RecordId>[]): Promise<void> {
    await this.#pushed(() => this.#ledger.giveUp(records));
  }

  #pushed<T>(add: () => Promise<T>): Promise<T> {
    if (this.#failure) throw this.#failure;
    if (this.#closed) throw closed();
    const pushed = add();
    if (!this.#ledger.isEmpty) this.#stall.pushed();
    this.#pushing ??= this.#pushOn();
    this.#stream?.wake();
    return pushed;
  }

  /**
   * Pushes records as they come, with at most 10,000 unsettled at a time. Resolves when all are
   * settled or rejected.
   */
  async pushAll(
    records: Records<RecordInput>,
    { onOutcome }: PushAllOptions = {},
  ): Promise<PushSummary> {
    const counts = { accepted: 0, duplicate: 0, rejected: 0 };
    const inFlight = new Set<Promise<void>>();
    const count = (outcome: RecordOutcome): void => {
      counts[countOf(outcome.status)]++;
      onOutcome?.(outcome);
    };
    for await (
      const batch of batched(records, pushBatchRecords, pushLingerMs)
    ) {
      const pushed = this.push(batch).then((outcomes) =>
        outcomes.forEach(count)
      );
      inFlight.add(pushed);
      pushed.then(() => inFlight.delete(pushed), () => {});
      if (inFlight.size >= recordsInFlightMax / pushBatchRecords) {
        await Promise.race(inFlight);
      }
    }
    await Promise.all(inFlight);
    return counts;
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
    const { message } = await this.#transport.unary(
      checkpointService.methods.getSourceOffset,
      {
        sourceId: this.sourceId,
        pipelineId: this.#pipelineId,
        untracked: true,
      },
      options,
    );
    const { offsets, holds } = message;
    for (const [partition, { last }] of Object.entries(holds)) {
      const next = offsets[Number(partition)] ?? 0n;
      this.#ledger.resumes(Number(partition), next, last);
    }
    const positions = new Map(
      Object.entries(offsets).map(([partition, next]) => [
        Number(partition),
        next,
      ]),
    );
    this.#traits.offered(new Map(positions));
    return positions;
  }

  /**
   * Closes the connection. If all pushes are settled, it first waits up to 4 s until their offset is
   * stored. Unsettled pushes reject with Canceled. Idempotent.
   */
  close(): Promise<void> {
    return this.#closed ??= this.#close();
  }

  async #close(): Promise<void> {
    if (this.#ledger.isEmpty && this.#stream?.summary.acked) {
      this.#stream.end();
      await inTime(pushCloseMs, this.#pushing!);
    }
    this.#closing.abort(closed());
    this.#fail(closed());
    await this.#pushing;
    await this.#transport.close();
  }

  /** Same as `close()`. */
  [Symbol.asyncDispose](): Promise<void> {
    return this.close();
  }

  #answered(answer: PushAnswer): void {
    this.#notice.answered();
    if (answer?.kind === "used numbers" && !this.#hasWarned) {
      this.#hasWarned = true;
      log.warn(usedNumbersWarning(this.sourceId), { reason: answer.reason });
    }
    if (
      answer?.kind === "acks" &&
      answer.acks.some(({ status }) => status !== "again")
    ) this.#stall.settled(!this.#ledger.isEmpty);
  }

  #fail(reason: Error): void {
    this.#ledger.fail(reason);
    this.#stall.settled(false);
  }

  /** Keeps a stream open until the client is closed. */
  async #pushOn(): Promise<void> {
    const { signal } = this.#closing;
    const reopening = new Reopening();
    const quota = new StreamQuota();
    while (!signal.aborted) {
      const stream = this.#stream = new PushStream(
        this.#transport,
        this.#wire,
        this.#ledger,
        quota,
        (answer) => this.#answered(answer),
      );
      const error = await stream.run(signal).then(
        () => undefined,
        (thrown) =>
          asConveyorError(isReset(thrown) ? thrown : asOversized(thrown)),
      );
      this.#stream = undefined;
      if (this.#closed) return;
      const end = isReset(error) ? "reset" : error ? "error" : "ok";
      const verdict = quota.ended(stream.summary, end);
      const isRejected = verdict === "too large"
        ? this.#ledger.rejectLargest(neverPasses(stream.summary))
        : hasCode(error, Code.OutOfRange) &&
          this.#ledger.rejectLargest(error.message);
      if (isRejected) this.#stall.settled(!this.#ledger.isEmpty);
      else if (error && !mayReopen(error)) {
        this.#failure = error;
        return this.#fail(error);
      }
      this.#ledger.sendAgain();
      const { acked, answered } = stream.summary;
      const progressed = acked || isRejected || verdict === "narrowed";
      const pauseMs = reopening.ended({ progressed, answered });
      if (error && reopening.isFailing) this.#notice.failed(error);
      if (verdict !== "used up" || !acked) await pause(pauseMs, signal);
    }
  }
}

function replaysOf(options: ProducerOptions): boolean {
  const { replays } = requiredObject("options", options);
  return booleanOption("replays", replays, false);
}

function countOf(status: AckStatus): keyof PushSummary {
  switch (status) {
    case AckStatus.Accepted:
      return "accepted";
    case AckStatus.Duplicate:
      return "duplicate";
    default:
      return "rejected";
  }
}

function closed(): ConveyorError {
  return new ConveyorError(
    Code.Canceled,
    "Cannot push: the client was closed",
  );
}
