/** RecordTail: merges the samples of a stage from this router and from all other routers and sidecars. */
import type { MessageInit } from "../../../../proto/codec.ts";
import type {
  RecordTailMethods,
  StageErrors,
  StageErrorsRequest,
  TailRequest,
} from "../../../../proto/messages/tail.ts";
import { rawMethod, type Service } from "../../../../proto/service.ts";
import { recordTailService } from "../../../../proto/services.ts";
import {
  asConveyorError,
  Code,
  ConveyorError,
  invalidArgument,
  quote,
} from "../../../base/errors.ts";
import { inTime, pause } from "../../../base/pause.ts";
import {
  otherRouters,
  routerCallee,
  type RouterPlace,
  sidecarCallee,
} from "../../../core/cluster/consensus/other_routers.ts";
import { outlineOf } from "../../../core/cluster/state/pipeline_outline.ts";
import type { ConnectOptions } from "../../../core/net/channel_options.ts";
import { runningPlaces } from "../../../core/cluster/state/sidecar_reach.ts";
import { type Callee, ChannelPool } from "../../../core/net/channel_pool.ts";
import { reopened } from "../../../core/net/reopening.ts";
import type { CallContext } from "../../../core/net/rpc/handler.ts";
import type { Flow } from "../../../core/flow/front/flow.ts";
import { StageTap, type TapSample } from "../../../core/flow/stage_tap.ts";
import {
  serviceConnectTimeoutMs,
  tailRecordsPerSecond,
  tailRecordsPerSecondMax,
} from "../../../core/limits.ts";
import { RecordFilter } from "../../../core/topology/record_filter.ts";
import { MergedBatches } from "../../../core/pull/merged_batches.ts";

/** Open tails of a router. Further ones are refused. */
export const tailsMax = 16;
/** Time between two messages of a tail, and between two attempts to reach another router. */
const tailSendMs = 100;
const tailRetryMs = 2_000;

const { name, methods: { getStageErrors, tail } } = recordTailService;
const rawTail = rawMethod(tail);

