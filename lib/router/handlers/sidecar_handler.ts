/**
 * SidecarCoordinator: the registered sidecars, and the stages that each of them runs. A
 * registration is committed before it is answered. The answer to a heartbeat has the commands that
 * lead from the known assignments of the sidecar to the present ones. If the sidecar does not
 * report what it knows, the last commands in the replicated state count. So any router can answer
 * the next heartbeat without missing or repeating a command.
 */
import { keepEncoded, type MessageInit } from "../../../proto/codec.ts";
import {
  type DeregisterSidecarRequest,
  type DeregisterSidecarResponse,
  EventType,
  type HeartbeatResponse,
  type KnownAssignments,
  type PipelineAssignment,
  type PipelineAssignmentEvent,
  type RegisterSidecarRequest,
  type RegisterSidecarResponse,
  type SidecarCommand,
  type SidecarHeartbeatRequest,
  type WatchAssignmentsRequest,
} from "../../../proto/messages/sidecar.ts";
import type { Pipeline, Sidecar } from "../../../proto/messages/state.ts";
import { dialUrl } from "../../base/address_forms.ts";
import { requiredString } from "../../base/options.ts";
import { durationOf, timestampOf } from "../../base/wire_time.ts";
import type { LeaseKeeper } from "../../metadata/consensus/lease_keeper.ts";
import type { ReplicatedState } from "../../metadata/consensus/replicated_state.ts";
import { refusalError } from "../../metadata/state/answer.ts";
import type { PendingCommands } from "../../metadata/state/assignments.ts";
import { badSize } from "../../metadata/state/service_rules.ts";
import { checkedSidecar } from "../../metadata/state/sidecar_rules.ts";
import type { StateEvent } from "../../metadata/state/types.ts";
import type { CallContext } from "../../net/rpc/handler.ts";
import { configForPods } from "../../plan/pod_share.ts";
import { configOf } from "../../plan/stored_plan.ts";
import { directoryFor } from "../replicas/pod_directory.ts";
import { isReplaced } from "./is_replaced.ts";
import { leaseTtlOf } from "./lease_ttl.ts";
import { nameFrom, requestIdOf } from "./request_id.ts";
import { newerThan, requireHeld } from "./sidecar_holder.ts";
import { asTold, changedHealth, knowsAll, leaseOf } from "./sidecar_reports.ts";
import { memoized } from "../../base/memoized.ts";
import { configCodec } from "../../../proto/shared_codecs.ts";

/** Takes decoded requests. Its answers share objects with the state and with each other. */
export class SidecarHandler {
  readonly #replicated: ReplicatedState;
  readonly #leases: LeaseKeeper;

  constructor(replicated: ReplicatedState, leases: LeaseKeeper) {
    this.#replicated = replicated;
    this.#leases = leases;
  }

  async registerSidecar(
    request: RegisterSidecarRequest,
    context: CallContext,
  ): Promise<MessageInit<RegisterSidecarResponse>> {
    const { sidecarId, podName, namespace } = request;
    requiredString("sidecar_id", sidecarId);
    // An address that no pod can dial is refused now, before records are sent there.
    const endpoint = dialUrl("sidecar_endpoint", request.sidecarEndpoint);
    const requestId = requestIdOf(context);
    const registrationId = nameFrom(requestId);
    const leaseTtlMs = leaseTtlOf(request.heartbeatInterval);
    const action = `register sidecar "${sidecarId}"`;
    const sidecar: Sidecar = {
      sidecarId,
      podName,
      namespace,
      endpoint,
      services: request.localServices,
      registrationId,
      leaseTtlMs,
      registeredAtMs: 0,
      expired: false,
      draining: false,
      unhealthy: [],
      told: {},
      toldDraining: false,
    };
    // The size is checked here: a request that every node refuses must not be sent to each of them.
    const checked = checkedSidecar(sidecar, 0);
    if ("refusal" in checked) throw refusalError(action, checked.refusal);
    const traits = sidecar.services.map((each) => each.traits);
    const tooLarge = badSize("local_services.traits", traits);
    if (tooLarge) throw refusalError(action, tooLarge.refusal);
    await this.#replicated.change(
      action,
      { registerSidecar: { sidecar } },
      context.signal,
      requestId,
    );
    const { sidecars, assignments } = this.#replicated.state;
    const entered = sidecars.get(sidecarId);
    const held = assignments.of(sidecarId);
    // Made before any await, as pipelines may change later.
    const initialAssignments = held.map(({ assignment }) =>
      this.#whole(assignment)
    );
    const directory = request.directory &&
      directoryFor(this.#replicated.state, sidecarId, request.directory);
    const isEntered = entered?.registrationId === registrationId;
    if (isEntered) await this.#tellRest(entered, context.signal);
    return {
      success: true,
      registrationId,
      initialAssignments,
      ...directory && { directory },
      versions: Object.fromEntries(
        held.map(({ assignment, version }) => [
          assignment.pipelineId,
          BigInt(version),
        ]),
      ),
      leaseTtl: durationOf(leaseTtlMs),
      registeredAt: isEntered ? timestampOf(entered.registeredAtMs) : undefined,
    };
  }

