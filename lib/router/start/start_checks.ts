/**
 * Keeps a starting router from being ready until its files are applied and its sources listen. The checks
 * end once they pass. A later pipeline reaches all routers at once, so its faults would take all of them
 * out of their balancer. No check asks a server, for the same reason.
 */
import { systemClock } from "../../base/clock.ts";
import { messageOf, quote } from "../../base/errors.ts";
import { log } from "../../base/log.ts";
import { inTime, pause } from "../../base/pause.ts";
import { hostedName } from "../../core/cluster/state/pipeline_outline.ts";
import { serviceStages } from "../../pipelines/plan/checks/address_checks.ts";
import { hostedStages } from "../../pipelines/plan/hosted_stages.ts";
import { isNamedFor, placingOf } from "../../pipelines/plan/placement.ts";
import type { Plan } from "../../pipelines/plan/plan.ts";
import { hostedPlans, storedPlan } from "../../pipelines/plan/stored_plan.ts";
import { requireGranted } from "../hosting/stages/default_grants.ts";
import { flagsText } from "../hosting/stages/wanted_grants.ts";
import { wantedHere } from "../hosting/placement/grant_lack.ts";
import { lackOf } from "../hosting/placement/stage_needs.ts";
import type { Readiness } from "../readiness.ts";
import type { ResolvedRouterOptions } from "../router_options.ts";
import type { StartedRecords } from "./start_records.ts";

/** Pause between two checks of a starting router, and the pause after a check that has found a fault. */
const startLookMs = 20;
const startFaultLookMs = 500;
/** Time for which `start` waits until the ports of sources are open. Then it resolves, and the router is ready later. */
const startSettleMs = 5_000;
/** Time for which a closed port of a source keeps a starting router from being ready, without `requireStages`. */
const closedPortWaitMs = 30_000;

interface Obstacle {
  readonly reason: string;
  /** False if the obstacle passes by itself in a moment. */
  readonly isFault: boolean;
}

export class StartChecks {
  readonly #options: ResolvedRouterOptions;
  readonly #records: StartedRecords;
  readonly #closing = new AbortController();
  readonly #settled = Promise.withResolvers<void>();
  readonly #running: Promise<void>;
  #portsUntilMs: number | undefined;
  #hasPassed = false;

  constructor(
    options: ResolvedRouterOptions,
    records: StartedRecords,
    readiness: Pick<Readiness, "waitFor">,
  ) {
    this.#options = options;
    this.#records = records;
    this.#running = this.#run(readiness).finally(this.#settled.resolve);
  }

  /** Resolves when the checks have passed or found a fault, or after a limited time. */
  settled(): Promise<void> {
    return inTime(startSettleMs, this.#settled.promise);
  }

  /** Undefined if the checks have passed. Otherwise it resolves with true when they do, or with false at the stop. */
  pending(): Promise<boolean> | undefined {
    if (this.#hasPassed) return undefined;
    return this.#running.then(() => this.#hasPassed, () => false);
  }

  /** Idempotent. */
  close(): Promise<void> {
    this.#closing.abort();
    return this.#running;
  }

  async #run(readiness: Pick<Readiness, "waitFor">): Promise<void> {
    const { signal } = this.#closing;
    let logged: string | undefined;
    while (!signal.aborted) {
      const obstacle = await this.#obstacle();
      readiness.waitFor(obstacle?.reason);
      this.#hasPassed = obstacle === undefined;
      if (obstacle === undefined) return;
      const { reason, isFault } = obstacle;
      if (isFault && reason !== logged) {
        log.warn("Router is not ready", { reason: logged = reason });
        this.#settled.resolve();
      }
      await pause(isFault ? startFaultLookMs : startLookMs, signal);
    }
  }

  async #obstacle(): Promise<Obstacle | undefined> {
    const { files, requireStages } = this.#options;
    if (files?.isApplied === false) {
      return { reason: "the pipeline files are not applied", isFault: false };
    }
    if (this.#portsUntilMs === undefined) {
      await this.#records.supervisor.caughtUp();
      await this.#logMissingGrants();
      this.#portsUntilMs = systemClock.monotonicMs() + closedPortWaitMs;
    }
    if (requireStages) return await this.#lack() ?? this.#closedPort();
    const port = this.#closedPort();
    if (!port || systemClock.monotonicMs() < this.#portsUntilMs) return port;
    // The port may be closed on every router, and the other pipelines need their balancer.
    log.warn("Router is ready without a port", { reason: port.reason });
    return undefined;
  }

  /** Names the flags for all stored pipelines, because each stage reports only what its own pipeline lacks. */
  async #logMissingGrants(): Promise<void> {
    const { state, host } = this.#records;
    if (host.grants.grantsAll) return;
    const plans = state.pipelines.list().map(storedPlan)
      .filter(({ config }) => config.enabled);
    const flags = flagsText(host.grants, await wantedHere(plans, host));
    if (flags === "") return;
    log.warn(
      "Stored pipelines lack grants: start the router with these flags",
      { flags },
    );
  }

  #closedPort(): Obstacle | undefined {
    const { state, pulls, sources } = this.#records;
    const listeners = new Set(
      hostedPlans(state.pipelines.list()).flatMap(({ config, stages }) =>
        stages.filter(({ facts }) => facts.listens !== undefined)
          .map(({ id }) => hostedName(config.id, id))
      ),
    );
    const closed = [...sources()].find((source) =>
      listeners.has(source.sourceId) && !pulls.isReading(source)
    );
    if (closed === undefined) return undefined;
    const trouble = pulls.troubles().get(closed.sourceId)?.message;
    const reason = `the port of stage ${quote(closed.sourceId)} is not open`;
    return trouble
      ? { reason: `${reason}: ${trouble}`, isFault: true }
      : { reason, isFault: false };
  }

  async #lack(): Promise<Obstacle | undefined> {
    const plans = [
      ...this.#records.state.pipelines.list().map(storedPlan),
      ...this.#options.files?.refused ?? [],
    ];
    for (const plan of plans.filter(({ config }) => config.enabled)) {
      const reason = await this.#lackIn(plan);
      if (reason) return { reason, isFault: true };
    }
    return undefined;
  }

  async #lackIn(plan: Plan): Promise<string | undefined> {
    const { host, placement } = this.#records, { id } = plan.config;
    for (const stage of [...hostedStages(plan), ...serviceStages(plan)]) {
      const { stageId } = stage;
      if (
        !isNamedFor(
          placingOf(plan, stageId, host.peers?.history),
          host.nodeId,
        ) ||
        placement?.places.isElsewhere(id, stageId)
      ) continue;
      const lack = stage.kind === "address" || stage.kind === "config"
        ? await requireGranted(stage, host).then(() => {}, messageOf)
        : await lackOf(stage, host);
      if (lack) {
        return `cannot run stage ${quote(hostedName(id, stageId))}: ${lack}`;
      }
    }
    return undefined;
  }
}
