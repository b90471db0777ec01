/**
 * Gets the pipelines and stages that the cluster assigns to a sidecar, and keeps the sidecar
 * registered. `assigned_pipelines.ts` runs them. A heartbeat says which assignments the sidecar has,
 * so a lost answer is repeated. A watch only announces changes, and the next heartbeat brings them. If the cluster is away or the lease is lost, the sidecar keeps
 * running its last assignments, and registers again. If another sidecar has registered under the
 * same id, this one stops: otherwise both would take the id from each other for ever.
 */
import { isDeepStrictEqual } from "node:util";
import type { CoordinatorClient } from "../../clients/coordinator_client.ts";
import type { MessageInit } from "../../proto/codec.ts";
import type { Timestamp } from "../../proto/messages/google.ts";
import type {
  HeartbeatResponse,
  RegisterSidecarRequest,
  SidecarCommand,
  SidecarHeartbeatRequest,
} from "../../proto/messages/sidecar.ts";
import {
  Code,
  ConveyorError,
  hasCode,
  messageOf,
  reasonIn,
} from "../base/errors.ts";
import { log } from "../base/log.ts";
import {
  beyondLimitsKey,
  newRequestId,
  requestIdKey,
} from "../base/metadata_keys.ts";
import { inTime, pause } from "../base/pause.ts";
import { systemRandom } from "../base/random.ts";
import { backoffMs } from "../base/retry.ts";
import { resolveRetryPolicy } from "../base/retry_option.ts";
import { durationOf, msOf } from "../base/wire_time.ts";
import { leaseTtlMsMin, leaseTtlPerHeartbeat } from "../core/cluster/limits.ts";
import { isReplaced } from "../router/handlers/is_replaced.ts";
import type { AssignedPipelines } from "./assigned_pipelines.ts";

/** The status that the sidecar sends with each heartbeat. */
export type SidecarState = Pick<
  MessageInit<SidecarHeartbeatRequest>,
  "serviceHealth" | "load"
>;

export interface ClusterAssignmentsParts {
  readonly coordinator: Pick<
    CoordinatorClient,
    "register" | "heartbeat" | "watchAssignments" | "deregister"
  >;
  readonly assigned: AssignedPipelines;
  readonly sidecarId: string;
  /** The current registration data. If it changes, the sidecar registers again. */
  readonly registration: () => MessageInit<RegisterSidecarRequest>;
  /** Called when assignments or services may have changed. */
  readonly onChange: () => void;
  /** Called when a backup was restored, and when the sidecar first hears of an earlier restore. Called with 0 if a restored cluster was rebuilt empty. */
  readonly onRestore: (restoredAt: number) => void;
  /** Called when dead letters of the pipeline were discarded, and when the sidecar first hears of an earlier discard. */
  readonly onDiscard: (pipelineId: string) => void;
  /** The status of the sidecar, as last checked. */
  readonly state: () => SidecarState;
  /**
   * The sidecar must stop: another one has its id, or its token does not reach its names. Called once.
   * After it, the sidecar sends nothing to the cluster.
   */
  readonly dismissed: (reason: ConveyorError) => void;
  /** Time between heartbeats. The cluster may ask for a shorter one. */
  readonly heartbeatIntervalMs: number;
}

export class ClusterAssignments {
  readonly #parts: ClusterAssignmentsParts;
  readonly #closing = new AbortController();
  #intervalMs: number;
  /** Empty until registered. */
  #registrationId = "";
  /** Time of the registration, by the clock of the cluster. */
  #registeredAt: Timestamp | undefined;
  /** The same for all attempts, so that a late one is not mistaken for another sidecar. */
  #requestId = newRequestId();
  #versions: { readonly [pipelineId: string]: bigint } = {};
  #restoredAt = 0n;
  /** The last registration in which a router has named a restore. */
  #restoreHeardIn = "";
  #discards: ReadonlyMap<string, string> = new Map();
  #draining = false;
  /** The data of the registration. All its attempts must send the same. */
  #sent: MessageInit<RegisterSidecarRequest> | undefined;
  /** Whether there is work to do before the pause ends, and how to end the pause. */
  #hurry = false;
  #wake: () => void = () => {};
  /** The callers of `refresh` that wait. */
  readonly #refreshing: Set<() => void> = new Set();
  readonly #registered = Promise.withResolvers<void>();
  #working: Promise<unknown> | undefined;

  constructor(parts: ClusterAssignmentsParts) {
    this.#parts = parts;
    this.#intervalMs = parts.heartbeatIntervalMs;
  }

  /** Empty while the sidecar is not registered. */
  get registrationId(): string {
    return this.#registrationId;
  }

  /** Starts. Resolves with the first registration, or when closed before. */
  async start(): Promise<void> {
    this.#working = Promise.all([this.#keepAlive(), this.#keepWatching()]);
    await this.#registered.promise;
  }