/** RecordTail, for the gRPC server. The answers of other routers pass as bytes. */
export const tailService: Service<{
  tail: { request: TailRequest; response: Uint8Array; kind: "server_stream" };
  getStageErrors: RecordTailMethods["getStageErrors"];
}> = {
  name,
  methods: { tail: { ...tail, response: rawTail.response }, getStageErrors },
};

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
    const tap = openTap(this.#taps, request);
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
      const origin = { nodeId: BigInt(this.#place.nodeId) };
      const follow = () => void this.#followOthers(open);
      void merged.add(samples(tap, origin, open.signal, follow));
      yield newsOf(tap, origin);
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

  /** The other routers, and the sidecars that have the pipeline, by URL. */
  #others({ pipelineId }: TailRequest): ReadonlyMap<string, Followed> {
    const { state } = this.#place.replicated;
    const others = new Map<string, Followed>();
    for (const [nodeId, url] of otherRouters(this.#place)) {
      const callee = routerCallee(this.#place, url);
      others.set(url, { origin: { nodeId: BigInt(nodeId) }, callee });
    }
    for (const { sidecarId } of runningPlaces(state, pipelineId)) {
      const sidecar = state.sidecars.get(sidecarId);
      if (sidecar === undefined) continue;
      const callee = sidecarCallee(this.#place, sidecar);
      others.set(sidecar.endpoint, { origin: { sidecarId }, callee });
    }
    return others;
  }

  /** Adds the processes that are not followed yet. Resolves when each has answered or failed. */
  async #followOthers(open: OpenTail): Promise<void> {
    if (open.request.thisRouterOnly) return;
    const added = [...this.#others(open.request)].filter(([url]) =>
      !open.followed.has(url)
    );
    await Promise.all(
      added.map(([url, { origin }]) =>
        new Promise<void>((onAnswer) => {
          open.followed.add(url);
          void open.merged.add(this.#other(origin, url, open, onAnswer))
            .then(() => open.followed.delete(url));
        })
      ),
    );
  }

  /** Follows a process while it can have records. Each outage is reported once. */
  async *#other(
    origin: Origin,
    url: string,
    { request, channels, signal }: OpenTail,
    onAnswer: () => void,
  ): AsyncGenerator<Uint8Array> {
    const bytes = tail.request.encode({ ...request, thisRouterOnly: true });
    let isReported = false;
    while (!signal.aborted) {
      // A sidecar has a new secret after each start.
      const { callee } = this.#others(request).get(url) ?? {};
      if (callee === undefined) return;
      try {
        for await (
          const answer of reopened(
            () => channels.stream(callee, rawTail, bytes, signal),
            { signal },
          )
        ) {
          onAnswer();
          isReported = false;
          yield answer;
        }
      } catch (thrown) {
        onAnswer();
        const error = asConveyorError(thrown).message;
        if (!isReported) {
          yield tail.response.encode({ ...origin, error });
        }
        isReported = true;
      }
      await pause(tailRetryMs, signal);
    }
  }
}

/** The samples of a sidecar's own flow, for the router that merges them. */
export async function* tailOfSidecar(
  sidecarId: string,
  taps: Set<StageTap>,
  request: TailRequest,
  signal: AbortSignal,
): AsyncGenerator<Uint8Array> {
  const tap = openTap(taps, request);
  try {
    yield newsOf(tap, { sidecarId });
    yield* samples(tap, { sidecarId }, signal);
  } finally {
    taps.delete(tap);
  }
}

/** Answers GetStageErrors from the flow of this router or sidecar. */
export function stageErrorsIn(
  flow: Pick<Flow, "stageErrors">,
  { pipelineId, stageId }: StageErrorsRequest,
): MessageInit<StageErrors> {
  if (!pipelineId) {
    throw invalidArgument("pipeline_id", "must not be empty", "");
  }
  if (!stageId) throw invalidArgument("stage_id", "must not be empty", "");
  return flow.stageErrors(pipelineId, stageId);
}

function openTap(
  taps: Set<StageTap>,
  { pipelineId, stageId, recordsPerSecond: rate, where }: TailRequest,
): StageTap {
  if (rate > tailRecordsPerSecondMax) {
    throw invalidArgument(
      "records_per_second",
      `must be at most ${tailRecordsPerSecondMax}`,
      rate,
    );
  }
  if (taps.size >= tailsMax) {
    throw new ConveyorError(
      Code.ResourceExhausted,
      `Cannot tail: the router has ${tailsMax} tails already; end one of them`,
    );
  }
  const tap = new StageTap(
    pipelineId,
    stageId,
    rate || tailRecordsPerSecond,
    where === "" ? undefined : new RecordFilter(where),
  );
  taps.add(tap);
  return tap;
}

async function* samples(
  tap: StageTap,
  origin: Origin,
  signal: AbortSignal,
  beforeEach?: () => void,
): AsyncGenerator<Uint8Array> {
  while (!signal.aborted) {
    beforeEach?.();
    const sample = tap.take(tailSendMs / 1000);
    const { records, skipped, untestedReason } = sample;
    if (records.length > 0 || skipped > 0n || untestedReason) {
      yield newsOf(tap, origin, sample);
    }
    await pause(tailSendMs, signal);
  }
}

function newsOf(tap: StageTap, origin: Origin, sample?: TapSample): Uint8Array {
  const isFiltered = tap.filter !== undefined;
  return tail.response.encode({ ...origin, ...sample, isFiltered });
}

type Origin = { readonly nodeId: bigint } | { readonly sidecarId: string };

/** The state of one call. */
interface Followed {
  readonly origin: Origin;
  readonly callee: Callee;
}

interface OpenTail {
  readonly request: TailRequest;
  readonly merged: MergedBatches;
  readonly channels: ChannelPool;
  /** URLs of the other processes in `merged`. */
  readonly followed: Set<string>;
  readonly signal: AbortSignal;
}
