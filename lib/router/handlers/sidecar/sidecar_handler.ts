/**
 * SidecarCoordinator: the registered sidecars, and the stages that each of them runs. A
 * registration is committed before it is answered. The answer to a heartbeat has the commands that
 * lead from the known assignments of the sidecar to the present ones. If the sidecar does not
 * report what it knows, the last commands in the replicated state count. So any router can answer
 * the next heartbeat without missing or repeating a command.
 */
import { keepEncoded, type MessageInit } from "../../../../proto/codec.ts";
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
} from "../../../../proto/messages/sidecar.ts";
import type { Pipeline, Sidecar } from "../../../../proto/messages/state.ts";
import { interleaved } from "../../../base/interleaved.ts";
import { requiredString } from "../../../base/options.ts";
import { durationOf, timestampOf } from "../../../base/wire_time.ts";
import type { LeaseKeeper } from "../../../core/cluster/consensus/lease_keeper.ts";
import type { ReplicatedState } from "../../../core/cluster/consensus/replicated_state.ts";
import type {
  HeldAssignment,
  PendingCommands,
} from "../../../core/cluster/state/assignments.ts";
import { reachOfSidecar } from "../../../core/cluster/state/sidecar_reach.ts";
import type { StateEvent } from "../../../core/cluster/state/types.ts";
import {
  allowsPlaintext,
  type PlaintextRule,
  requireNoPlaintext,
} from "../../../core/net/access/plaintext_services.ts";
import type { CallContext } from "../../../core/net/rpc/handler.ts";
import { configForPods } from "../../../pipelines/plan/pod_stages.ts";
import { configOf } from "../../../pipelines/plan/stored_plan.ts";
import {
  discardKey,
  discardsOf,
  discardTopic,
} from "../../dead_letters/discard_notes.ts";
import { directoryFor } from "../../replicas/pod_directory.ts";
import { isReplaced } from "../is_replaced.ts";
import { nameFrom, requestIdOf } from "../request_id.ts";
import { hasOtherLimits, newerThan, requireHeld } from "./sidecar_holder.ts";
import { asTold, changedHealth, knowsAll, leaseOf } from "./sidecar_reports.ts";
import { sidecarOf } from "./sidecar_request.ts";
import { podStagesOf, withoutOtherSidecars } from "./pod_stages.ts";
import type { Reach } from "../../../core/net/access/reach.ts";
import { memoized } from "../../../base/memoized.ts";
import { configCodec } from "../../../../proto/shared_codecs.ts";

/** A sidecar, with the assignments that it may get. */
interface Receiver {
  readonly sidecar: Readonly<Sidecar>;
  readonly held: readonly HeldAssignment[];
  readonly reach: Reach | undefined;
}

/** Takes decoded requests. Its answers share objects with the state and with each other. */
export class SidecarHandler {
  readonly #replicated: ReplicatedState;
  readonly #leases: LeaseKeeper;
  readonly #plaintextRule: PlaintextRule;

  constructor(
    replicated: ReplicatedState,
    leases: LeaseKeeper,
    plaintextRule: PlaintextRule = allowsPlaintext,
  ) {
    this.#plaintextRule = plaintextRule;
    this.#replicated = replicated;
    this.#leases = leases;
  }

