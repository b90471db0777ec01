/** Builds the parts by which the records of a pod's sources enter a flow, here or at a router, and stops them. */
import { RouterChannel } from "../../clients/router_channel.ts";
import { systemClock } from "../base/clock.ts";
import { log } from "../base/log.ts";
import { inTime, pause } from "../base/pause.ts";
import { systemScheduler } from "../base/scheduler.ts";
import { optionsFor } from "../core/net/options_for.ts";
import type { ServiceHost } from "../core/net/rpc/handler.ts";
import { resolveFlowOptions } from "../core/flow/flow_options.ts";
import type { Flow } from "../core/flow/front/flow.ts";
import type { AssignedPipelines } from "./assigned_pipelines.ts";
import { restLookMs } from "./limits.ts";
import { PassedEvents } from "./passed_events.ts";
import { PodProducers } from "./pod_producers.ts";
import { PodPulls, type PodPullsParts, pushes } from "./pod_pulls.ts";
import { PodPushes } from "./pod_pushes.ts";
import { RouterPass } from "./router_pass.ts";
import { addRouterServices } from "./router_services.ts";
import type { SidecarOffsets } from "./sidecar_offsets.ts";
import type { ResolvedSidecarOptions } from "./sidecar_options.ts";
import { SourcePlaces, type SourcePlacesParts } from "./source_places.ts";

export interface PodSourcesParts
  extends
    Pick<PodPullsParts, "services" | "channels" | "nameInPod" | "progress">,
    Pick<SourcePlacesParts, "refreshAssignments"> {
  readonly options: ResolvedSidecarOptions;
  readonly cluster: RouterChannel;
  readonly flow: Flow;
  readonly assigned: AssignedPipelines;
  readonly offsets: SidecarOffsets;
  /** Gives the id of the sidecar's lease. Empty while it has none. */
  readonly leaseId: () => string;
}

export class PodSources {
  readonly pulls: PodPulls;
  readonly pushes: PodPushes;
  readonly #parts: PodSourcesParts;
  /** A connection of its own, so that no heartbeat waits behind records. */
  readonly #routers: RouterChannel;
  readonly #pass: RouterPass;
  readonly #passedEvents: PassedEvents;
  readonly #places: SourcePlaces;
  readonly #producers: PodProducers;

  constructor(parts: PodSourcesParts) {
    const { options, flow, assigned } = this.#parts = parts;
    const { sidecarId, routers, connect, guard } = options;
    const windowRecords = resolveFlowOptions(options.flow).creditWindowRecords;
    const dial = optionsFor(routers[0]!, { ...connect, ...guard.dial });
    this.#routers = RouterChannel.open(routers, dial);
    this.#passedEvents = new PassedEvents(
      routers.map((url) => RouterChannel.open(url, dial)),
      guard.access,
    );
    this.#pass = new RouterPass(this.#routers, guard.access);
    const places = this.#places = new SourcePlaces({
      ...parts,
      onChange: () => this.pulls.look(),
    });
    this.#producers = new PodProducers(places);
    this.pushes = new PodPushes({
      ...parts,
      places,
      producers: this.#producers,
      pass: this.#pass,
      passedEvents: this.#passedEvents,
      windowRecords,
    });
    this.pulls = new PodPulls({
      ...parts,
      sidecarId,
      wanted: () => assigned.sourceNames,
      placeOf: (sourceId) => places.settled(sourceId),
      intake: flow,
      counters: flow.counters,
      routers: this.#routers,
      scheduler: systemScheduler,
      inFlightMax: windowRecords,
    });
  }

  addTo(server: ServiceHost): void {
    addRouterServices(server, {
      ...this.#parts,
      guard: this.#parts.options.guard,
      sidecarId: this.#parts.options.sidecarId,
      routers: this.#routers,
      pass: this.#pass,
      pushes: this.pushes,
    });
  }

  /** Assignments or services may have changed. */
  look(): void {
    this.#places.look(this.pulls.wanted.map((each) => each.serviceName));
    this.pulls.look();
  }

  /** Stops pulling, and goes on taking pushed records for the time that the options allow. */
  async lastRecords(): Promise<void> {
    const { options: { producerWaitMs }, services } = this.#parts;
    void this.pulls.leave();
    const mayCome = this.#producers.hasAny || services().some(pushes);
    if (!mayCome || producerWaitMs === 0) return;
    await this.#producers.lastRecords(producerWaitMs);
  }

  /**
   * Takes no more records. Waits for the records at routers, which may still need the services of this pod. With
   * `extendsDrain`, it also waits for half-done records, and the time begins again whenever a record settles.
   * Resolves with the monotonic time from which the drain counts.
   */
  async leave(timeoutMs: number): Promise<number> {
    const { extendsDrain } = this.#parts.options;
    this.#places.freeze();
    this.#producers.leave();
    void this.pulls.leave();
    const waits = () => this.#isPassing || extendsDrain && this.#hasHalfDone;
    for (;;) {
      const startMs = systemClock.monotonicMs();
      const before = this.#progress;
      const hasMoved = () => extendsDrain && this.#progress > before;
      await during(() => waits() && !hasMoved(), timeoutMs);
      if (!hasMoved()) return startMs;
    }
  }

  /** Waits for all records. If the time is too short, the open calls still end, so that their records are not repeated. */
  async drain(timeoutMs: number): Promise<void> {
    const { flow, assigned, options } = this.#parts;
    const [drained] = await Promise.all([
      inTime(timeoutMs, Promise.all([flow.drain(), this.pulls.leave()])),
      during(() => this.#isPassing, timeoutMs),
    ]);
    if (!drained || this.#isPassing) {
      log.warn("Drain timeout reached: stopping with unsettled records", {
        advice: "Raise --drain-timeout-ms, or these records may be repeated",
      });
      // Revoked pipelines would give their open calls up.
      assigned.close();
      await during(() => {
        flow.stageHolds.holdBacklogs(options.drainTimeoutMs / 4);
        return flow.stageHolds.hasCalls;
      }, options.drainTimeoutMs / 2);
      await inTime(options.drainTimeoutMs / 4, flow.commitAll());
    }
    await this.pulls.close();
  }

  async close(): Promise<void> {
    await Promise.all([this.#routers.close(), this.#passedEvents.close()]);
  }

  /** A number that rises when records settle. */
  get #progress(): number {
    return this.pushes.passedAcks - this.pulls.passedRecords -
      this.#parts.flow.inFlight.records;
  }

  /** True if records wait that another stage may have got. Their producer's next attempt would repeat them there. */
  get #hasHalfDone(): boolean {
    const { flow, assigned } = this.#parts;
    return assigned.pipelineIds.some((pipelineId) =>
      flow.report(pipelineId)?.stages.entries().some(([stageId, stage]) =>
        !stage.isSource && stage.buffered > 0 &&
        !assigned.isEntrance(pipelineId, stageId)
      )
    );
  }

  get #isPassing(): boolean {
    return this.#producers.isPassing || this.pulls.isPassing;
  }
}

async function during(holds: () => boolean, timeoutMs: number): Promise<void> {
  const endMs = systemClock.monotonicMs() + timeoutMs;
  while (holds()) {
    const leftMs = endMs - systemClock.monotonicMs();
    if (leftMs <= 0) return;
    await pause(Math.min(restLookMs, leftMs));
  }
}
