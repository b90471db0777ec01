/** Reaches the routers and sidecars of the cluster. This router is called directly, and the others by gRPC. */
import type { MessageInit } from "../../../proto/codec.ts";
import type {
  CancelReplayRequest,
  DeadLetter,
  DeadLetterFilter,
  DiscardResult,
  FoundDeadLetters,
  ReplayJob,
  SearchDeadLettersRequest,
} from "../../../proto/messages/dead_letters.ts";
import type {
  GetActivityRequest,
  GetActivityResponse,
} from "../../../proto/messages/sidecar.ts";
import type {
  StageErrors,
  StageErrorsRequest,
} from "../../../proto/messages/tail.ts";
import { type Method, rawMethod } from "../../../proto/service.ts";
import { recordTailService, registryService } from "../../../proto/services.ts";
import { Code, ConveyorError } from "../../base/errors.ts";
import { forbiddenAddress } from "../../base/permissions.ts";
import { msOf } from "../../base/wire_time.ts";
import {
  expectedMembers,
  otherRouters,
  routerCallee,
  type RouterPlace,
  sidecarCallee,
} from "../../core/cluster/consensus/other_routers.ts";
import type { CallContext } from "../../core/net/rpc/handler.ts";
import type { Reach } from "../../core/net/access/reach.ts";
import type { ConnectOptions } from "../../core/net/channel_options.ts";
import { runningPlaces } from "../../core/cluster/state/sidecar_reach.ts";
import {
  type Callee,
  ChannelPool,
  urlOf,
} from "../../core/net/channel_pool.ts";
import type { ClusterProblems } from "../problems/cluster_problems.ts";
import type { AdminHandler } from "../handlers/admin/admin_handler.ts";
import { dataPlaneService } from "../handlers/source/data_plane_handler.ts";
import type { TailHandler } from "../handlers/admin/tail_handler.ts";
import type { ClusterLetterHandler } from "../dead_letters/cluster_letter_handler.ts";

/** Time for a router or sidecar to answer. Then the figures leave it out, and the page says so. */
const surveyTimeoutMs = 1_500;
/** With more services, a router does not ask the leader for their heartbeats. */
const heartbeatsAskedMax = 500;

const { getActivity } = dataPlaneService.methods;
const { getStageErrors } = recordTailService.methods;

/** Finds the time of a service's last heartbeat. */
export type Heartbeats = (serviceId: string) => number | undefined;

/** The parts of this router that the dashboard calls. */
export interface OwnRouter {
  readonly activity: Process["activity"];
  readonly admin: Pick<
    AdminHandler,
    "enablePipeline" | "disablePipeline" | "edits" | "joint"
  >;
  readonly tails: Pick<TailHandler, "tail">;
  readonly stageErrors: (
    request: StageErrorsRequest,
  ) => MessageInit<StageErrors>;
  readonly heartbeats: Heartbeats;
  readonly problems: ClusterProblems["report"];
  readonly letters: Pick<
    ClusterLetterHandler,
    | "cancelReplay"
    | "discard"
    | "jobs"
    | "letters"
    | "listReplays"
    | "search"
    | "setAside"
    | "stats"
  >;
}

export interface ProcessesParts extends RouterPlace {
  readonly own: OwnRouter;
  readonly dial: ConnectOptions;
}

/** A router or a sidecar. */
export interface Process {
  /** For people: "router 2". */
  readonly name: string;
  readonly activity: (
    request: GetActivityRequest,
  ) => Promise<GetActivityResponse>;
}

export function routerName(nodeId: number): string {
  return `router ${nodeId}`;
}

export class Processes {
  readonly #parts: ProcessesParts;
  readonly #channels: ChannelPool;
  readonly #closing: AbortSignal;
  /** By node id. The state forgets the address of a router when its lease ends. */
  #addresses: ReadonlyMap<number, string> = new Map();

