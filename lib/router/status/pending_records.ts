/**
 * Counts the records in flight of a pipeline in the whole cluster. Each router and sidecar knows
 * only its own, so the called router asks all others.
 */
import { rawMethod } from "../../../proto/service.ts";
import { sidecarDataService } from "../../../proto/services.ts";
import { abortable } from "../../base/abortable.ts";
import {
  asConveyorError,
  Code,
  ConveyorError,
  messageOf,
} from "../../base/errors.ts";
import { forbiddenAddress } from "../../base/permissions.ts";
import {
  otherRouters,
  type RouterPlace,
} from "../../core/cluster/consensus/other_routers.ts";
import { outlineOf } from "../../core/cluster/state/pipeline_outline.ts";
import { sidecarsToAsk } from "../../core/cluster/state/sidecar_reach.ts";
import {
  type Callee,
  ChannelPool,
  urlOf,
} from "../../core/net/channel_pool.ts";
import type { Dial } from "../../core/net/rpc/dial.ts";
import type { Flow } from "../../core/flow/front/flow.ts";
import type { PullSupervisor } from "../../core/pull/pull_supervisor.ts";
import { dataPlaneService } from "../handlers/source/data_plane_handler.ts";
import type {
  PendingAt,
  PendingPort,
  PendingSearch,
} from "../handlers/admin/pipeline_drain.ts";
import { drainAskTimeoutMs } from "../limits.ts";

const getPendingRecords = rawMethod(dataPlaneService.methods.getPendingRecords);
const pendingRequest = sidecarDataService.methods.getPendingRecords.request;
const pendingResponse = sidecarDataService.methods.getPendingRecords.response;

export interface PendingRecordsParts extends RouterPlace {
  readonly flow: Pick<Flow, "report" | "pipelineIds">;
  readonly pulls: Pick<PullSupervisor, "reads">;
  /** Options to reach routers and sidecars. */
  readonly dial: Dial;
}

/** Timeout of an answer. */
interface Limits {
  readonly timeoutMs: number;
  readonly signal: AbortSignal;
}

/** The answer of one router or sidecar. */
type Pending = Pick<PendingAt, "records" | "takesRecords" | "reads">;

/** Asks all routers, and the sidecars that may run stages of a pipeline. */
export class PendingRecords implements PendingPort {
  readonly #parts: PendingRecordsParts;

  constructor(parts: PendingRecordsParts) {
    this.#parts = parts;
  }

  search(pipelineId: string): PendingSearch {
    return new Search(this.#parts, pipelineId);
  }
}

class Search implements PendingSearch {
  readonly #parts: PendingRecordsParts;
  readonly #pipelineId: string;
  readonly #channels: ChannelPool;

  constructor(parts: PendingRecordsParts, pipelineId: string) {
    this.#parts = parts;
    this.#pipelineId = pipelineId;
    this.#channels = new ChannelPool({
      ...parts.dial,
      connectTimeoutMs: drainAskTimeoutMs,
    });
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.#channels.close();
  }

  look(timeoutMs: number, signal: AbortSignal): Promise<readonly PendingAt[]> {
    const limits = { timeoutMs, signal };
    return Promise.all([
      this.#own(),
      ...this.#routers(limits),
      ...this.#sidecars(limits),
    ]);
  }

  #own(): PendingAt {
    const { flow, pulls, nodeId } = this.#parts;
    return {
      place: `router ${nodeId}`,
      records: flow.report(this.#pipelineId)?.branches ?? 0,
      takesRecords: flow.pipelineIds.includes(this.#pipelineId),
      reads: pulls.reads(this.#pipelineId),
    };
  }

  #routers(limits: Limits): Promise<PendingAt>[] {
    const { nodeId, replicated } = this.#parts;
    const others = otherRouters(this.#parts);
    return replicated.metadata.members
      .filter(({ id, removed }) => !removed && id !== nodeId)
      .map(({ id, address }) => {
        const url = others.get(id);
        const place = `router ${id} at ${new URL(url ?? address).host}`;
        return answerOf(
          place,
          limits,
          () =>
            url === undefined
              ? this.#askLost(id, address, limits)
              : this.#ask(url, limits),
        );
      });
  }

  #sidecars(limits: Limits): Promise<PendingAt>[] {
    const { state } = this.#parts.replicated;
    const pipeline = state.pipelines.get(this.#pipelineId);
    if (pipeline === undefined) return [];
    const used = new Set(
      outlineOf(pipeline).stages.map((each) => each.service),
    );
    return sidecarsToAsk(state, this.#pipelineId, "storedPipeline")
      .filter(({ expired, services }) =>
        !expired && services.some(({ serviceName }) => used.has(serviceName))
      )
      .map((sidecar) =>
        answerOf(
          `sidecar ${sidecar.sidecarId} at ${sidecar.endpoint}`,
          limits,
          () => this.#ask(sidecar, limits),
        )
      );
  }

  /**
   * The cluster has lost contact with the node: its process has ended, or the network is broken.
   */
  async #askLost(
    id: number,
    address: string,
    limits: Limits,
  ): Promise<Pending> {
    try {
      return await this.#ask(address, limits);
    } catch (cause) {
      // A pod that is scaled away loses its name, so nothing refuses the connection.
      const isGone = /Name resolution failed/.test(messageOf(cause)) &&
        this.#parts.hasLeft?.(id);
      if (isGone || isStopped(cause)) return nothing;
      throw new ConveyorError(
        Code.Unavailable,
        `no contact with it; if it is gone for good, remove it with "conveyor nodes remove ${id}"`,
        { cause },
      );
    }
  }

  async #ask(callee: Callee, limits: Limits): Promise<Pending> {
    const forbidden = forbiddenAddress(urlOf(callee));
    if (forbidden) throw new ConveyorError(Code.PermissionDenied, forbidden);
    const request = pendingRequest.encode({ pipelineId: this.#pipelineId });
    const answer = await abortable(
      this.#channels.call(callee, getPendingRecords, request, limits),
      limits.signal,
    );
    const { records, takesRecords, reads } = pendingResponse.decode(answer);
    return { records: Number(records), takesRecords, reads };
  }
}

/** The records in flight of a router or sidecar, or the reason why it does not tell. */
async function answerOf(
  place: string,
  { signal }: Limits,
  ask: () => Promise<Pending>,
): Promise<PendingAt> {
  try {
    return { place, ...await ask() };
  } catch (thrown) {
    if (signal.aborted) throw thrown;
    if (isStopped(thrown)) return { place, ...nothing };
    const { code, message: error } = asConveyorError(thrown);
    const isSilent = code !== Code.PermissionDenied;
    return { place, ...nothing, error, isSilent };
  }
}

/** Whether nothing listens there. A process that has ended has nothing in flight. */
function isStopped(error: unknown): boolean {
  return /\bECONNREFUSED\b/.test(messageOf(error));
}

const nothing: Pending = { records: 0, takesRecords: false };