  /** Tells the cluster to assign nothing new. Heartbeats continue. */
  async drain(timeoutMs: number): Promise<void> {
    this.#draining = true;
    await this.#deregister(true, timeoutMs);
  }

  /** Stops the heartbeats, and deregisters if the cluster answers in time. Idempotent. */
  async close(timeoutMs: number): Promise<void> {
    this.#closing.abort();
    this.#wake();
    this.#refreshing.forEach((wake) => wake());
    this.#registered.resolve();
    await this.#working;
    await this.#deregister(false, timeoutMs);
    this.#registrationId = "";
  }

  async #deregister(drain: boolean, timeoutMs: number): Promise<void> {
    const { coordinator, sidecarId } = this.#parts;
    if (this.#registrationId === "") return;
    try {
      await coordinator.deregister(sidecarId, this.#registrationId, drain, {
        timeoutMs: Math.max(1, timeoutMs),
      });
    } catch (error) {
      // The lease expires by itself, so the sidecar does not wait.
      log.warn("Cannot deregister the sidecar; its lease will expire", {
        reason: messageOf(error),
      });
    }
  }

  async #keepAlive(): Promise<void> {
    const { signal } = this.#closing;
    const policy = resolveRetryPolicy();
    let failures = 0;
    while (!signal.aborted) {
      this.#hurry = false;
      const waiting = [...this.#refreshing];
      try {
        if (this.#registrationId === "") await this.#register();
        else await this.#beat();
        failures = 0;
        if (this.#registrationId !== "") waiting.forEach((wake) => wake());
      } catch (error) {
        if (signal.aborted) return;
        if (isBeyondLimits(error)) return this.#dismiss(refused(error));
        failures++;
        const leaseMs = this.#intervalMs * leaseTtlPerHeartbeat;
        this.#parts.assigned.missRouters(leaseMs);
        log.warn(failureEvent(error), { reason: messageOf(error) });
      }
      const pauseMs = failures === 0 ? this.#intervalMs : Math.min(
        this.#intervalMs,
        backoffMs(policy, failures, systemRandom),
      );
      if (this.#registrationId !== "" || failures > 0) {
        await this.#pause(pauseMs);
      }
    }
  }

  #dismiss(reason: ConveyorError): void {
    this.#registrationId = "";
    this.#closing.abort();
    this.#parts.dismissed(reason);
    this.#registered.resolve();
  }

  async #register(): Promise<void> {
    const { coordinator, assigned, registration } = this.#parts;
    this.#sent ??= registration();
    const { registrationId, registeredAt, leaseTtl, ...answer } =
      await coordinator.register({
        ...this.#sent,
        directory: assigned.directoryRequest,
        heartbeatInterval: durationOf(this.#parts.heartbeatIntervalMs),
      }, {
        ...this.#callOptions(),
        metadata: { [requestIdKey]: this.#requestId },
      });
    this.#requestId = newRequestId();
    this.#intervalMs = Math.min(
      this.#parts.heartbeatIntervalMs,
      (msOf(leaseTtl) ?? Infinity) / leaseTtlPerHeartbeat,
    );
    this.#registrationId = registrationId;
    this.#registeredAt = registeredAt;
    this.#versions = answer.versions;
    this.#take(
      answer,
      () => assigned.replaceAll(answer.initialAssignments),
    );
    log.info("Sidecar registered", {
      pipelines: assigned.pipelineIds.join(),
    });
    this.#registered.resolve();
    // A registration has no health.
    const { serviceHealth = [] } = this.#parts.state();
    if (serviceHealth.some(({ healthy }) => !healthy)) this.nudge();
    // A sidecar that drains must say so again after a new registration.
    if (this.#draining) {
      await this.#deregister(true, this.#callOptions().timeoutMs);
    }
  }

  async #beat(): Promise<void> {
    const { coordinator, sidecarId, state, assigned, registration } =
      this.#parts;
    // A new registration would end a drain for a moment.
    if (!this.#draining && !isDeepStrictEqual(this.#sent, registration())) {
      this.#registrationId = "";
      this.#sent = undefined;
      return;
    }
    const answer = await coordinator.heartbeat({
      sidecarId,
      registrationId: this.#registrationId,
      registeredAt: this.#registeredAt,
      known: { versions: this.#versions, draining: this.#draining },
      directory: assigned.directoryRequest,
      ...state(),
    }, this.#callOptions());
    if (!answer.acknowledged) {
      this.#registrationId = "";
      if (answer.replacedBy === "") {
        log.warn("Registration lost, registering again");
        return;
      }
      return this.#dismiss(replaced(sidecarId, answer.replacedBy));
    }
    this.#take(answer, () => {
      for (const command of answer.commands) this.#apply(command);
    });
    this.#versions = answer.versions;
  }

  /** One answer can change several readers of a source, and where that source belongs. */
  #take(
    { directory, routerSources, restoredAt, discards }: Pick<
      HeartbeatResponse,
      "directory" | "routerSources" | "restoredAt" | "discards"
    >,
    assign: () => void,
  ): void {
    const { assigned, onChange, onRestore, onDiscard } = this.#parts;
    if (restoredAt !== undefined && this.#isNews(restoredAt)) {
      this.#restoredAt = restoredAt;
      onRestore(Number(restoredAt));
    }
    if (restoredAt) this.#restoreHeardIn = this.#registrationId;
    const known = this.#discards;
    this.#discards = new Map(Object.entries(discards));
    for (const [pipelineId, text] of this.#discards) {
      if (text !== known.get(pipelineId)) onDiscard(pipelineId);
    }
    assigned.inOneStep(() => {
      assigned.routerSources = routerSources?.serviceNames ?? [];
      assigned.withPods(directory, assign);
      onChange();
    });
  }

  /**
   * A 0 can come from a router that has not applied the restore yet. But a router that knows a later registration
   * would know the restore too, so its 0 proves that the cluster was rebuilt.
   */
  #isNews(restoredAt: bigint): boolean {
    return restoredAt !== this.#restoredAt &&
      (restoredAt > 0n || this.#registrationId !== this.#restoreHeardIn);
  }

  #apply(command: SidecarCommand): void {
    const { assign, revoke, drain } = command;
    if (drain && drain.pipelineIds.length === 0) {
      this.#draining = true;
      log.info("Drain requested by the cluster");
    }
    this.#parts.assigned.apply(command);
    if (assign) {
      log.info("Pipeline started", { pipeline: assign.pipelineId });
    }
    if (revoke) {
      log.info("Pipeline stopped", {
        pipeline: revoke.pipelineId,
      });
    }
  }

  /** Announces changes earlier than the next heartbeat would. */
  async #keepWatching(): Promise<void> {
    const { signal } = this.#closing;
    await this.#registered.promise;
    while (!signal.aborted) {
      if (this.#registrationId !== "") await this.#watch(this.#registrationId);
      await pause(this.#intervalMs, signal);
    }
  }

  async #watch(registrationId: string): Promise<void> {
    const { coordinator, sidecarId } = this.#parts;
    const { signal } = this.#closing;
    try {
      const events = coordinator.watchAssignments(sidecarId, {
        registrationId,
        signal,
      });
      for await (const _ of events) this.nudge();
    } catch (error) {
      if (signal.aborted) return;
      log.debug("Watch of assignments ended", {
        reason: messageOf(error),
      });
      // A restore aborts the watch.
      if (isReplaced(error) || hasCode(error, Code.Aborted)) this.nudge();
    }
  }

  /** Sends the next heartbeat at once. */
  nudge(): void {
    this.#hurry = true;
    this.#wake();
  }

  /** Resolves when the assignments are as new as this call, after `timeoutMs`, or when closed. */
  async refresh(timeoutMs: number): Promise<void> {
    if (this.#closing.signal.aborted) return;
    const { promise, resolve } = Promise.withResolvers<void>();
    this.#refreshing.add(resolve);
    this.nudge();
    await inTime(timeoutMs, promise);
    this.#refreshing.delete(resolve);
  }

  async #pause(ms: number): Promise<void> {
    if (this.#hurry || this.#closing.signal.aborted) return;
    const over = Promise.withResolvers<void>();
    this.#wake = over.resolve;
    await inTime(ms, over.promise);
  }

  /** If a router does not answer for the time between heartbeats, another one is used. */
  #callOptions(): { readonly signal: AbortSignal; readonly timeoutMs: number } {
    return {
      signal: this.#closing.signal,
      timeoutMs: Math.max(Math.ceil(this.#intervalMs), leaseTtlMsMin),
    };
  }
}

function replaced(sidecarId: string, holder: string): ConveyorError {
  return new ConveyorError(
    Code.AlreadyExists,
    `Sidecar "${sidecarId}" replaced: ${holder} has registered under the same id`,
  );
}

/** An unknown token may not have reached this router yet. A name beyond its limits stays refused. */
function isBeyondLimits(error: unknown): error is ConveyorError {
  return hasCode(error, Code.PermissionDenied) &&
    beyondLimitsKey in error.metadata;
}

function refused(cause: ConveyorError): ConveyorError {
  return new ConveyorError(
    Code.PermissionDenied,
    `The router refuses this sidecar: ${
      reasonIn(cause)
    }. Change that name, or give the sidecar a token that reaches it`,
    { cause },
  );
}

function failureEvent(error: unknown): string {
  if (hasCode(error, Code.PermissionDenied)) {
    return "The router refuses this sidecar: check --node-token-file";
  }
  return hasCode(error, Code.FailedPrecondition)
    ? "The router refuses this sidecar, trying again"
    : "No router answers, trying again";
}
