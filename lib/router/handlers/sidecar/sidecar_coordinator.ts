/** The coordinator for the router's own program. As over the wire, requests are checked and answers are copies. */
import type { Codec, MessageInit } from "../../../../proto/codec.ts";
import type {
  DeregisterSidecarRequest,
  DeregisterSidecarResponse,
  HeartbeatResponse,
  PipelineAssignmentEvent,
  RegisterSidecarRequest,
  RegisterSidecarResponse,
  SidecarHeartbeatRequest,
  WatchAssignmentsRequest,
} from "../../../../proto/messages/sidecar.ts";
import { sidecarService } from "../../../../proto/services.ts";
import type { LeaseKeeper } from "../../../core/cluster/consensus/lease_keeper.ts";
import type { ReplicatedState } from "../../../core/cluster/consensus/replicated_state.ts";
import type { CallContext } from "../../../core/net/rpc/handler.ts";
import { SidecarHandler } from "./sidecar_handler.ts";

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
  readonly #handler: SidecarHandler;

  /** Uses the replicated state of a node, and its leases. */
  constructor(replicated: ReplicatedState, leases: LeaseKeeper) {
    this.#handler = new SidecarHandler(replicated, leases);
  }

  /** Registers a sidecar, and answers with its present stages. */
  async registerSidecar(
    given: MessageInit<RegisterSidecarRequest>,
    context: CallContext = ownCall,
  ): Promise<MessageInit<RegisterSidecarResponse>> {
    const request = filled(methods.registerSidecar, given);
    const answer = await this.#handler.registerSidecar(request, context);
    return structuredClone(answer);
  }

  /**
   * Renews a lease, stores the health of services, and answers with the commands for the sidecar.
   */
  async heartbeat(
    given: MessageInit<SidecarHeartbeatRequest>,
    context: CallContext = ownCall,
  ): Promise<MessageInit<HeartbeatResponse>> {
    const request = filled(methods.heartbeat, given);
    const answer = await this.#handler.heartbeat(request, context);
    return structuredClone(answer);
  }

  /** Sends the present stages of a sidecar, then each change. */
  async *watchPipelineAssignments(
    given: MessageInit<WatchAssignmentsRequest>,
    context: CallContext = ownCall,
  ): AsyncGenerator<MessageInit<PipelineAssignmentEvent>, void, void> {
    const request = filled(methods.watchPipelineAssignments, given);
    const events = this.#handler.watchPipelineAssignments(request, context);
    for await (const event of events) yield structuredClone(event);
  }

  /** Deregisters a sidecar. With `drain` it finishes its records first, and gets nothing new. */
  async deregisterSidecar(
    given: MessageInit<DeregisterSidecarRequest>,
    context: CallContext = ownCall,
  ): Promise<MessageInit<DeregisterSidecarResponse>> {
    const request = filled(methods.deregisterSidecar, given);
    return await this.#handler.deregisterSidecar(request, context);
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