  async registerSidecar(
    request: RegisterSidecarRequest,
    context: CallContext,
  ): Promise<MessageInit<RegisterSidecarResponse>> {
    const { reach } = context, requestId = requestIdOf(context);
    const sidecar = sidecarOf(request, nameFrom(requestId), reach);
    const { sidecarId, registrationId, leaseTtlMs } = sidecar;
    const action = `register sidecar "${sidecarId}"`;
    requireNoPlaintext(
      action,
      this.#plaintextRule(sidecar.endpoint, "sidecar"),
    );
    await this.#replicated.change(
      action,
      { registerSidecar: { sidecar } },
      context.signal,
      requestId,
    );
    const { sidecars, assignments } = this.#replicated.state;
    const entered = sidecars.get(sidecarId);
    const { held, ...rest } = podStagesOf(assignments.of(sidecarId), reach);
    // Made before any await, as pipelines may change later.
    const initialAssignments = held.map(({ assignment }) =>
      this.#whole(assignment, reach)
    );
    const directory = request.directory &&
      directoryFor(this.#replicated.state, sidecarId, request.directory, reach);
    const isEntered = entered?.registrationId === registrationId;
    if (isEntered) await this.#tellRest(entered, held, context.signal);
    return {
      success: true,
      registrationId,
      initialAssignments,
      ...rest,
      ...directory && { directory },
      versions: Object.fromEntries(
        held.map(({ assignment, version }) => [
          assignment.pipelineId,
          BigInt(version),
        ]),
      ),
      leaseTtl: durationOf(leaseTtlMs),
      restoredAt: BigInt(this.#replicated.state.restoredAt),
      discards: discardsOf(this.#replicated.state, held),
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
    if (hasOtherLimits(state.sidecars.get(sidecarId), context)) {
      await this.#leases.readInRound(context.signal);
      const isStill = hasOtherLimits(state.sidecars.get(sidecarId), context);
      if (isStill) return this.#refused(request);
    }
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
      const reach = context.reach ?? reachOfSidecar(state, sidecar);
      const { held, ...rest } = podStagesOf(
        state.assignments.of(sidecarId),
        reach,
      );
      const directory = request.directory &&
        directoryFor(state, sidecarId, request.directory, reach);
      const { commands, versions } = known && knowsAll(sidecar, known, held)
        ? { commands: [], versions: known.versions }
        : await this.#news({ sidecar, held, reach }, known, context);
      return {
        acknowledged: true,
        commands,
        versions,
        restoredAt: BigInt(state.restoredAt),
        discards: discardsOf(state, held),
        ...rest,
        ...directory && { directory },
      };
    } catch (error) {
      if (isReplaced(error)) return this.#refused(request);
      throw error;
    }
  }

  async *watchPipelineAssignments(
    request: WatchAssignmentsRequest,
    { signal, reach }: CallContext,
  ): AsyncGenerator<MessageInit<PipelineAssignmentEvent>, void, void> {
    const { sidecarId, registrationId, known } = request;
    requiredString("sidecar_id", sidecarId);
    const { metadata, state } = this.#replicated;
    await this.#leases.readInRound(signal);
    requireHeld(state.sidecars.get(sidecarId), sidecarId, registrationId);
    // Without an await, so that no change is missed between the two.
    const index = metadata.appliedIndex;
    const { held } = podStagesOf(state.assignments.of(sidecarId), reach);
    const lost = new Set(Object.keys(known?.versions ?? {}));
    for (const { assignment } of held) lost.delete(assignment.pipelineId);
    for (const pipelineId of lost) {
      yield { eventType: EventType.Revoked, assignment: { pipelineId } };
    }
    for (const { assignment } of held) {
      yield {
        eventType: EventType.Assigned,
        assignment: this.#whole(assignment, reach),
      };
    }
    const changes = interleaved(signal, (signal) => [
      metadata.watch(
        index,
        signal,
        ({ kind }) => kind === "assignmentChanged" || registrationId !== "",
        { of: sidecarIdOf, key: sidecarId },
      ),
      metadata.watch(index, signal, undefined, discardTopic),
    ]);
    for await (const { event } of changes) {
      if (event.kind === "checkpointSaved") {
        // The heartbeat that follows this event brings the discard.
        const { assignment } =
          podStagesOf(state.assignments.of(sidecarId), reach)
            .held.find((it) =>
              discardKey(it.assignment.pipelineId) === event.serviceId
            ) ?? {};
        if (assignment === undefined) continue;
        yield {
          eventType: EventType.Updated,
          assignment: this.#whole(assignment, reach),
        };
      }
      if (event.kind === "sidecarChanged") {
        const held = event.change === "removed" ? undefined : event.sidecar;
        requireHeld(held, sidecarId, registrationId);
      }
      if (event.kind !== "assignmentChanged") continue;
      const { change, assignment } = event;
      // The event of a pipeline out of reach is empty. The next heartbeat says which sources it reads.
      const isShown = reach?.has(assignment.pipelineId, "storedPipeline") ??
        true;
      yield {
        eventType: eventTypes[change],
        ...isShown && { assignment: this.#whole(assignment, reach) },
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
    { sidecar, held, reach }: Receiver,
    known: KnownAssignments | undefined,
    context: CallContext,
  ): Promise<Pick<MessageInit<HeartbeatResponse>, "commands" | "versions">> {
    const { assignments } = this.#replicated.state;
    const pending = assignments.pendingCommands(
      known ? { ...sidecar, ...asTold(known) } : sidecar,
      held,
    );
    // A registration counts all placed pipelines as told, also the pipelines out of reach.
    const mayName = (id: string) =>
      known !== undefined || (reach?.has(id, "storedPipeline") ?? true);
    // Made before any await, as pipelines may change later.
    const commands = pending.commands
      .filter(({ revoke }) => !revoke || mayName(revoke.pipelineId ?? ""))
      .map((command) => this.#complete(command, reach));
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
    held: readonly HeldAssignment[],
    signal: AbortSignal,
  ): Promise<void> {
    const { assignments } = this.#replicated.state;
    const pending = assignments.pendingCommands(sidecar, held);
    if (pending.commands.length === 0) return;
    try {
      await this.#tell(sidecar, pending, signal);
    } catch (error) {
      // The next heartbeat reports it.
      if (!isReplaced(error)) throw error;
    }
  }

  /** Adds the configuration of its pipeline to a command. */
  #complete(
    command: MessageInit<SidecarCommand>,
    reach: Reach | undefined,
  ): MessageInit<SidecarCommand> {
    const { assign, revoke } = command;
    if (assign) return { assign: this.#whole(assign, reach) };
    if (!revoke) return command;
    const { pipelines } = this.#replicated.state;
    const disabled = pipelines.get(revoke.pipelineId ?? "")?.enabled === false;
    return { revoke: { ...revoke, disabled } };
  }

  /** Adds the configuration to an assignment. The state stores it only once for each pipeline. */
  #whole(
    placed: MessageInit<PipelineAssignment>,
    reach: Reach | undefined,
  ): MessageInit<PipelineAssignment> {
    const { pipelines } = this.#replicated.state;
    const assignment = reach ? withoutOtherSidecars(placed) : placed;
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
