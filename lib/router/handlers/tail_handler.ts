/** RecordTail: merges the samples of a stage from this router and from all others. */
import type { TailRequest } from "../../../proto/messages/tail.ts";
import { rawMethod, type Service } from "../../../proto/service.ts";
import { recordTailService } from "../../../proto/services.ts";
import {
  asConveyorError,
  Code,
  ConveyorError,
  invalidArgument,
  quote,
} from "../../base/errors.ts";
import { inTime, pause } from "../../base/pause.ts";
import {
  otherRouters,
  type RouterPlace,
} from "../../metadata/consensus/other_routers.ts";
import { outlineOf } from "../../metadata/state/pipeline_outline.ts";
import type { ConnectOptions } from "../../net/channel_options.ts";
import { ChannelPool } from "../../net/channel_pool.ts";
import { reopened } from "../../net/reopening.ts";
import type { CallContext } from "../../net/rpc/handler.ts";
import { StageTap } from "../../records/flow/stage_tap.ts";
import {
  serviceConnectTimeoutMs,
  tailRecordsPerSecond,
  tailRecordsPerSecondMax,
  tailRetryMs,
  tailSendMs,
  tailsMax,
} from "../../records/limits.ts";
import { MergedBatches } from "../../records/pull/merged_batches.ts";

const { name, methods: { tail } } = recordTailService;
const rawTail = rawMethod(tail);

/** RecordTail, for the gRPC server. The answers of other routers pass as bytes. */
export const tailService: Service<{
  tail: { request: TailRequest; response: Uint8Array; kind: "server_stream" };
}> = { name, methods: { tail: { ...tail, response: rawTail.response } } };

export class TailHandler {
  readonly #taps: Set<StageTap>;
  readonly #place: RouterPlace;
  readonly #dial: ConnectOptions;

  constructor(taps: Set<StageTap>, place: RouterPlace, dial: ConnectOptions) {
    this.#taps = taps;
    this.#place = place;
    this.#dial = { connectTimeoutMs: serviceConnectTimeoutMs, ...dial };
  }

  async *tail(
    request: TailRequest,
    { signal }: CallContext,
  ): AsyncGenerator<Uint8Array> {
    if (!request.thisRouterOnly) await this.#requireStage(request, signal);
    const tap = this.#open(request);
    const merged = new MergedBatches();
    const channels = new ChannelPool(this.#dial);
    const ended = new AbortController();
    const open = {
      request,
      merged,
      channels,
      signal: AbortSignal.any([signal, ended.signal]),
      followed: new Set<string>(),
    };
    try {
      await inTime(tailRetryMs, this.#followOthers(open));
      void merged.add(this.#own(tap, open));
      yield tail.response.encode({ nodeId: BigInt(this.#place.nodeId) });
      yield* merged;
    } finally {
      this.#taps.delete(tap);
      ended.abort();
      merged.close();
      await channels.close();
    }
  }

  async #requireStage(
    { pipelineId, stageId }: TailRequest,
    signal: AbortSignal,
  ): Promise<void> {
    const { pipelines } = await this.#place.replicated.upToDate(signal);
    const pipeline = pipelines.get(pipelineId);
    if (
      pipeline && outlineOf(pipeline).stages.some(({ id }) => id === stageId)
    ) return;
    throw new ConveyorError(
      Code.NotFound,
      `Cannot tail: there is no pipeline ${quote(pipelineId)} with a stage ${
        quote(stageId)
      }`,
    );
  }

  #open(
    { pipelineId, stageId, recordsPerSecond: rate }: TailRequest,
  ): StageTap {
    if (rate > tailRecordsPerSecondMax) {
      throw invalidArgument(
        "records_per_second",
        `must be at most ${tailRecordsPerSecondMax}`,
        rate,
      );
    }
    if (this.#taps.size >= tailsMax) {
      throw new ConveyorError(
        Code.ResourceExhausted,
        `Cannot tail: the router has ${tailsMax} tails already; end one of them`,
      );
    }
    const tap = new StageTap(pipelineId, stageId, rate || tailRecordsPerSecond);
    this.#taps.add(tap);
    return tap;
  }

  async *#own(tap: StageTap, open: OpenTail): AsyncGenerator<Uint8Array> {
    const nodeId = BigInt(this.#place.nodeId);
    while (!open.signal.aborted) {
      void this.#followOthers(open);
      const { records, skipped } = tap.take(tailSendMs / 1000);
      if (records.length > 0 || skipped > 0n) {
        yield tail.response.encode({ nodeId, records, skipped });
      }
      await pause(tailSendMs, open.signal);
    }
  }

  /** Adds the routers that are not followed yet. Resolves when each has answered or failed. */
  async #followOthers(open: OpenTail): Promise<void> {
    if (open.request.thisRouterOnly) return;
    const added = [...otherRouters(this.#place)].filter(([, url]) =>
      !open.followed.has(url)
    );
    await Promise.all(
      added.map(([nodeId, url]) =>
        new Promise<void>((onAnswer) => {
          open.followed.add(url);
          void open.merged.add(this.#other(nodeId, url, open, onAnswer))
            .then(() => open.followed.delete(url));
        })
      ),
    );
  }

  /** Follows a router while it is a live member. Each outage is reported once. */
  async *#other(
    nodeId: number,
    url: string,
    { request, channels, signal }: OpenTail,
    onAnswer: () => void,
  ): AsyncGenerator<Uint8Array> {
    const bytes = tail.request.encode({ ...request, thisRouterOnly: true });
    let isReported = false;
    while (!signal.aborted && otherRouters(this.#place).get(nodeId) === url) {
      try {
        for await (
          const answer of reopened(
            () => channels.stream(url, rawTail, bytes, signal),
            { signal },
          )
        ) {
          onAnswer();
          isReported = false;
          yield answer;
        }
      } catch (thrown) {
        onAnswer();
        const { code, message } = asConveyorError(thrown);
        const error = code === Code.Unimplemented
          ? "its version has no tail"
          : message;
        if (!isReported) {
          yield tail.response.encode({ nodeId: BigInt(nodeId), error });
        }
        isReported = true;
      }
      await pause(tailRetryMs, signal);
    }
  }
}

/** The state of one call. */
interface OpenTail {
  readonly request: TailRequest;
  readonly merged: MergedBatches;
  readonly channels: ChannelPool;
  /** URLs of the other routers in `merged`. */
  readonly followed: Set<string>;
  readonly signal: AbortSignal;
}