  constructor(parts: ProcessesParts, closing: AbortSignal) {
    this.#parts = parts;
    this.#closing = closing;
    this.#channels = new ChannelPool({
      ...parts.dial,
      connectTimeoutMs: surveyTimeoutMs,
    });
  }

  get routerIds(): readonly number[] {
    return expectedMembers(this.#parts).map(({ id }) => id);
  }

  /** The last known address of a router's clients, or else that of its Raft server. */
  addressOf(id: number): string {
    const { state, metadata } = this.#parts.replicated;
    return state.nodes.list().find(({ nodeId }) => nodeId === id)?.address ??
      this.#addresses.get(id) ??
      metadata.members.find((member) => member.id === id)?.address ?? "";
  }

  /** All routers, and the live sidecars. Closes the connections to processes that have left. */
  refresh(): readonly Process[] {
    const { nodeId, own, replicated: { state } } = this.#parts;
    const sidecars = state.sidecars.list().filter(({ expired }) => !expired);
    this.#addresses = new Map(
      this.routerIds.map((id) => [id, this.addressOf(id)]),
    );
    this.#channels.keepOnly(
      new Set([
        ...otherRouters(this.#parts).values(),
        ...sidecars.map(({ endpoint }) => endpoint),
      ]),
    );
    return [
      ...this.routerIds.map((id) => ({
        name: routerName(id),
        activity: async (request: GetActivityRequest) =>
          id === nodeId ? await own.activity(request) : await this.#call(
            routerCallee(this.#parts, this.#urlOf(id)),
            getActivity,
            request,
          ),
      })),
      ...sidecars.map((sidecar) => ({
        name: `sidecar ${sidecar.sidecarId}`,
        activity: () =>
          this.#call(sidecarCallee(this.#parts, sidecar), getActivity, {}),
      })),
    ];
  }

  /** The open and ended problems of the cluster. */
  problems(reach?: Reach): ReturnType<OwnRouter["problems"]> {
    const everything = { includeEnded: true, pipelineId: "" };
    return this.#parts.own.problems(everything, this.#closing, {
      reach,
      kept: {
        call: async (callee, ...rest) =>
          await this.#channels.call(permitted(callee), ...rest),
      },
    });
  }

  /** A question for each router, and for each live sidecar that has the pipeline, by the name of the process. */
  stageErrors(
    request: StageErrorsRequest,
  ): ReadonlyMap<string, () => Promise<StageErrors>> {
    const { nodeId, own, replicated: { state } } = this.#parts;
    const { response } = getStageErrors;
    const questions = new Map<string, () => Promise<StageErrors>>();
    for (const id of this.routerIds) {
      questions.set(
        routerName(id),
        async () =>
          id === nodeId
            ? response.decode(response.encode(own.stageErrors(request)))
            : await this.#call(
              routerCallee(this.#parts, this.#urlOf(id)),
              getStageErrors,
              request,
            ),
      );
    }
    for (
      const { sidecarId } of runningPlaces(state, request.pipelineId)
    ) {
      const sidecar = state.sidecars.get(sidecarId);
      if (!sidecar || sidecar.expired) continue;
      questions.set(
        `sidecar ${sidecarId}`,
        () =>
          this.#call(
            sidecarCallee(this.#parts, sidecar),
            getStageErrors,
            request,
          ),
      );
    }
    return questions;
  }

  /** Only the leader knows the heartbeats. If it cannot be asked, none is found. */
  async heartbeats(): Promise<Heartbeats> {
    const { nodeId, own, replicated: { metadata, state } } = this.#parts;
    const { lead } = metadata.role;
    if (lead === nodeId || state.services.size > heartbeatsAskedMax) {
      return own.heartbeats;
    }
    try {
      const { services } = await this.#call(
        routerCallee(this.#parts, this.#urlOf(lead)),
        registryService.methods.listServices,
        { includeUnhealthy: true },
      );
      const times = new Map(
        services.map((
          each,
        ) => [each.identity?.serviceId, msOf(each.lastHeartbeat)]),
      );
      return (serviceId) => times.get(serviceId);
    } catch {
      // The survey reports a leader that does not answer.
      return () => undefined;
    }
  }

  letters(
    nodeId: number,
    filter: DeadLetterFilter,
    signal: AbortSignal,
  ): AsyncIterable<DeadLetter> {
    const own = { ...filter, nodeId: BigInt(nodeId) };
    return this.#parts.own.letters.letters(own, signal);
  }

  get replayJobs(): ClusterLetterHandler["jobs"] {
    return this.#parts.own.letters.jobs;
  }

  async replays(
    nodeId: number,
    filter: DeadLetterFilter,
    context: Pick<CallContext, "signal" | "reach">,
  ): Promise<readonly ReplayJob[]> {
    const { letters } = this.#parts.own;
    return (await letters.listReplays(at(nodeId, { filter }), context)).jobs;
  }

  /** Undefined if the router has no such replay. */
  async cancelReplay(
    nodeId: number,
    request: CancelReplayRequest,
    by: CallContext,
  ): Promise<ReplayJob | undefined> {
    const { letters } = this.#parts.own;
    return (await letters.cancelReplay(at(nodeId, request), by)).job;
  }

  /** The number of dead letters that the filter selects, and of those that a replay has. */
  async letterCounts(
    nodeId: number,
    filter: DeadLetterFilter,
    context: Pick<CallContext, "signal" | "reach">,
  ): Promise<{ readonly count: number; readonly inUse: number }> {
    const { count = 0, inUse = 0 } = await this.#parts.own.letters
      .stats(at(nodeId, { filter }), context);
    return { count: Number(count), inUse: Number(inUse) };
  }

  search(
    nodeId: number,
    request: SearchDeadLettersRequest,
    context: {
      readonly signal: AbortSignal;
      readonly reach: Reach | undefined;
    },
  ): AsyncIterable<FoundDeadLetters> {
    return this.#parts.own.letters.search(at(nodeId, request), context);
  }

  discard(nodeId: number, filter: DeadLetterFilter): Promise<DiscardResult> {
    const request = at(nodeId, { filter, yes: false });
    return this.#parts.own.letters.discard(request, { signal: this.#closing });
  }

  close(): Promise<void> {
    return this.#channels.close();
  }

  #urlOf(nodeId: number): string {
    const url = otherRouters(this.#parts).get(nodeId);
    if (url !== undefined) return url;
    throw new ConveyorError(Code.Unavailable, "it is not running");
  }

  async #call<I, O>(
    callee: Callee,
    method: Method<I, O, "unary">,
    request: MessageInit<I>,
  ): Promise<O> {
    const answer = await this.#channels.call(
      permitted(callee),
      rawMethod(method),
      method.request.encode(request),
      { signal: this.#closing, timeoutMs: surveyTimeoutMs },
    );
    return method.response.decode(answer);
  }
}

/** The request for the dead letters of one router. */
function at<Request extends { readonly filter?: DeadLetterFilter | undefined }>(
  nodeId: number,
  request: Request,
): Request {
  return { ...request, filter: { ...request.filter, nodeId: BigInt(nodeId) } };
}

/** Dialling an address without permission would make Deno ask at the terminal. */
function permitted(callee: Callee): Callee {
  const reason = forbiddenAddress(urlOf(callee));
  if (reason === undefined) return callee;
  throw new ConveyorError(Code.PermissionDenied, reason);
}
