/** Reserves the calls of stages with a `rate` at the leader, for this router and for its sidecars. */
import type {
  ReserveRateRequest,
  ReserveRateResponse,
} from "../../../proto/messages/placement.ts";
import { placementService } from "../../../proto/services.ts";
import { systemClock } from "../../base/clock.ts";
import { Code, ConveyorError } from "../../base/errors.ts";
import {
  integerOption,
  numberOption,
  requiredString,
} from "../../base/options.ts";
import type { Peers } from "../hosting/placement/peers.ts";
import type { RouterPlace } from "../../core/cluster/consensus/other_routers.ts";
import { runningPlaces } from "../../core/cluster/state/sidecar_reach.ts";
import type { ChannelPool } from "../../core/net/channel_pool.ts";
import {
  rateAskTimeoutMs,
  rateLateMax,
  ratePerSecondMax,
  ratePerSecondMin,
} from "../../core/limits.ts";
import {
  RateLedger,
  type RateRequest,
  type Reservation,
} from "../../core/rate/rate_ledger.ts";
import type { RatesPort } from "../../core/rate/rate_quota.ts";

export class ClusterRates implements RatesPort {
  readonly #place: RouterPlace;
  readonly #peers: Peers;
  readonly #channels: ChannelPool;
  /** A ledger of an earlier term lacks the reservations of other leaders. */
  #led: { readonly term: number; readonly ledger: RateLedger } | undefined;

  constructor(place: RouterPlace, peers: Peers) {
    this.#place = place;
    this.#peers = peers;
    this.#channels = peers.newChannels();
  }

  sharers(pipelineId: string): number {
    const { state } = this.#place.replicated;
    const routers = Math.max(1, this.#peers.members.length);
    return routers + runningPlaces(state, pipelineId).length;
  }

  async reserve(
    request: RateRequest,
    isForwarded = false,
  ): Promise<Reservation> {
    const { leader, term } = this.#place.replicated.metadata;
    if (leader?.id === this.#place.nodeId) {
      if (this.#led?.term !== term) {
        this.#led = { term, ledger: new RateLedger() };
      }
      return this.#led.ledger.reserve(request, systemClock.monotonicMs());
    }
    if (leader === undefined || isForwarded) {
      throw new ConveyorError(Code.Unavailable, "The cluster has no leader");
    }
    return await this.#peers.call(
      leader.id,
      placementService.methods.reserveRate,
      { ...request, isForwarded: true },
      { timeoutMs: rateAskTimeoutMs, channels: this.#channels },
    );
  }

  /** Answers another router or a sidecar. */
  readonly reserveRate = async (
    request: ReserveRateRequest,
  ): Promise<ReserveRateResponse> => {
    requiredString("pipeline_id", request.pipelineId);
    requiredString("stage_id", request.stageId);
    numberOption("rate", request.rate, 1, ratePerSecondMin, ratePerSecondMax);
    integerOption("records", request.records, 1, 1, ratePerSecondMax);
    integerOption("late.length", request.late.length, 0, 0, rateLateMax);
    const reservation = await this.reserve(request, request.isForwarded);
    return { ...reservation, sharers: this.sharers(request.pipelineId) };
  };

  close(): Promise<void> {
    return this.#channels.close();
  }
}