  async heartbeat(
    request: SidecarHeartbeatRequest,
    context: CallContext,
  ): Promise<MessageInit<HeartbeatResponse>> {
    const { sidecarId, known } = request;
    requiredString("sidecar_id", sidecarId);
    const { state } = this.#replicated;
    // A context creates its signal at the first use, and most heartbeats need none.
    const registrationId = this.#leases.renewAlone(leaseOf(request))
      ? request.registrationId
      : await this.#renew(request, context.signal);
    if (!registrationId) return this.#refused(request);
    try {
      const unhealthy = changedHealth(state.sidecars.get(sidecarId), request);
      if (unhealthy) {
        await this.#replicated.change(
          `change the health of sidecar "${sidecarId}"`,
          { setSidecarHealth: { sidecarId, registrationId, unhealthy } },
          context.signal,
        );
      }
      const sidecar = state.sidecars.get(sidecarId);
      if (sidecar?.registrationId !== registrationId) {
        return this.#refused(request);
      }
      const directory = request.directory &&
        directoryFor(state, sidecarId, request.directory);
      const { commands, versions } =
        known && knowsAll(sidecar, known, state.assignments.of(sidecarId))
          ? { commands: [], versions: known.versions }
          : await this.#news(sidecar, known, context);
      return {
        acknowledged: true,
        commands,
        versions,
        ...directory && { directory },
      };
    } catch (error) {
      if (isReplaced(error)) return this.#refused(request);
      throw error;
    }
  }

  async *watchPipelineAssignments(
    request: WatchAssignmentsRequest,
    { signal }: CallContext,
  ): AsyncGenerator<MessageInit<PipelineAssignmentEvent>, void, void> {
    const { sidecarId, registrationId, known } = request;
    requiredString("sidecar_id", sidecarId);
    const { metadata, state } = this.#replicated;
    await this.#leases.readInRound(signal);
    requireHeld(state.sidecars.get(sidecarId), sidecarId, registrationId);
    // Without an await, so that no change is missed between the two.
    const index = metadata.appliedIndex;
    const held = state.assignments.of(sidecarId);
    const lost = new Set(Object.keys(known?.versions ?? {}));
    for (const { assignment } of held) lost.delete(assignment.pipelineId);
    for (const pipelineId of lost) {
      yield { eventType: EventType.Revoked, assignment: { pipelineId } };
    }
    for (const { assignment } of held) {
      yield {
        eventType: EventType.Assigned,
        assignment: this.#whole(assignment),
      };
    }
    const changes = metadata.watch(
      index,
      signal,
      ({ kind }) => kind === "assignmentChanged" || registrationId !== "",
      { of: sidecarIdOf, key: sidecarId },
    );
    for await (const { event } of changes) {
      if (event.kind === "sidecarChanged") {
        const held = event.change === "removed" ? undefined : event.sidecar;
        requireHeld(held, sidecarId, registrationId);
      }
      if (event.kind !== "assignmentChanged") continue;
      const { change, assignment } = event;
      yield {
        eventType: eventTypes[change],
        assignment: this.#whole(assignment),
      };
    }
  }

  async deregisterSidecar(
    request: DeregisterSidecarRequest,
    context: CallContext,
  ): Promise<MessageInit<DeregisterSidecarResponse>> {
    const { sidecarId, drain } = request;
    requiredString("sidecar_id", sidecarId);
    const registrationId = request.registrationId ||
      await this.#presentRegistration(sidecarId, context.signal);
    const of = { sidecarId, registrationId };
    await this.#replicated.change(
      `${drain ? "drain" : "deregister"} sidecar "${sidecarId}"`,
      drain
        ? { setSidecarDraining: { ...of, draining: true } }
        : { deregisterSidecar: of },
      context.signal,
      requestIdOf(context),
    );
    return { success: true };
  }

  /** The answer to a registration that does not hold its id. */
  #refused(request: SidecarHeartbeatRequest): MessageInit<HeartbeatResponse> {
    const { sidecars } = this.#replicated.state;
    const replacedBy = newerThan(request, sidecars.get(request.sidecarId));
    return { acknowledged: false, replacedBy: replacedBy?.endpoint ?? "" };
  }

  async #presentRegistration(
    sidecarId: string,
    signal: AbortSignal,
  ): Promise<string> {
    const state = await this.#replicated.upToDate(signal);
    return state.sidecars.get(sidecarId)?.registrationId ?? "";
  }

  /** Brings the state up to date, and renews the lease. Resolves with its registration, or undefined if it is lost. */
  async #renew(
    request: SidecarHeartbeatRequest,
    signal: AbortSignal,
  ): Promise<string | undefined> {
    await this.#leases.readInRound(signal);
    const { sidecarId } = request;
    const registrationId = request.registrationId ||
      this.#replicated.state.sidecars.get(sidecarId)?.registrationId;
    if (!registrationId) return undefined;
    const lease = leaseOf({ sidecarId, registrationId });
    const { kind } = await this.#leases.renewInRound(lease);
    return kind === "renewed" ? registrationId : undefined;
  }

  async #news(
    sidecar: Readonly<Sidecar>,
    known: KnownAssignments | undefined,
    context: CallContext,
  ): Promise<Pick<MessageInit<HeartbeatResponse>, "commands" | "versions">> {
    const { assignments } = this.#replicated.state;
    const pending = assignments.pendingCommands(
      known ? { ...sidecar, ...asTold(known) } : sidecar,
    );
    // Made before any await, as pipelines may change later.
    const commands = pending.commands.map((command) => this.#complete(command));
    if (!known && commands.length > 0) {
      await this.#tell(sidecar, pending, context.signal);
    }
    return {
      commands,
      versions: Object.fromEntries(
        Object.entries(pending.told).map(([id, version]) => [
          id,
          BigInt(version),
        ]),
      ),
    };
  }

  /** Stores which assignments a sidecar has got, if they changed after its registration. */
  async #tellRest(
    sidecar: Readonly<Sidecar>,
    signal: AbortSignal,
  ): Promise<void> {
    const pending = this.#replicated.state.assignments.pendingCommands(sidecar);
    if (pending.commands.length === 0) return;
    try {
      await this.#tell(sidecar, pending, signal);
    } catch (error) {
      // The next heartbeat reports it.
      if (!isReplaced(error)) throw error;
    }
  }

  /** Adds the configuration of its pipeline to a command. */
  #complete(command: MessageInit<SidecarCommand>): MessageInit<SidecarCommand> {
    const { assign, revoke } = command;
    if (assign) return { assign: this.#whole(assign) };
    if (!revoke) return command;
    const { pipelines } = this.#replicated.state;
    const disabled = pipelines.get(revoke.pipelineId ?? "")?.enabled === false;
    return { revoke: { ...revoke, disabled } };
  }

  /** Adds the configuration to an assignment. The state stores it only once for each pipeline. */
  #whole(
    assignment: MessageInit<PipelineAssignment>,
  ): MessageInit<PipelineAssignment> {
    const { pipelines } = this.#replicated.state;
    const pipeline = pipelines.get(assignment.pipelineId ?? "");
    return pipeline === undefined
      ? assignment
      : { ...assignment, config: podConfigOf(pipeline) };
  }

  /** Stores the assignments sent to a sidecar, unless it has left meanwhile. */
  async #tell(
    sidecar: Readonly<Sidecar>,
    { told, toldDraining }: PendingCommands,
    signal: AbortSignal,
  ): Promise<void> {
    const { sidecarId, registrationId } = sidecar;
    const action = `save the assignments sent to sidecar "${sidecarId}"`;
    const of = { sidecarId, registrationId };
    await this.#replicated.change(action, {
      tellSidecar: { ...of, told, toldDraining },
    });
    if (!signal.aborted) return;
    await this.#replicated.change(action, {
      tellSidecar: {
        ...of,
        told: sidecar.told,
        toldDraining: sidecar.toldDraining,
      },
    });
  }
}

/** All sidecars of a pipeline get the same configuration, so their answers share its bytes. */
const podConfigOf = memoized((pipeline: Readonly<Pipeline>) => {
  const config = configForPods(configOf(pipeline));
  keepEncoded(configCodec, config);
  return config;
});

function sidecarIdOf(event: StateEvent): string | undefined {
  if (event.kind === "assignmentChanged") return event.sidecarId;
  return event.kind === "sidecarChanged" ? event.sidecar.sidecarId : undefined;
}

const eventTypes = {
  assigned: EventType.Assigned,
  updated: EventType.Updated,
  revoked: EventType.Revoked,
} as const;
