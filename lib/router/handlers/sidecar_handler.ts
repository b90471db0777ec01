/**
 * SidecarCoordinator: the registered sidecars, and the stages that each of them runs. A
 * registration is committed before it is answered. The answer to a heartbeat has the commands that
 * lead from the known assignments of the sidecar to the present ones. If the sidecar does not
 * report what it knows, the last commands in the replicated state count. So any router can answer
 * the next heartbeat without missing or repeating a command.
 */
import type { Codec, MessageInit } from "../../../proto/codec.ts";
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
import { LeaseKind, type Sidecar } from "../../../proto/messages/state.ts";
import { sidecarService } from "../../../proto/services.ts";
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

/**
 * Serves `conveyor.sidecar.SidecarCoordinator` on a node of the router. A program gets it as
 * `coordinator` of a started `RouterServer`. Its calls need no token.
 *
 * `RegisterSidecar`, `Heartbeat` and `DeregisterSidecar` answer `InvalidArgument` with the field if
 * the request is malformed, `NotFound` with the id if the sidecar is not registered, and
 * `Unavailable` if no majority of the nodes can be reached. If a sidecar is not registered or was
 * replaced, the answer to its heartbeat has `acknowledged` unset. In the second case it also has
 * the address of the sidecar that now has the id. The watch of such a registration ends with
 * `NotFound` or `FailedPrecondition`.
 *
 * @example Register a sidecar with a router
 * ```ts
 * import { RouterServer } from "@conveyor/grpc";
 *
 * await using router = new RouterServer({
 *   grpcAddr: "127.0.0.1:0",
 *   httpAddr: "",
 *   dataDir: await Deno.makeTempDir(),
 * });
 * await router.start();
 * const { leaseTtl } = await router.coordinator.registerSidecar({
 *   sidecarId: "pod-7",
 *   sidecarEndpoint: "http://10.0.0.7:9091",
 * });
 * console.log(`a heartbeat is due within ${leaseTtl?.seconds} s`);
 * ```
 */
export class SidecarCoordinatorImpl {
  readonly #replicated: ReplicatedState;
  readonly #leases: LeaseKeeper;

  /** Uses the replicated state of a node, and its leases. */
  constructor(replicated: ReplicatedState, leases: LeaseKeeper) {
    this.#replicated = replicated;
    this.#leases = leases;
  }

  /** Registers a sidecar, and answers with its present stages. */
  async registerSidecar(
    given: MessageInit<RegisterSidecarRequest>,
    context: CallContext = ownCall,
  ): Promise<MessageInit<RegisterSidecarResponse>> {
    const request = filled(methods.registerSidecar, given);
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

  /**
   * Renews a lease, stores the health of services, and answers with the commands for the sidecar.
   */
  async heartbeat(
    given: MessageInit<SidecarHeartbeatRequest>,
    { signal }: CallContext = ownCall,
  ): Promise<MessageInit<HeartbeatResponse>> {
    const request = filled(methods.heartbeat, given);
    const { sidecarId } = request;
    requiredString("sidecar_id", sidecarId);
    const state = await this.#replicated.upToDate(signal);
    const registrationId = request.registrationId ||
      state.sidecars.get(sidecarId)?.registrationId;
    if (!registrationId) return this.#refused(request);
    const lease = { kind: LeaseKind.Sidecar, id: sidecarId, registrationId };
    if ((await this.#leases.renew(lease)).kind !== "renewed") {
      return this.#refused(request);
    }
    try {
      await this.#noteHealth(request, registrationId, signal);
      const sidecar = state.sidecars.get(sidecarId);
      if (sidecar?.registrationId !== registrationId) {
        return this.#refused(request);
      }
      const directory = request.directory &&
        directoryFor(state, sidecarId, request.directory);
      const answer = await this.#answer(sidecar, request.known, signal);
      return { ...answer, ...directory && { directory } };
    } catch (error) {
      if (isReplaced(error)) return this.#refused(request);
      throw error;
    }
  }

  /** Sends the present stages of a sidecar, then each change. */
  async *watchPipelineAssignments(
    given: MessageInit<WatchAssignmentsRequest>,
    { signal }: CallContext = ownCall,
  ): AsyncGenerator<MessageInit<PipelineAssignmentEvent>, void, void> {
    const { sidecarId, registrationId, known } = filled(
      methods.watchPipelineAssignments,
      given,
    );
    requiredString("sidecar_id", sidecarId);
    const { metadata } = this.#replicated;
    const state = await this.#replicated.upToDate(signal);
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

  /** Deregisters a sidecar. With `drain` it finishes its records first, and gets nothing new. */
  async deregisterSidecar(
    given: MessageInit<DeregisterSidecarRequest>,
    context: CallContext = ownCall,
  ): Promise<MessageInit<DeregisterSidecarResponse>> {
    const request = filled(methods.deregisterSidecar, given);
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

  /** Writes a changed health to the state. A sidecar that lists no service reports nothing. */
  async #noteHealth(
    { sidecarId, serviceHealth }: SidecarHeartbeatRequest,
    registrationId: string,
    signal: AbortSignal,
  ): Promise<void> {
    const sidecar = this.#replicated.state.sidecars.get(sidecarId);
    if (!sidecar || serviceHealth.length === 0) return;
    const names = new Set(sidecar.services.map((each) => each.serviceName));
    const unhealthy = new Set(
      serviceHealth.filter(({ healthy, serviceName }) =>
        !healthy && names.has(serviceName)
      ).map(({ serviceName }) => serviceName),
    );
    const known = new Set(sidecar.unhealthy);
    if (unhealthy.symmetricDifference(known).size === 0) return;
    await this.#replicated.change(
      `change the health of sidecar "${sidecarId}"`,
      {
        setSidecarHealth: {
          sidecarId,
          registrationId,
          unhealthy: [...unhealthy],
        },
      },
      signal,
    );
  }

  async #answer(
    sidecar: Readonly<Sidecar>,
    known: KnownAssignments | undefined,
    signal: AbortSignal,
  ): Promise<MessageInit<HeartbeatResponse>> {
    const { assignments } = this.#replicated.state;
    const pending = assignments.pendingCommands(
      known ? { ...sidecar, ...asTold(known) } : sidecar,
    );
    // Made before any await, as pipelines may change later.
    const commands = pending.commands.map((command) => this.#complete(command));
    if (!known && commands.length > 0) {
      await this.#tell(sidecar, pending, signal);
    }
    return {
      acknowledged: true,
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
      : { ...assignment, config: configForPods(configOf(pipeline)) };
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

const { methods } = sidecarService;

/** The context of a call from the router's own program. */
const ownCall: CallContext = {
  signal: new AbortController().signal,
  metadata: {},
  peer: "",
};

/** A program can leave fields out. They get the defaults and the checks of the wire. */
function filled<I>(
  { request }: { readonly request: Codec<I> },
  given: NoInfer<MessageInit<I>>,
): I {
  return request.decode(request.encode(given));
}

function sidecarIdOf(event: StateEvent): string | undefined {
  if (event.kind === "assignmentChanged") return event.sidecarId;
  return event.kind === "sidecarChanged" ? event.sidecar.sidecarId : undefined;
}

const eventTypes = {
  assigned: EventType.Assigned,
  updated: EventType.Updated,
  revoked: EventType.Revoked,
} as const;

function asTold(
  { versions, draining }: KnownAssignments,
): Pick<Sidecar, "told" | "toldDraining"> {
  const told = Object.entries(versions).map(([id, version]) =>
    [id, Number(version)] as const
  );
  return { told: Object.fromEntries(told), toldDraining: draining };
}
